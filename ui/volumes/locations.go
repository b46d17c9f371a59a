package volumes

import (
	"context"
	"fmt"
	"strings"

	"paas/api"
	"paas/cluster"
	"paas/ui/web"
)

// readLocation reads the fields disk and directory. With a directory, the disk only selects the node.
func readLocation(v *web.Visit) (node string, at cluster.VolumeLocation) {
	node, at.Disk = v.ChosenDisk()
	if dir := v.Form().Text("directory"); dir != "" {
		at = cluster.VolumeLocation{Directory: strings.TrimSuffix(dir, "/")}
	}
	return node, at
}

func moveVolume(ctx context.Context, v *web.Visit) (api.TaskStep, error) {
	name := cluster.VolumeName(v.Form().Text("name"))
	all, err := v.API.Volumes(ctx, v.AppName())
	taken := map[cluster.VolumeName]bool{}
	for _, other := range all {
		taken[other.Name] = true
	}
	kept := cluster.VolumeName(fmt.Sprintf("%.32s-old", name))
	for n := 2; taken[kept]; n++ {
		kept = cluster.VolumeName(fmt.Sprintf("%.32s-old-%d", name, n))
	}
	node, at := readLocation(v)
	return api.TaskStep{Volume: name, Copy: &api.CopyVolume{Action: api.CopyMove, Name: kept, Node: node, Disk: at.Disk}}, err
}
