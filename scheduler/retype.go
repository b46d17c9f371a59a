package scheduler

import (
	"slices"

	"paas/cluster"
)

// yieldVolumes drains the replicas of a removed type that hold a volume which is now attached to another type instead.
// That type cannot start before they have ended.
func (p *pass) yieldVolumes(g *group) {
	for _, r := range g.replicas {
		if r.present() && r.yields(g) {
			p.drain(r)
		}
	}
}

// yields reports whether r holds a volume that is no longer attached to g.
func (r *replica) yields(g *group) bool {
	return slices.ContainsFunc(r.a.Mounts, func(m cluster.Mount) bool {
		return !slices.ContainsFunc(g.volumes, func(v *cluster.Volume) bool { return v.ID == m.Volume })
	})
}
