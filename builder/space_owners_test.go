package builder

import (
	"fmt"
	"testing"

	"github.com/docker/docker/api/types/image"
	"github.com/docker/docker/api/types/volume"
)

func TestAnAdoptedVolumeCountsForItsNewOwner(t *testing.T) {
	of := func(name, owner, adopts string, size int64) *volume.Volume {
		return &volume.Volume{Name: name, Labels: map[string]string{labelCluster: owner, labelVolume: name, labelAdopts: adopts},
			UsageData: &volume.UsageData{Size: size}}
	}
	all := []*volume.Volume{of("old", "ours", "", 5), of("new", "ours", "old", 0), of("other", "theirs", "", 7)}
	if got := fmt.Sprint(volumeSizes(all, "ours")); got != "map[new:5]" {
		t.Error(got)
	}
}

func TestTheSharedLayersOfARepositoryCountOnce(t *testing.T) {
	all := []*image.Summary{
		{RepoTags: []string{"host:1/apps/blog:a"}, RepoDigests: []string{"host:1/apps/blog@sha256:1"}, Size: 101, SharedSize: 100},
		{RepoDigests: []string{"host:1/apps/blog@sha256:2"}, Size: 102, SharedSize: 100},
		{RepoTags: []string{"busybox:latest"}, Size: 4},
	}
	if got := fmt.Sprint(repositorySizes(all)); got != "map[apps/blog:103]" {
		t.Error(got)
	}
}
