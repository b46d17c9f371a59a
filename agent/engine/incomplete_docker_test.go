//go:build docker

package engine

import (
	"compress/gzip"
	"os/exec"
	"reflect"
	"strings"
	"testing"

	"github.com/docker/docker/api/types/container"

	"paas/cluster"
	"paas/internal/testutil/fixture"
	"paas/internal/testutil/testregistry"
)

// TestFaultEngineImages runs this test on containerd's store.
func TestDockerIncompleteImageKeepsItsConfiguration(t *testing.T) {
	if !strings.Contains(fixture.Docker(t, "info", "--format", "{{.DriverStatus}}"), "io.containerd.snapshotter") {
		t.Skip("Docker does not use containerd's image store")
	}
	d, registry := newEngine(t), testregistry.New(t)
	for _, image := range []testregistry.Image{{}, {GzipLevel: gzip.BestSpeed, Command: []string{"/app"}}, {GzipLevel: gzip.BestSpeed}} {
		image.User, image.Files = "1000", map[string]string{"app": string(d.cluster)}
		_, digest := registry.Push("app:1", image)
		ref := ImageRef{cluster.RegistryEndpoint{Address: registry.Host}, cluster.Image{Repository: "app", Digest: digest}}
		t.Cleanup(func() { _ = exec.Command("docker", "rmi", ref.String()).Run() })
		if err := d.Fetch(t.Context(), ref, func() {}); err != nil {
			t.Fatal(err)
		}
		want := ImageConfig{User: image.User, Command: image.Command}
		if got, err := d.Config(t.Context(), ref); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("got %+v, %v, want %+v", got, err, want)
		}
	}
	if left, err := d.List(t.Context()); err != nil || len(left) > 0 {
		t.Errorf("containers are left: %+v, %v", left, err)
	}
}

func TestDockerScratchContainerIsAStrayOnlyForTheNextAgent(t *testing.T) {
	d := newEngine(t)
	next, err := NewDocker(d.cluster)
	if err != nil {
		t.Fatal(err)
	}
	defer next.Close()
	err = d.withScratch(t.Context(), container.Config{Image: "busybox:latest"}, nil, func(string) error {
		own, _ := d.List(t.Context())
		left, err := next.List(t.Context())
		if len(own) != 0 || len(left) != 1 || left[0].OneOff == "" {
			t.Errorf("this agent lists %+v, and the next one %+v", own, left)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}
