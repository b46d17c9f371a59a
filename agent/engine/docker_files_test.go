package engine

import (
	"archive/tar"
	"bytes"
	"io"
	"slices"
	"testing"
)

func TestCopiesGetTheNameTheyAreGiven(t *testing.T) {
	archive := func() io.Reader {
		var b bytes.Buffer
		w := tar.NewWriter(&b)
		for _, h := range []tar.Header{{Name: "site/", Typeflag: tar.TypeDir, Mode: 0o755},
			{Name: "site/a.txt", Typeflag: tar.TypeReg, Size: 2},
			{Name: "site/null", Typeflag: tar.TypeChar}, {Name: "site/b/link", Typeflag: tar.TypeSymlink, Linkname: "../a.txt"}} {
			if err := w.WriteHeader(&h); err != nil {
				t.Fatal(err)
			}
			if h.Size > 0 {
				_, _ = w.Write([]byte("hi"))
			}
		}
		if err := w.Close(); err != nil {
			t.Fatal(err)
		}
		return &b
	}
	for name, want := range map[string][]string{"": {"site/", "site/a.txt hi", "site/b/link"},
		"www": {"www/", "www/a.txt hi", "www/b/link"}} {
		var out bytes.Buffer
		if err := copyRenamed(&out, archive(), name, nil); err != nil {
			t.Fatal(err)
		}
		var got []string
		for r := tar.NewReader(&out); ; {
			h, err := r.Next()
			if err != nil {
				break
			}
			line := h.Name
			if text, _ := io.ReadAll(r); len(text) > 0 {
				line += " " + string(text)
			}
			got = append(got, line)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%q: got %q, want %q", name, got, want)
		}
	}
}
