package web

import (
	"context"
	"strings"
)

// Disk is an offered directory as a choice in a form.
type Disk struct {
	// Value is "NODE:PATH".
	Value, Label string
}

// OfferedDisks returns nothing to a user who may not list nodes.
func (v *Visit) OfferedDisks(ctx context.Context) (all []Disk) {
	nodes, _ := v.API.Nodes(ctx)
	for _, n := range nodes {
		for _, path := range n.Offers {
			all = append(all, Disk{string(n.ID) + ":" + path, path + " on " + n.Name})
		}
	}
	return all
}

// ChosenDisk reads the Disk in the form's field disk. Both results are empty if none was chosen.
func (v *Visit) ChosenDisk() (node, path string) {
	node, path, _ = strings.Cut(v.Form().Text("disk"), ":")
	return node, path
}
