package oneoff

import (
	"archive/tar"
	"bytes"
	"io"
	"os"
	"path/filepath"
	"testing"

	"paas/cluster"
	"paas/internal/testutil/fixture"
)

func TestParseCopyPath(t *testing.T) {
	for word, want := range map[string]copyPath{"web.1:/data/": {"web.1", "/data/"}, "web:/x:y": {"web", "/x:y"},
		"./web.1:/x": {path: "./web.1:/x"},
		"a/b":        {path: "a/b"}, "/a:b": {path: "/a:b"}} {
		if got, err := parseCopyPath(word); err != nil || got != want {
			t.Errorf("%s: got %+v, %v", word, got, err)
		}
	}
	for _, word := range []string{"", "web.1:data", "web.1:", "a\x00b"} {
		if _, err := parseCopyPath(word); cluster.KindOf(err) != cluster.KindInvalid {
			t.Errorf("%q: %v", word, err)
		}
	}
}

func TestCopiesArriveAsTheyWere(t *testing.T) {
	source, target := filepath.Join(t.TempDir(), "site"), filepath.Join(t.TempDir(), "copy")
	if err := os.MkdirAll(filepath.Join(source, "css"), 0o755); err != nil {
		t.Fatal(err)
	}
	fixture.AddFile(t, source, "index.html", "<h1>Hello</h1>")
	fixture.AddFile(t, source, "css/a.css", "a {}")
	if err := os.Symlink("css/a.css", filepath.Join(source, "link")); err != nil {
		t.Fatal(err)
	}
	if err := os.Chmod(filepath.Join(source, "index.html"), 0o755); err != nil {
		t.Fatal(err)
	}
	var b bytes.Buffer
	p := &packer{}
	if err := p.pack(t.Context(), source, &b); err != nil {
		t.Fatal(err)
	}
	for range 2 { // the second copy overwrites the first
		u := &unpacker{target: target}
		if err := u.unpack(bytes.NewReader(b.Bytes())); err != nil || u.copyResult != (copyResult{2, 18}) ||
			p.copyResult != u.copyResult {
			t.Errorf("got %+v of %+v, %v", u.copyResult, p.copyResult, err)
		}
	}
	text, err := os.ReadFile(filepath.Join(target, "link"))
	info, err2 := os.Stat(filepath.Join(target, "index.html"))
	if err != nil || err2 != nil || string(text) != "a {}" || info.Mode().Perm()&0o100 == 0 {
		t.Errorf("got %q %v, %v %v", text, err, info, err2)
	}
}

// An archive from a replica is untrusted.
func TestCopiesStayWhereTheyBelong(t *testing.T) {
	file := func(name string) tar.Header { return tar.Header{Name: name, Typeflag: tar.TypeReg, Size: 4} }
	dir := tar.Header{Name: "x/", Typeflag: tar.TypeDir}
	for name, entries := range map[string][]tar.Header{
		"a name above":          {dir, file("x/../../outside")},
		"a name without folder": {file("x/outside")},
		"a link to above":       {dir, {Name: "x/up", Typeflag: tar.TypeSymlink, Linkname: ".."}, file("x/up/outside")},
		"two files":             {dir, file("outside")},
		"a device":              {{Name: "x", Typeflag: tar.TypeChar}},
	} {
		var b bytes.Buffer
		w := tar.NewWriter(&b)
		for _, h := range entries {
			if err := w.WriteHeader(&h); err != nil {
				t.Fatal(err)
			}
			if _, err := io.WriteString(w, "evil"[:h.Size]); err != nil {
				t.Fatal(err)
			}
		}
		top := t.TempDir()
		if err := (&unpacker{target: filepath.Join(top, "copy")}).unpack(&b); err == nil {
			t.Errorf("%s: it was taken", name)
		}
		if _, err := os.Stat(filepath.Join(top, "outside")); err == nil {
			t.Errorf("%s: a file outside was written", name)
		}
	}
}
