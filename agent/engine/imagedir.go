package engine

import (
	"cmp"
	"slices"
	"strings"

	"github.com/BurntSushi/toml"
	"github.com/docker/docker/api/types/system"
)

// ImageDir returns the directory of a local engine's images and writable layers. With the image store of the host's
// containerd, that is outside Docker's root, and the API does not report it.
func ImageDir(i system.Info) string { return imageDir(i, "/etc/containerd/config.toml") }

func imageDir(i system.Info, containerdConfig string) string {
	startedByDocker := i.Containerd != nil && strings.HasSuffix(i.Containerd.Address, "docker/containerd/containerd.sock")
	if startedByDocker || !slices.Contains(i.DriverStatus, [2]string{"driver-type", "io.containerd.snapshotter.v1"}) {
		return i.DockerRootDir
	}
	var config struct{ Root string }
	_, _ = toml.DecodeFile(containerdConfig, &config) // the file is optional
	return cmp.Or(config.Root, "/var/lib/containerd")
}
