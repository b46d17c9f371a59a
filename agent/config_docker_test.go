//go:build docker

package agent

import (
	"context"
	"strings"
	"testing"

	dockercontainer "github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/image"

	"paas/agent/engine/enginetest"
	"paas/cluster"
)

// variant is busybox with lines of a Dockerfile on top; it goes with the test.
func (h *host) variant(lines ...string) cluster.Image {
	h.t.Helper()
	made, err := h.client.ContainerCreate(h.t.Context(),
		&dockercontainer.Config{Image: h.image.Digest, Cmd: []string{"true"}}, nil, nil, nil, "")
	if err != nil {
		h.t.Fatal(err)
	}
	defer func() {
		_ = h.client.ContainerRemove(context.Background(), made.ID, dockercontainer.RemoveOptions{Force: true})
	}()
	out, err := h.client.ContainerCommit(h.t.Context(), made.ID, dockercontainer.CommitOptions{Changes: lines})
	if err != nil {
		h.t.Fatal(err)
	}
	h.t.Cleanup(func() {
		_, _ = h.client.ImageRemove(context.Background(), out.ID, image.RemoveOptions{Force: true})
	})
	return cluster.Image{Digest: out.ID}
}

// An entrypoint script that prepares the environment of the web process does so for one-off commands too.
func TestDockerRunGoesThroughTheEntrypoint(t *testing.T) {
	h := newHost(t)
	h.begin(enginetest.SetOf())
	in := h.runRequest("sh", "-c", `echo "url: $DATABASE_URL"`)
	in.Assignment.Process.Command = nil // web runs the image's command
	in.Assignment.Image = h.variant(`ENTRYPOINT ["sh","-c","export DATABASE_URL=postgres://shop; exec \"$@\"","entry"]`, `CMD ["httpd","-f"]`)
	s := newScreen()
	code, err := h.calls.Run(t.Context(), in, s)
	if out, errs := s.text(); err != nil || code != 0 || out != "url: postgres://shop\n" {
		t.Errorf("code %d, %v: %q, %q", code, err, out, errs)
	}
}

func TestDockerAnExposedPortIsUsed(t *testing.T) {
	h := newHost(t)
	a := h.assignment("a-1", server("3000"))
	a.Image = h.variant("EXPOSE 3000", "EXPOSE 9229")
	h.begin(enginetest.SetOf(a))
	if o := h.await("a-1", cluster.AllocationHealthy).Observation; !strings.HasSuffix(o.Address, ":3000") {
		t.Errorf("healthy, but %+v", o)
	}
}
