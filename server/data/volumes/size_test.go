package volumes

import (
	"testing"

	"paas/api/mesh"
)

func TestTheSizeOfAVolumeCoversAllPagesAndHardLinksOnce(t *testing.T) {
	pages := map[string]mesh.VolumeDirectory{
		". ":   {Files: []mesh.VolumeFile{{Name: "a", Bytes: 1}, {Name: "b", Type: "directory"}}, Next: "b"},
		". b":  {Files: []mesh.VolumeFile{{Name: "c", Bytes: 10}}},
		"b ":   {Files: []mesh.VolumeFile{{Name: "link", Bytes: 1}, {Name: "d", Type: "directory"}}},
		"b/d ": {Files: []mesh.VolumeFile{{Name: "e", Bytes: 100}}},
	}
	size, err := sumFiles(func(q mesh.FilesRequest) (mesh.VolumeDirectory, error) { return pages[q.Path+" "+q.After], nil })
	if size != 111 || err != nil {
		t.Errorf("the size is %d, %v", size, err)
	}
}
