//go:build e2e && (bench || generators)

package e2e

import (
	"path/filepath"
	"strings"

	"github.com/rogpeppe/go-internal/txtar"

	"paas/identity"
	"paas/internal/testutil/fixture"
)

// pushApp is an archive in testdata/pushbench. The files below app/ are the repository, in which RESPONSE stands for the
// text of the home page. Dockerfile is what the app's author would write. lock.sh makes the lock file, and add.sh adds a
// dependency; both run in the image that the archive's comment names.
type pushApp struct {
	*host
	image string
	files map[string]string
	dir   string
}

// createPushApp makes a repository without commits of an archive, and an app for it.
func (h *host) createPushApp(archiveName, app string) *pushApp {
	archive := txtar.Parse(fixture.ReadFile(h.t, filepath.Join("testdata", "pushbench", archiveName+".txtar")))
	a := &pushApp{host: h, image: strings.TrimSpace(string(archive.Comment)), files: map[string]string{}, dir: h.t.TempDir()}
	for _, f := range archive.Files {
		a.files[f.Name] = string(f.Data)
		if file, ok := strings.CutPrefix(f.Name, "app/"); ok {
			a.write(a.dir, file, string(f.Data))
		}
	}
	a.write(a.dir, ".dockerignore", ".git\n")
	a.script("lock.sh")
	a.mustGit(a.dir, "init", "-q", "-b", "main")
	a.must(a.dir, "apps", "create", app)
	return a
}

func (a *pushApp) script(name string) {
	fixture.Docker(a.t, "run", "--rm", "--network", "host", "-v", a.dir+":/app", "-w", "/app", a.image, "sh", "-ec", a.files[name])
}

// changeHomePage commits a new text for the home page, and returns it.
func (a *pushApp) changeHomePage() string {
	text := identity.NewID()
	for name, content := range a.files {
		if strings.Contains(content, "RESPONSE") {
			a.write(a.dir, strings.TrimPrefix(name, "app/"), strings.ReplaceAll(content, "RESPONSE", text))
		}
	}
	a.commit(a.dir, "Change the home page")
	return text
}
