package git

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestKeepObjectsTakesObjectsOnly(t *testing.T) {
	from, to := t.TempDir(), t.TempDir()
	for _, name := range []string{"pack/pack-0a.pack", "pack/pack-0a.idx", "pack/pack-0a.keep", "pack/tmp_pack_x",
		"ab/cdef", "ab/tmp_obj_x", "info/alternates"} {
		if err := os.MkdirAll(filepath.Dir(filepath.Join(from, name)), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(from, name), []byte(name), 0o400); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Symlink("/etc/passwd", filepath.Join(from, "ab", "0123")); err != nil {
		t.Fatal(err)
	}
	for range 2 { // existing objects cause no error
		if err := KeepObjects(from, to); err != nil {
			t.Fatal(err)
		}
	}
	got, err := filepath.Glob(filepath.Join(to, "*/*"))
	if err != nil {
		t.Fatal(err)
	}
	if s := strings.ReplaceAll(strings.Join(got, " "), to+"/", ""); s != "ab/cdef pack/pack-0a.idx pack/pack-0a.pack" {
		t.Errorf("kept: %s", s)
	}
}
