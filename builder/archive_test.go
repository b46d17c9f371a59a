package builder

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"

	"paas/builder/imagearchive/imagearchivetest"
	"paas/builder/registry"
	"paas/cluster"
)

func TestAnArchiveIsVerifiedAndStoredInTheRepositoryOfItsApp(t *testing.T) {
	b, err := New(Config{Dir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	build := func(files map[string][]byte) (*Result, error) {
		file := filepath.Join(t.TempDir(), "image.tar")
		if err := os.WriteFile(file, imagearchivetest.Tar(files), 0o600); err != nil {
			t.Fatal(err)
		}
		return b.Build(t.Context(), Request{App: "blog", Archive: &Archive{File: file}, Archs: []string{"arm64"}})
	}
	image := imagearchivetest.Image{Name: "127.0.0.1:5000/apps/shop:1", Arch: "arm64", File: "content"}
	withZstd, forged := imagearchivetest.Legacy(image), imagearchivetest.Legacy(image)
	encoder, _ := zstd.NewWriter(nil)
	withZstd["0/layer.tar"] = encoder.EncodeAll(withZstd["0/layer.tar"], nil)
	forged["0/layer.tar"] = bytes.Replace(forged["0/layer.tar"], []byte("content"), []byte("changed"), 1)

	digests := map[string]bool{}
	for _, files := range []map[string][]byte{imagearchivetest.Legacy(image), imagearchivetest.OCI(image), withZstd} {
		res, err := build(files)
		if err != nil {
			t.Fatal(err)
		}
		if res.Image.Repository != "apps/blog" || res.Image.Arch != "arm64" || res.Method != MethodArchive ||
			res.Processes[cluster.ProcessWeb].Port != 8080 || !b.Has(t.Context(), res.Image) {
			t.Errorf("got %+v", res)
		}
		hasConfig := false
		err = b.Read(t.Context(), res.Image, func(p registry.Piece) error { hasConfig = hasConfig || p.Digest == image.ID(); return nil })
		digests[res.Image.Digest] = true
		if err != nil || !hasConfig || len(digests) != 1 {
			t.Errorf("the image has another ID, or each layout has its own digest: %v, %v", digests, err)
		}
	}
	if _, err := build(forged); cluster.KindOf(err) != cluster.KindInvalid || !strings.Contains(err.Error(), "layer 1") {
		t.Errorf("a forged layer: %v", err)
	}
	if _, err := build(imagearchivetest.Legacy(imagearchivetest.Image{Arch: "amd64"})); cluster.KindOf(err) != cluster.KindInvalid {
		t.Errorf("another architecture: %v", err)
	}
}
