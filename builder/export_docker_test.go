//go:build docker

package builder

import (
	"errors"
	"os"
	"strings"
	"testing"

	"paas/cluster"
	"paas/identity"
	"paas/internal/testutil/fixture"
)

// needImageFiles skips the test on an engine whose files paas is not expected to read.
func needImageFiles(t *testing.T) {
	driver, root, _ := strings.Cut(fixture.Docker(t, "info", "--format", "{{.Driver}} {{.DockerRootDir}}"), " ")
	if _, err := os.ReadDir(root); driver != "overlay2" || err != nil {
		t.Skipf("the test needs a readable overlay2 store; the engine has %s in %s", driver, root)
	}
}

// Both ways into the registry preserve deletions, links, and odd names, for an engine that lacks the layers.
func TestDockerExportedImagesCanBePulled(t *testing.T) {
	for name, export := range map[string]func(t *testing.T, h *harness, ref string, image cluster.Image) error{
		"files": func(t *testing.T, h *harness, ref string, image cluster.Image) error {
			needImageFiles(t)
			return h.exportFiles(t.Context(), ref, image, "v1")
		},
		"push": func(t *testing.T, h *harness, ref string, _ cluster.Image) error {
			return h.engine.push(t.Context(), ref, "", h.Endpoint())
		},
	} {
		t.Run(name, func(t *testing.T) {
			h, id := newHarness(t, nil), identity.NewID()
			from, image := h.Endpoint(), cluster.Image{Repository: "apps/blog"}
			ref, container := from.Address+"/apps/blog:v1", "paas-builder-test-"+id
			fixture.Docker(t, "run", "--name", container, "busybox", "sh", "-ec", `rm /bin/vi; mkdir /x; cd /x; echo `+id+` >a
				ln a b; ln -s b c; mkfifo d; seq 900000 >big; echo odd >$(printf 'o\377'); echo long >$(printf l%0200d 1)`)
			fixture.Docker(t, "commit", container, ref)
			fixture.Docker(t, "rm", container)
			end, err := h.registry.BeginPush(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			defer end()
			if err := export(t, h, ref, image); err != nil {
				t.Fatal(err)
			}
			fixture.Docker(t, "rmi", ref)
			login := Login{Registry: cluster.Registry(from.Address), Username: from.Username, Password: from.Password}
			if err := h.engine.pull(t.Context(), ref, "", login, newOutput(nil, 0, strings.NewReplacer())); err != nil {
				t.Fatal(err)
			}
			got := fixture.Docker(t, "run", "--rm", ref, "sh", "-ec", "test ! -e /bin/vi; cd /x; test -p d; cat c o* l*; tail -1 big")
			if got != id+"\nodd\nlong\n900000" {
				t.Errorf("got %q", got)
			}
		})
	}
}

// Otherwise an upgrade of paas would store and deploy unchanged images again.
func TestDockerExportKeepsTheDigestOfAPushedImage(t *testing.T) {
	needImageFiles(t)
	h := newHarness(t, nil)
	ref := h.Endpoint().Address + "/apps/blog:pushed"
	fixture.Docker(t, "tag", "busybox", ref)
	end, err := h.registry.BeginPush(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer end()
	err = errors.Join(h.engine.push(t.Context(), ref, "", h.Endpoint()),
		h.exportFiles(t.Context(), ref, cluster.Image{Repository: "apps/blog"}, "read"))
	pushed, _ := h.registry.Tagged(t.Context(), "apps/blog", "pushed")
	if read, _ := h.registry.Tagged(t.Context(), "apps/blog", "read"); err != nil || read != pushed {
		t.Errorf("pushed %s, read %s: %v", pushed, read, err)
	}
}
