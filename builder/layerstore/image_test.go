//go:build linux

package layerstore

import (
	"bytes"
	"compress/gzip"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"paas/internal/testutil/fixture"
)

// entries stand for the tar "<hello>".
const entries = `{"type":2,"payload":"PA=="}
{"type":1,"name":"dir/"}
{"type":1,"name":"./dir/file","size":5,"payload":"AAAA"}
{"type":2,"payload":"Pg=="}`

// newStore writes a store with one image, whose second layer has entries.
func newStore(t *testing.T) (root, id string) {
	lower, upper := digestOf(nil), digestOf([]byte("<hello>"))
	config := `{"rootfs":{"diff_ids":["` + lower + `","` + upper + `"]}}`
	var split bytes.Buffer
	z := gzip.NewWriter(&split)
	if _, err := z.Write([]byte(entries)); errors.Join(err, z.Close()) != nil {
		t.Fatal(err)
	}
	id, record := digestOf([]byte(config)), recordPath("", "layerdb", digestOf([]byte(lower+" "+upper)))
	return fixture.Dir(t, map[string]string{recordPath("", "imagedb/content", id): config, "outside": "hello",
		record + "/cache-id": "x", record + "/tar-split.json.gz": split.String(), "overlay2/x/diff/dir/file": "hello"}), id
}

func TestOnlyAnIntactLayerIsWritten(t *testing.T) {
	for name, replace := range map[string]func(path string) error{
		"intact":  func(path string) error { return os.WriteFile(path, []byte("hello"), 0o600) },
		"changed": func(path string) error { return os.WriteFile(path, []byte("jello"), 0o600) },
		"short":   func(path string) error { return os.WriteFile(path, nil, 0o600) },
		"missing": func(string) error { return nil },
		"pipe":    func(path string) error { return syscall.Mkfifo(path, 0o600) },
		"link":    func(path string) error { return os.Symlink("../../../../outside", path) },
	} {
		root, id := newStore(t)
		file := filepath.Join(root, "overlay2/x/diff/dir/file")
		image, err := Open(root, id)
		if err := errors.Join(err, os.Remove(file), replace(file)); err != nil {
			t.Fatal(err)
		}
		var out strings.Builder
		err = image.Layers[1].WriteTar(t.Context(), &out)
		if want := name == "intact"; (err == nil) != want || (out.String() == "<hello>") != want {
			t.Errorf("%s: %q, %v", name, &out, err)
		}
	}
}

func TestOpenVerifiesTheConfiguration(t *testing.T) {
	root, id := newStore(t)
	fixture.WriteFile(t, recordPath(root, "imagedb/content", id), "{}")
	for _, id := range []string{id, "", "sha256:../x"} {
		if _, err := Open(root, id); err == nil {
			t.Errorf("opened %q", id)
		}
	}
}

func FuzzAssembleStaysInItsLayer(f *testing.F) {
	dir := fixture.Dir(f, map[string]string{"layer/dir/file": "hello", "outside": digestOf(nil)})
	root, err := os.OpenRoot(filepath.Join(dir, "layer"))
	if err := errors.Join(err, os.Symlink("..", filepath.Join(dir, "layer/up"))); err != nil {
		f.Fatal(err)
	}
	defer root.Close()
	f.Add(entries)
	f.Add(`{"type":1,"name":"../outside","size":99}`)
	f.Add(`{"type":1,"name":"up/outside","size":99}`)
	f.Fuzz(func(t *testing.T, text string) {
		var out strings.Builder
		_ = assemble(t.Context(), &out, strings.NewReader(text), root)
		if strings.Contains(out.String(), digestOf(nil)) {
			t.Error("read a file outside the layer")
		}
	})
}
