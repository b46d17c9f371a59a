package volumes

import (
	"context"
	"fmt"
	"strings"

	"paas/api"
	"paas/cluster"
	"paas/ui/web"
)

// disk is an offer as a choice in a form.
type disk struct {
	// Value is "NODE:PATH".
	Value, Label string
}

// offeredDisks returns nothing to a user who may not list nodes.
func offeredDisks(ctx context.Context, v *web.Visit) (all []disk) {
	nodes, _ := v.API.Nodes(ctx)
	for _, n := range nodes {
		for _, path := range n.Offers {
			all = append(all, disk{string(n.ID) + ":" + path, path + " on " + n.Name})
		}
	}
	return all
}

// readLocation reads the fields disk and directory. With a directory, the disk only selects the node.
func readLocation(v *web.Visit) (node string, at cluster.VolumeLocation) {
	node, at.Disk, _ = strings.Cut(v.Form().Text("disk"), ":")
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
