//go:build e2e

package e2e

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"paas/docs"
	"paas/internal/testutil/fixture"
)

// TestFirstWeek runs each command that the README and the pages of docs show after "$ ", in the order of the table of
// contents, and then the shell scripts. TestTutorial, TestClusterDocument and TestDatabases run the pages about other apps,
// and TestFrameworkGuides those in docs/frameworks.
// The commands of failover-address.md need a network of routers, so the drills of the floating address and DNS run those.
func TestFirstWeek(t *testing.T) {
	t.Parallel()
	h := newServiceHost(t) // it also removes the volume of docs/data/volumes.md
	dir := h.home
	pages := []string{"README.md"}
	for _, group := range docs.Index() {
		for _, page := range group.Pages {
			elsewhere := []string{"cluster.md", "databases.md", "failover-address.md", "processes.md", "tutorial.md"}
			if !slices.Contains(elsewhere, page.Ref) && !strings.HasPrefix(page.File, "frameworks/") {
				pages = append(pages, "docs/"+page.File)
			}
		}
	}
	typed := 0
	for _, page := range pages {
		var n int
		dir, n = h.typePage(dir, page)
		typed += n
	}
	if typed < 40 {
		t.Errorf("only %d commands were found in %q", typed, pages)
	}
	h.serves("https://blog.localhost/", "It works.")
	h.runScripts(dir)
}

// runScripts runs the scripts of docs/automate/ci.md and docs/reference/api.md with a deploy token, and without the user's login.
func (h *host) runScripts(dir string) {
	h.t.Helper()
	token := strings.TrimSpace(h.must(dir, "token", "create", "pipeline", "--app", "blog"))
	caFile := filepath.Join(h.home, "ca", "dev.pem")
	ca := fixture.ReadFile(h.t, caFile)
	if _, errs, code := h.shell(dir, "echo 'Deployed by CI.' >ci.html && git add ci.html && git commit -qm CI"); code != 0 {
		h.t.Fatal(errs)
	}
	checkout := h.t.TempDir()
	if _, errs, code := h.run(checkout, "", "git", "clone", "-q", dir, "."); code != 0 {
		h.t.Fatal(errs)
	}
	for _, page := range []string{"docs/automate/ci.md", "docs/reference/api.md"} {
		_, script, found := strings.Cut(document(h.t, page), "```sh\n")
		script, _, _ = strings.Cut(script, "```")
		out, errs, code := h.run(checkout, "", "env", "-i", "PATH="+os.Getenv("PATH"), "PAAS_TOKEN="+token, "PAAS_HOST="+h.listen,
			"PAAS_CA="+string(ca), "PAAS_SERVER=https://"+h.listen, "PAAS_CA_FILE="+caFile, "sh", "-ec", script)
		if !found || code != 0 {
			h.t.Fatalf("%s: exit %d\n%s%s", page, code, out, errs)
		}
	}
	h.serves("https://blog.localhost/ci.html", "Deployed by CI.")
}

// typePage runs the commands of a page. It returns their final working directory and their number.
func (h *host) typePage(dir, page string) (_ string, typed int) {
	h.t.Helper()
	for _, s := range steps(document(h.t, page)) {
		if s.prompt != "$" {
			continue
		}
		typed++
		began := time.Now()
		out, errs, code := h.shell(dir, s.line)
		if refused := strings.Contains(s.shown, "rejected"); refused != (code != 0) {
			h.t.Fatalf("%s: %s: exit %d\n%s%s", page, s.line, code, out, errs)
		}
		if wrong := missing(s.shown, out+errs); wrong != "" {
			h.t.Errorf("%s: %s: %s", page, s.line, wrong)
		}
		h.t.Logf("%s: %s  %v", page, s.line, time.Since(began).Round(time.Millisecond))
		dir = dirAfter(dir, s.line)
	}
	return dir, typed
}

// shell runs a command line in bash.
func (h *host) shell(dir, line string) (stdout, stderr string, code int) {
	h.t.Helper()
	return h.run(dir, "", "env", "PATH="+filepath.Dir(h.bin)+":"+os.Getenv("PATH"), "bash", "-eo", "pipefail", "-c", line)
}

// dirAfter returns a shell's working directory after line.
func dirAfter(dir, line string) string {
	if to := regexp.MustCompile(`(?:^|&& )cd (\w+)`).FindStringSubmatch(line); to != nil {
		return filepath.Join(dir, to[1])
	}
	return dir
}
