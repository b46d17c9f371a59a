package worker

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"paas/internal/testutil/fixture"
)

func mustPack(t *testing.T, dir string) Archive {
	t.Helper()
	a, err := Pack(t.Context(), dir, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	return a
}

func TestAnArchiveKeepsTheWholeTree(t *testing.T) {
	dir, copied := t.TempDir(), t.TempDir()
	for _, name := range []string{".gitignore", ".dockerignore", "run", "caf\xe9", strings.Repeat("n", 200)} {
		fixture.WriteFile(t, filepath.Join(dir, name), "*\n")
	}
	if err := errors.Join(os.Chmod(dir+"/run", 0o755), os.Mkdir(dir+"/empty", 0o755), os.Symlink("/etc", dir+"/link")); err != nil {
		t.Fatal(err)
	}
	a := mustPack(t, dir)
	data, err := os.ReadFile(a.Path)
	if err := errors.Join(err, Unpack(t.Context(), bytes.NewReader(data), copied), os.Chtimes(copied+"/run", time.Time{}, time.Unix(1, 0))); err != nil {
		t.Fatal(err)
	}
	files, _ := os.ReadDir(copied)
	if target, _ := os.Readlink(copied + "/link"); len(files) != 7 || target != "/etc" || !bytes.Equal(mustPack(t, copied).Digest, a.Digest) {
		t.Errorf("the copy differs: %v, with a link to %q", files, target)
	}
	for name, change := range map[string]func() error{
		"mode":    func() error { return os.Chmod(copied+"/run", 0o644) },
		"content": func() error { return os.WriteFile(copied+"/run", []byte("?\n"), 0) },
		"name":    func() error { return os.Rename(copied+"/empty", copied+"/empty2") },
	} {
		if before := mustPack(t, copied); change() != nil || bytes.Equal(mustPack(t, copied).Digest, before.Digest) {
			t.Errorf("the digest does not cover the %s", name)
		}
	}
}
