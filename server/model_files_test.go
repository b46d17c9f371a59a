package server

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing/iotest"

	"paas/cluster"
)

// importVolume replaces the files of an app's volume. If n is odd, an upload that breaks comes first.
func (m *model) importVolume(app cluster.AppName, n int) error {
	v, err := m.mounted(app)
	if err != nil {
		return err
	}
	if n%2 == 1 && m.user == nil { // check needs the rights of the owner
		before, broken := m.write(v), errors.New("the source has failed")
		err := m.client().ImportVolume(m.ctx(), app, v.Name, io.MultiReader(strings.NewReader("a part"), iotest.ErrReader(broken)), nil)
		if !errors.Is(err, broken) {
			return cmp.Or(err, errors.New("a broken upload was imported"))
		}
		if err := cmp.Or(m.check(), m.wantContent(app, before)); err != nil {
			return err
		}
	}
	m.ask(app, "volume")
	files := fmt.Sprint("imported ", m.next())
	return cmp.Or(m.client().ImportVolume(m.ctx(), app, v.Name, strings.NewReader(files), nil), m.wantContent(app, files))
}
