package servertest

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"io"
	"testing"
)

// SourceArchive makes a gzipped tar of files.
func SourceArchive(t testing.TB, files map[string]string) io.Reader {
	t.Helper()
	var buf bytes.Buffer
	z := gzip.NewWriter(&buf)
	w := tar.NewWriter(z)
	for name, text := range files {
		if err := w.WriteHeader(&tar.Header{Name: name, Mode: 0o644, Size: int64(len(text)), Typeflag: tar.TypeReg}); err != nil {
			t.Fatal(err)
		}
		if _, err := io.WriteString(w, text); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	if err := z.Close(); err != nil {
		t.Fatal(err)
	}
	return &buf
}

// Procfile is a source tree of one file.
func Procfile(text string) map[string]string { return map[string]string{"Procfile": text} }

// LaravelFiles returns a source tree that is detected as Laravel.
func LaravelFiles() map[string]string {
	files := Procfile("web: ok\n")
	files["composer.json"] = `{"require": {"laravel/framework": "^12"}}`
	return files
}
