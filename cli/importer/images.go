package importer

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"time"

	"paas/api/rest"
	"paas/cluster"
	"paas/cluster/format"
	"paas/internal/atomicfile"
	"paas/project/importer"
)

// saveImages downloads the images that the project's directory lacks, or that the old host has replaced.
func (m *mover) saveImages(ctx context.Context) error {
	for _, a := range m.manifest.Archives {
		name := filepath.Join(m.dir, a.File)
		have, _ := os.ReadFile(name + ".id") // it is written after the archive
		_, absent := os.Stat(name)
		c, err := m.container(a.Service, a.Key)
		switch {
		case absent == nil && (err != nil || string(have) == c.Image):
			continue
		case err != nil:
			return err
		case c.Image != a.Image:
			m.Out.Warnf("%s was deployed again since it was read; its new image is copied, but %s may lack new variables", a.Service, importer.ComposeFile)
		}
		if err := m.saveImage(ctx, a.Service, c.Image, name); err != nil {
			return err
		}
	}
	return nil
}

func (m *mover) saveImage(ctx context.Context, service, id, name string) error {
	unsaved := func(err error) error {
		return cluster.Conflict("file", "cannot save the image of %s to %s", service, format.OneLine(name)).
			Because("%v", rest.RootCause(err)).WithHint("check the free space, and run this command again")
	}
	if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
		return unsaved(err)
	}
	f, err := atomicfile.Create(filepath.Dir(name))
	if err != nil {
		return unsaved(err)
	}
	defer f.Discard()
	counter := m.count(service, "Copying its image")
	err = m.engine.run(ctx, "", io.MultiWriter(f, counter), "docker", "save", id)
	if _, local := errors.AsType[*os.PathError](err); local {
		return unsaved(err)
	} else if err != nil {
		return m.engine.explain(err, "cannot save the image of "+service, "run this command again")
	}
	if err := f.Commit(name); err != nil {
		return unsaved(err)
	}
	if err := os.WriteFile(name+".id", []byte(id), 0o600); err != nil {
		return unsaved(err)
	}
	return nil
}

// progressInterval is the time between two lines about one copy.
const progressInterval = 5 * time.Second

// counter prints how much of a copy is done.
type counter struct {
	report func(bytes int64)
	bytes  int64
	last   time.Time
}

// count announces a copy, and returns a writer for its bytes.
func (m *mover) count(service, action string) *counter {
	m.progress(service, "%s", action)
	return &counter{last: time.Now(), report: func(bytes int64) { m.progress(service, "  %s", format.Bytes(bytes)) }}
}

func (c *counter) Write(p []byte) (int, error) {
	c.bytes += int64(len(p))
	if time.Since(c.last) >= progressInterval {
		c.last = time.Now()
		c.report(c.bytes)
	}
	return len(p), nil
}
