package engine

import (
	"path/filepath"
	"testing"

	"github.com/docker/docker/api/types/system"

	"paas/internal/testutil/fixture"
)

func TestImagesAreInContainerdsRootOnlyWithItsStore(t *testing.T) {
	dir := fixture.Dir(t, map[string]string{"moved": "root = '/mnt/images'\n[plugins.x]\nroot = '/other'\n"})
	const store, hosts = "io.containerd.snapshotter.v1", "/run/containerd/containerd.sock"
	for _, c := range []struct{ driver, socket, config, want string }{
		{"", hosts, "moved", "/mnt/docker"},
		{store, "/run/docker/containerd/containerd.sock", "moved", "/mnt/docker"},
		{store, hosts, "moved", "/mnt/images"},
		{store, hosts, "absent", "/var/lib/containerd"},
	} {
		info := system.Info{DockerRootDir: "/mnt/docker", DriverStatus: [][2]string{{"driver-type", c.driver}},
			Containerd: &system.ContainerdInfo{Address: c.socket}}
		if got := imageDir(info, filepath.Join(dir, c.config)); got != c.want {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}
