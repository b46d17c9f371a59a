package statedir

import (
	"os"
	"path/filepath"
	"testing"
)

func TestDiskIsNotLeft(t *testing.T) {
	base := t.TempDir()
	d := New(filepath.Join(base, "in"))
	if err := d.Create(); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(base, filepath.Join(d.path, "link")); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"../out", "a/../../out", "/out", "link/out"} {
		if err := d.Write(name, []byte("x")); err == nil {
			t.Errorf("wrote %s", name)
		}
	}
	if _, err := os.Stat(filepath.Join(base, "out")); err == nil {
		t.Error("a file lies outside")
	}
}
