package scheduler

import (
	"fmt"
	"slices"

	"paas/cluster"
)

// Downtime returns why no replica of type t runs for a while, if a change from one state to the other replaces them.
// It returns "" if some always run. It assumes that the old replicas are healthy.
func Downtime(before, after *cluster.State, name cluster.AppName, t cluster.ProcessType) string {
	app, p := before.LookupApp(name), newPass(Input{State: after}, newWorld(after))
	if app.Pair != nil && t == app.Service.Standby() || standbyTakesOver(before, app) {
		return ""
	}
	v, _ := p.view(after.LookupApp(name))
	g := &group{typ: t, removed: true, volumes: after.AttachedTo(name, t)}
	if i := slices.IndexFunc(v.groups, func(g *group) bool { return g.typ == t }); i >= 0 {
		g = v.groups[i]
	}
	for _, volume := range before.AttachedTo(name, t) {
		old := &replica{a: &cluster.Allocation{Mounts: []cluster.Mount{{Volume: volume.ID}}}}
		if g.removed && old.yields(g) || !g.removed && old.bars(g) {
			return fmt.Sprintf("only one replica of %s can use volume %s at a time", t, volume.Name)
		}
	}
	switch {
	case g.removed || app.Quantity(t) > 1: // neither stopFirst nor makeRoom stops all slots together
	case g.stopFirst:
		return fmt.Sprintf("%s is set to stop before its successor starts", t)
	case !slices.ContainsFunc(p.world.hosts, func(h host) bool { return refused(&h, g.demand) == nil }):
		return fmt.Sprintf("no node has room for a second replica of %s", t)
	}
	return ""
}
