package builder

import (
	"slices"
	"strings"

	"github.com/docker/docker/api/types/image"
	"github.com/docker/docker/api/types/volume"

	"paas/cluster"
)

// Agents set these labels of volumes: the ID, and the name of the Docker volume with the data of an adopted one.
const labelVolume, labelAdopts = "paas.volume", "paas.adopts"

func volumeSizes(all []*volume.Volume, of cluster.ClusterID) map[cluster.VolumeID]int64 {
	unread, adopted := map[string]*volume.Volume{}, map[string]bool{}
	for _, v := range all {
		unread[v.Name], adopted[v.Labels[labelAdopts]] = v, true
	}
	sizes := map[cluster.VolumeID]int64{}
	for _, owner := range all {
		if owner.Labels[labelCluster] != string(of) || adopted[owner.Name] {
			continue
		}
		for v := owner; v != nil; v = unread[v.Labels[labelAdopts]] {
			delete(unread, v.Name)
			if v.UsageData != nil {
				sizes[cluster.VolumeID(owner.Labels[labelVolume])] += max(0, v.UsageData.Size)
			}
		}
	}
	return sizes
}

// repositorySizes is an estimate, because Docker does not tell which images share a layer. It assumes that those of a
// repository share the same ones.
func repositorySizes(all []*image.Summary) map[string]int64 {
	sizes, shared := map[string]int64{}, map[string]int64{}
	for _, i := range all {
		repositories := map[string]bool{}
		for _, ref := range slices.Concat(i.RepoTags, i.RepoDigests) {
			_, name, _ := strings.Cut(ref, "/")
			if end := strings.IndexAny(name, ":@"); end > 0 {
				repositories[name[:end]] = true
			}
		}
		for name := range repositories {
			sizes[name] += i.Size - max(0, i.SharedSize)
			shared[name] = max(shared[name], i.SharedSize)
		}
	}
	for name, bytes := range shared {
		sizes[name] += bytes
	}
	return sizes
}
