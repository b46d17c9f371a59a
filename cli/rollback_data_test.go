package cli

import (
	"fmt"
	"net/http/httptest"
	"strings"
	"testing"

	"paas/cli/deploy"
)

func TestRollbackWithDataNeedsTheNameAndPrintsItsUndo(t *testing.T) {
	h, err := fakeHandler()
	if err != nil {
		t.Fatal(err)
	}
	srv := httptest.NewServer(h)
	defer srv.Close()
	b := &bench{t: t, root: verbs(), env: map[string]string{"PAAS_SERVER": srv.URL, "PAAS_TOKEN": fakeToken, "PAAS_HOME": t.TempDir()}}
	for line, c := range map[string]struct {
		ok   bool
		want string
	}{
		"--with-data --dry-run":               {true, "This was a dry run"},
		"--with-data --yes":                   {false, "--confirm blog"},
		"--with-data --confirm blog --detach": {true, "code and data: paas rollback v2 --with-data"},
		"--with-data --again":                 {false, "cannot be combined"},
		"--volume data --yes":                 {false, "requires --with-data"},
		"--database db --yes":                 {false, "requires --with-data"},
	} {
		if code, said := b.run(strings.Fields("rollback -a blog " + line)); (code == 0) != c.ok || !strings.Contains(said, c.want) {
			t.Errorf("%s: exit %d\n%s", line, code, said)
		}
	}
}

func TestRollbackWithDataIsSaidToOutlastATimeout(t *testing.T) {
	if help := fmt.Sprint(deploy.RollbackVerb().Flags); !strings.Contains(help, "the rollback continues") {
		t.Error(help)
	}
}
