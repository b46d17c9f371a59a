//go:build e2e

package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestGitLFSPushes: git-lfs sends the files ahead of the push, the build has them, and a
// clone gets them back.
func TestGitLFSPushes(t *testing.T) {
	t.Parallel()
	h := newHost(t)
	dir := filepath.Join(t.TempDir(), "photos")
	if err := os.MkdirAll(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	git := func(in string, args ...string) string {
		t.Helper()
		out, code := h.git(in, args...)
		if code != 0 {
			t.Fatalf("git %v: exit %d\n%s", args, code, out)
		}
		return out
	}
	photo := strings.Repeat("a large photo\n", 10_000)
	git(dir, "init", "-q", "-b", "main")
	git(dir, "lfs", "install", "--local") // apt-get install git-lfs
	git(dir, "lfs", "track", "*.html")
	h.write(dir, "index.html", photo)
	h.commit(dir, "photos")
	h.must(dir, "apps", "create", "photos")
	contains(t, "push", git(dir, "push", "paas", "main"), "is live")
	h.serves("https://photos.localhost/", photo)

	copied := filepath.Join(t.TempDir(), "copy")
	git(dir, "clone", "-q", dir, copied) // the same settings, and none of the files
	h.must(copied, "git", "remote", "-a", "photos")
	git(copied, "lfs", "install", "--local")
	git(copied, "lfs", "pull", "paas")
	if text, err := os.ReadFile(filepath.Join(copied, "index.html")); err != nil || string(text) != photo {
		t.Errorf("a clone has %.60q %v", text, err)
	}
}
