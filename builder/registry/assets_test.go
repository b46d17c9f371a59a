package registry

import (
	"archive/tar"
	"io"
	"strings"
	"testing"
	"time"

	"paas/cluster"
)

// imageWith stores an image whose layers have the named entries. As in "ls -F", / marks a directory and @ a link.
func (r *Registry) imageWith(t *testing.T, layers ...string) cluster.Image {
	return r.imageIn(t, "apps/a", layers...)
}

func (r *Registry) imageIn(t *testing.T, repository string, layers ...string) cluster.Image {
	var all []Layer
	for _, names := range layers {
		all = append(all, func(w io.Writer) error {
			out := tar.NewWriter(w)
			for name := range strings.FieldsSeq(names) {
				h := &tar.Header{Name: strings.TrimSuffix(name, "@"), Uid: 7}
				if h.Typeflag = map[byte]byte{'/': tar.TypeDir, '@': tar.TypeSymlink}[name[len(name)-1]]; h.Typeflag == 0 {
					h.Size = 1
				}
				_ = out.WriteHeader(h)
				_, _ = out.Write(make([]byte, h.Size))
			}
			return out.Close()
		})
	}
	digest, err := r.Add(t.Context(), repository, []byte(`{"config":{"WorkingDir":"/w"},"rootfs":{"diff_ids":[]}}`), all)
	if err != nil {
		t.Fatal(err)
	}
	return cluster.Image{Repository: repository, Digest: digest}
}

func TestOnlyMissingAssetsAreKeptAndOnlyForAWhile(t *testing.T) {
	r := acceptingPushes(t)
	assets := Assets{Dir: "a", Match: func(string) bool { return true }, Now: time.Unix(1e9, 0), MaxAge: time.Hour, MaxBytes: 9}
	keep := func(image, previous cluster.Image, want string) cluster.Image {
		t.Helper()
		kept, err := r.KeepAssets(t.Context(), image, previous, assets)
		if err != nil || !r.Has(t.Context(), kept.Image) {
			t.Fatal(kept, err)
		}
		var got []string
		if p, _ := r.contents.parts(kept.Image.Manifest()); p.own < len(p.layers) {
			err = r.contents.walk(t.Context(), p.layers[p.own], func(_ string, h *tar.Header, _ io.Reader) error {
				got = append(got, h.Name)
				if h.Uid != 7 {
					t.Errorf("%s has lost its owner", h.Name)
				}
				return nil
			})
		}
		if same, _ := r.Equivalent(t.Context(), image, kept.Image); err != nil || !same || strings.Join(got, " ") != want {
			t.Errorf("kept %q, want %q; equivalent is %t; %v", got, want, same, err)
		}
		assets.Now = assets.Now.Add(time.Minute)
		return kept.Image
	}
	v1 := r.imageWith(t, "w/ w/secret w/a/ w/a/1 w/a/2 w/a/2.gz w/a/link@ w/a/deleted w/a/d/x w/a/opaque/x w/a/../outside",
		"w/a/.wh.deleted w/a/opaque/.wh..wh..opq")
	second, third := r.imageWith(t, "w/ w/a/ w/a/2 w/a/d@"), r.imageWith(t, "w/ w/a/ w/a/3")
	v2 := keep(second, v1, "w w/a w/a/1")
	if keep(second, v2, "w w/a w/a/1") != v2 {
		t.Error("the same build gave another image")
	}
	keep(third, v2, "w w/a w/a/2 w/a/1")
	keep(third, r.imageIn(t, "apps/staging", "w/ w/a/ w/a/promoted"), "w w/a w/a/promoted")
	assets.MaxBytes = 1
	keep(third, v2, "w w/a w/a/2")
	assets.Now = assets.Now.Add(time.Hour)
	keep(second, v2, "")
	if _, err := r.KeepAssets(t.Context(), r.imageWith(t, "w/ w/a@"), v2, assets); err == nil {
		t.Error("a link counts as the directory")
	}
}

func TestTheWorkingDirectoryIsNoDirectoryOfAssets(t *testing.T) {
	r := acceptingPushes(t)
	assets := Assets{Dir: "/w/", Match: func(string) bool { return true }, MaxAge: time.Hour, MaxBytes: 9}
	if kept, err := r.KeepAssets(t.Context(), r.imageWith(t, "w/"), r.imageWith(t, "w/ w/migration.js"), assets); err == nil {
		t.Errorf("%d files were kept", kept.Files)
	}
}
