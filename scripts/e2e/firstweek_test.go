//go:build e2e

package e2e

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"
)

// TestFirstWeek runs each command that the README and the pages of docs show after "$ ", in the order of the README's
// table. docs/cluster.md and docs/databases.md have tests of their own.
func TestFirstWeek(t *testing.T) {
	t.Parallel()
	h := newHost(t)
	dir := h.home
	readme := document(t, "README.md")
	pages := []string{"README.md"}
	for _, found := range regexp.MustCompile(`(?m)^\| \[[^]]*\]\((docs/[a-z-]+\.md)\)`).FindAllStringSubmatch(readme, -1) {
		if found[1] != "docs/cluster.md" && found[1] != "docs/databases.md" {
			pages = append(pages, found[1])
		}
	}
	typed := 0
	for _, page := range pages {
		var n int
		dir, n = h.typePage(dir, page)
		typed += n
	}
	if typed < 20 {
		t.Errorf("only %d commands were found in %q", typed, pages)
	}
	h.serves("https://blog.localhost/", "It works.")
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
