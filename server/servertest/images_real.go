package servertest

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"paas/builder"
	"paas/builder/registry"
	"paas/cluster"
	"paas/server/deploy"
)

// RealImages is a stub's builds in a builder's registry. What was built comes into the
// registry as from another server.
type RealImages struct {
	*builder.Builder
	stub *StubImages
	Made made
}

// made is content by digest.
type made struct {
	Bytes  map[string][]byte
	others registry.Sources
}

// RealRegistry is for StubImages.Real.
func RealRegistry(s *StubImages, c builder.Config) (deploy.Images, error) {
	r := &RealImages{stub: s, Made: made{map[string][]byte{}, c.Sources}}
	c.Sources = r.Made
	var err error
	r.Builder, err = builder.New(c)
	return r, err
}

// Build makes an image of one layer.
func (r *RealImages) Build(ctx context.Context, req builder.Request) (*builder.Result, error) {
	res, err := r.stub.Build(ctx, req)
	if err != nil {
		return nil, err
	}
	res.Image.Repository = "apps/" + string(req.Key)
	r.stub.Mu.Lock()
	layer, config := []byte("layer of "+res.Image.Digest), []byte(`{"architecture":"amd64","os":"linux","rootfs":{"type":"layers"}}`)
	manifest, err := json.Marshal(map[string]any{"schemaVersion": 2, "mediaType": "application/vnd.docker.distribution.manifest.v2+json",
		"config": r.Made.put("application/vnd.docker.container.image.v1+json", config),
		"layers": []any{r.Made.put("application/vnd.docker.image.rootfs.diff.tar.gzip", layer)}})
	if err == nil {
		res.Image.Digest = r.Made.put("", manifest)["digest"].(string)
	}
	r.stub.Mu.Unlock()
	return res, errors.Join(err, r.Ensure(ctx, res.Image))
}

func (m made) put(kind string, b []byte) map[string]any {
	d := fmt.Sprintf("sha256:%x", sha256.Sum256(b))
	m.Bytes[d] = b
	return map[string]any{"mediaType": kind, "size": len(b), "digest": d}
}

// Fetch implements registry.Sources.
func (m made) Fetch(ctx context.Context, c cluster.Content, take func(io.Reader, int64) error) error {
	if b, ok := m.Bytes[c.Digest]; ok {
		return take(c.Verified(bytes.NewReader(b), int64(len(b))), int64(len(b)))
	}
	return m.others.Fetch(ctx, c, take)
}

// HasImage reports whether a host's own registry has an image, on its disk.
func (h *Host) HasImage(image cluster.Image) bool {
	return h.Server.Components().Images.(*RealImages).Has(h.T.Context(), image)
}

// ImageOf is the image of an app's newest release.
func (h *Host) ImageOf(app cluster.AppName) cluster.Image {
	h.T.Helper()
	st := h.Server.Store.State()
	a, err := st.App(app)
	if err != nil {
		h.T.Fatal(err)
	}
	rel, err := st.Release(app, a.Current)
	if err != nil {
		h.T.Fatal(err)
	}
	return rel.Image
}
