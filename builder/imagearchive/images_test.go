package imagearchive

import (
	"bytes"
	"io"
	"strings"
	"testing"

	"paas/builder/imagearchive/imagearchivetest"
	"paas/cluster"
)

var (
	web    = imagearchivetest.Image{Name: "web:latest", Arch: "amd64", File: "web"}
	webARM = imagearchivetest.Image{Name: "web:latest", Arch: "arm64", File: "web"}
	worker = imagearchivetest.Image{Name: "worker:1", Arch: "amd64", File: "worker"}
)

// pick returns the ID of the image that an amd64 cluster deploys, or the error.
func pick(t *testing.T, archive []byte, name string) string {
	all, err := Scan(t.Context(), bytes.NewReader(archive))
	if err == nil {
		all, err = all.Choose(name)
	}
	var id string
	if err == nil {
		id, err = Runnable(all.IDs(), []string{"amd64"})
	}
	if err != nil && cluster.KindOf(err) != cluster.KindInvalid {
		t.Errorf("%v is not a refusal", err)
	}
	if err != nil {
		return err.Error()
	}
	return id
}

func TestAnArchiveYieldsOneImageOrIsRefused(t *testing.T) {
	pack, legacy, oci := imagearchivetest.Tar, imagearchivetest.Legacy, imagearchivetest.OCI
	both, noLayer := oci(webARM, web), legacy(web)
	for name, content := range legacy(web) {
		both[name] = content
	}
	delete(noLayer, "0/layer.tar")
	loop := map[string][]byte{"index.json": []byte(`{"manifests": [{"digest": "a:b"}, {"digest": "a:b"}]}`)}
	loop["blobs/a/b"] = loop["index.json"]
	for _, c := range []struct {
		files      map[string][]byte
		name, want string
	}{
		{legacy(web), "", web.ID()},
		{oci(webARM, web), "", web.ID()},
		{oci(webARM, web), "web", web.ID()},
		{both, "", web.ID()},
		{legacy(web, worker), "docker.io/library/worker:1", worker.ID()},
		{legacy(web, worker), ShortID(web.ID()), web.ID()},
		{legacy(web, worker), "", "several images: web:latest, worker:1"},
		{legacy(webARM, worker), "", "several images"},
		{legacy(web), "other", `no image "other", only web:latest`},
		{legacy(webARM), "", "for linux/arm64, and the nodes need linux/amd64"},
		{noLayer, "", "layer.tar\" is missing"},
		{loop, "", "more than 200 manifests"},
		{map[string][]byte{"bin/sh": nil}, "", "docker export"},
		{map[string][]byte{"manifest.json": []byte("[]")}, "", "no image"},
	} {
		for _, archive := range [][]byte{pack(c.files), imagearchivetest.Gzip(pack(c.files))} {
			if got := pick(t, archive, c.name); !strings.Contains(got, c.want) {
				t.Errorf("choice %q: got %s, want %s", c.name, got, c.want)
			}
		}
	}
}

func TestATruncatedArchiveIsRefused(t *testing.T) {
	plain := imagearchivetest.Tar(imagearchivetest.Legacy(web))
	packed := imagearchivetest.Gzip(plain)
	for _, whole := range [][]byte{plain, packed} {
		for size := 0; size < len(whole); size += 1 + len(whole)/512 {
			if got := pick(t, whole[:size], ""); !strings.Contains(got, "truncated") {
				t.Errorf("%d of %d bytes: %s", size, len(whole), got)
			}
		}
	}
	if got := pick(t, plain[:len(plain)-1024], ""); !strings.Contains(got, "truncated") {
		t.Errorf("without the end marker: %s", got)
	}
	if err := Decompress(io.Discard, bytes.NewReader(packed[:len(packed)-1])); cluster.KindOf(err) != cluster.KindInvalid {
		t.Errorf("got %v", err)
	}
}

func TestDamagedCompressedDataIsRefused(t *testing.T) {
	packed := imagearchivetest.Gzip(imagearchivetest.Tar(imagearchivetest.Legacy(web)))
	packed[10] = 0xff // the first block, after gzip's header, gets a reserved type
	if err := Decompress(io.Discard, bytes.NewReader(packed)); !cluster.HasCode(err, "image_archive") {
		t.Errorf("got %v", err)
	}
}

func FuzzScan(f *testing.F) {
	f.Add(imagearchivetest.Tar(imagearchivetest.Legacy(web, worker)))
	f.Add(imagearchivetest.Tar(imagearchivetest.OCI(web, webARM)))
	f.Fuzz(func(t *testing.T, archive []byte) {
		all, _ := Scan(t.Context(), bytes.NewReader(archive))
		for _, i := range all {
			if len(i.Layers) != len(i.Config.RootFS.DiffIDs) || i.ID != imagearchivetest.Digest(i.Document) {
				t.Errorf("got %+v", i)
			}
		}
	})
}
