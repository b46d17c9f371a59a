//go:build docker

package builder

import (
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"testing"

	"github.com/distribution/distribution/v3/configuration"
	"github.com/distribution/distribution/v3/registry/handlers"
	_ "github.com/distribution/distribution/v3/registry/storage/driver/filesystem"
	"github.com/sirupsen/logrus"

	"paas/builder/registry"
	"paas/builder/registry/registrytest"
	"paas/cluster"
	"paas/internal/testutil/fixture"
)

// Older versions of paas embed CNCF Distribution, so an upgrade and a downgrade must each read the other's files.
func TestDockerRegistryHasTheLayoutOfDistribution(t *testing.T) {
	logrus.SetOutput(io.Discard)
	h := newHarness(t, nil)
	srv := httptest.NewServer(handlers.NewApp(t.Context(), &configuration.Configuration{Storage: configuration.Storage{
		"filesystem":  {"rootdirectory": filepath.Join(registryDir(h.config.Dir), "blobs")},
		"maintenance": {"uploadpurging": map[any]any{"enabled": false}},
	}}))
	defer srv.Close()
	peer := cluster.RegistryEndpoint{Address: srv.Listener.Addr().String()}
	old, dropped := registrytest.Push(t, peer, "apps/blog", "v1", "one"), registrytest.Push(t, peer, "apps/blog", "v2", "two")
	built := h.must(t, map[string]string{"Dockerfile": "FROM busybox\nCOPY . /app\nEXPOSE 80\nCMD [\"true\"]\n"}).Image
	keep := map[registry.Key]bool{registry.KeyOf(old): true, registry.KeyOf(built): true}
	if n, err := h.registry.Drop(t.Context(), keep); n != 1 || err != nil || h.Has(t.Context(), dropped) {
		t.Errorf("dropped %d, %v", n, err)
	}
	if digest, err := h.registry.Tagged(t.Context(), "apps/blog", "v1"); digest != old.Digest {
		t.Errorf("the tag names %q, %v", digest, err)
	}
	for _, image := range []cluster.Image{old, built} {
		err := h.Read(t.Context(), image, func(p registry.Piece) error {
			if resp := registrytest.Request(t, peer, http.MethodGet, p.Path(), "", nil); resp.StatusCode != http.StatusOK {
				t.Errorf("%s: %s", p.Content, resp.Status)
			}
			return nil
		})
		if err != nil {
			t.Error(err)
		}
	}
	id := fixture.Docker(t, "inspect", "-f", "{{slice .ID 7 19}}", h.Endpoint().Address+"/apps/blog@"+built.Digest)
	fixture.Docker(t, "pull", peer.Address+"/apps/blog:"+id)
	fixture.Docker(t, "rmi", peer.Address+"/apps/blog:"+id)
}
