package scheduler

import (
	"slices"

	"paas/cluster"
)

// yieldVolumes drains the replicas of a removed type that hold a volume which is now attached to another type instead.
// That type cannot start before they have ended.
func (p *pass) yieldVolumes(g *group) {
	for _, r := range g.replicas {
		if !r.present() || len(r.a.Mounts) == 0 {
			continue
		}
		attached := p.state.AttachedTo(r.a.App, g.typ)
		if slices.ContainsFunc(r.a.Mounts, func(m cluster.Mount) bool {
			return !slices.ContainsFunc(attached, func(v *cluster.Volume) bool { return v.ID == m.Volume })
		}) {
			p.drain(r)
		}
	}
}
