package site

import (
	"bytes"
	"compress/gzip"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/andybalholm/brotli"
	"github.com/google/go-cmp/cmp"

	"paas/internal/testutil/fixture"
)

func TestFinishCompressesFiles(t *testing.T) {
	long := strings.Repeat("<p>the same again and again</p>\n", 100)
	random := func() string { // text that compresses by less than 5 %
		var b strings.Builder
		for i, x := 0, uint32(1); i < 4096; i++ {
			x = x*1664525 + 1013904223
			b.WriteByte(byte(x >> 24))
		}
		return b.String()
	}()
	root := fixture.Root(t, map[string]string{
		"index.html": long, "a/app.js": long, "own.css": long, "own.css.gz": "own", "small.html": "<p>",
		"photo.jpg": long, "app.js.map": long, "noise.txt": random,
		"paas.toml": long, ".env": long, "_redirects": "/a /b 410\n", "lib.wasm": long,
	})
	when := time.Unix(1_700_000_000, 0)
	if err := os.Chtimes(filepath.Join(root.Name(), "index.html"), when, when); err != nil {
		t.Fatal(err)
	}
	var said bytes.Buffer
	if err := Finish(root.Name(), &said); err != nil {
		t.Fatal(err)
	}
	var forms []string
	err := fs.WalkDir(root.FS(), ".", func(name string, _ fs.DirEntry, err error) error {
		if strings.HasSuffix(name, ".br") || strings.HasSuffix(name, ".gz") {
			forms = append(forms, name)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	want := []string{"a/app.js.br", "a/app.js.gz", "index.html.br", "index.html.gz", "lib.wasm.br", "lib.wasm.gz",
		"own.css.br", "own.css.gz"}
	if diff := cmp.Diff(want, forms); diff != "" {
		t.Error(diff)
	}
	if text := said.String(); !strings.Contains(text, "_redirects, line 1 is ignored: status 410") ||
		!strings.Contains(text, "compressed 13 KiB of text to 1 KiB") {
		t.Errorf("it says:\n%s", text)
	}
	h := newStaticHandler(root.FS(), slog.New(slog.DiscardHandler))
	tags := map[string]bool{}
	for accept, read := range map[string]func(io.Reader) (io.Reader, error){
		"br":       func(r io.Reader) (io.Reader, error) { return brotli.NewReader(r), nil },
		"gzip":     func(r io.Reader) (io.Reader, error) { return gzip.NewReader(r) },
		"identity": func(r io.Reader) (io.Reader, error) { return r, nil },
	} {
		resp := get(h, "/index.html", "Accept-Encoding", accept)
		sent, err := io.ReadAll(resp.Body)
		if err != nil || resp.Header.Get("Content-Length") != strconv.Itoa(len(sent)) {
			t.Errorf("%s: %d bytes are announced as %s, %v", accept, len(sent), resp.Header.Get("Content-Length"), err)
		}
		plain, err := read(bytes.NewReader(sent))
		if err != nil {
			t.Fatal(err)
		}
		if text, err := io.ReadAll(plain); err != nil || string(text) != long ||
			resp.Header.Get("Vary") != "Accept-Encoding" ||
			resp.Header.Get("Last-Modified") != when.UTC().Format("Mon, 02 Jan 2006 15:04:05 GMT") {
			t.Errorf("%s: %d bytes, %v, %v", accept, len(text), err, resp.Header)
		}
		tags[resp.Header.Get("ETag")] = true
	}
	if len(tags) != 3 {
		t.Errorf("forms share their ETags: %v", tags)
	}
	if resp := get(h, "/index.html", "Accept-Encoding", "br", "Range",
		"bytes=3-5"); resp.Header.Get("Content-Encoding") != "" || resp.Header.Get("Content-Range") != "bytes 3-5/3200" {
		t.Errorf("a range is of the plain file: %v", resp.Header)
	}
}

func TestFinishTwiceChangesNothing(t *testing.T) {
	root := fixture.Root(t, map[string]string{"index.html": strings.Repeat("x", 5000)})
	for _, want := range []string{"compressed 5 KiB of text to 1 KiB\n", ""} {
		var said bytes.Buffer
		if err := Finish(root.Name(), &said); err != nil || said.String() != want {
			t.Errorf("%v, %q", err, said.String())
		}
	}
}
