//go:build e2e

package e2e

import (
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"
)

// Everything but the backup file is lost. The app serves again without a push, and new pushes work.
func TestABackupBringsAppsBack(t *testing.T) {
	t.Parallel()
	h := newHost(t)
	dir := h.repo("static")
	h.must(dir, "apps", "create", "back")
	h.push(dir)
	h.write(dir, "index.html", "the second release")
	h.commit(dir, "Second")
	h.push(dir)
	file, pass := filepath.Join(h.home, "all.backup"), filepath.Join(h.home, "pass")
	h.write(h.home, "pass", "correct horse battery\n")
	contains(t, "backup", h.must(dir, "backup", "create", file, "--with-images", "--passphrase-file", pass),
		"with 1 image and 1 git repository")

	h.signal(syscall.SIGTERM)
	h.must(h.home, "down", "--purge", "--yes", "--data", h.data)
	h.data += "-restored"
	h.must(h.home, "backup", "restore", file, "--data", h.data, "--passphrase-file", pass)
	h.start()
	h.await("the app serves", time.Minute, func() string { return ask(h.client, "http://back.localhost/", "the second release") })

	if _, said, code := h.paas(dir, "rollback", "--yes", "-a", "back"); code == 0 ||
		!strings.Contains(said, "git push --force paas") {
		t.Errorf("rollback to a release without its image: exit %d\n%s", code, said)
	}
	h.write(dir, "index.html", "the third release")
	h.commit(dir, "Third")
	h.push(dir)
	h.serves("http://back.localhost/", "the third release")
}
