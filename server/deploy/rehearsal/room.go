package rehearsal

import (
	"context"
	"fmt"

	"paas/cluster"
	"paas/scheduler"
	"paas/server/control"
	"paas/server/deploy/releaseplan"
	"paas/server/deploy/tempcopy"
)

// placeCopies chooses the node of each copy, and checks that a replica fits as well.
func (r *run) placeCopies(ctx context.Context) error {
	var copies []*tempcopy.Copy
	var needs []scheduler.Need
	for i := range r.copies {
		c := &r.copies[i]
		need := r.config.Copies.Need(ctx, &c.Copy)
		if primary := r.State.Member(c.Of, c.Service.Process()); primary != nil {
			if host, err := r.State.Node(primary.Node); err == nil { // a physical backup suits one architecture
				need.Avoid, need.Arch = host.ID, host.Arch
			}
		}
		if size, err := r.config.Databases.SizeOf(ctx, c.Of); err != nil {
			r.report.Warn(fmt.Sprintf("the size of %s is unknown, so its copy may not fit on the disk", c.Of))
		} else if !c.Service.Cache {
			need.DiskBytes, need.Headroom, need.Expendable = size, true, true // see checkDisks
		}
		copies, needs = append(copies, &c.Copy), append(needs, need)
	}
	if err := r.config.Copies.Place("the rehearsal", copies, append(needs, r.replicaNeed())); err != nil {
		return err
	}
	return r.checkDisks(cluster.Errorf(cluster.KindUnplaceable, "unplaceable", "there is no room for the rehearsal"))
}

// replicaNeed returns the need of the largest of the migration and the replicas, which run one after the other.
func (r *run) replicaNeed() scheduler.Need {
	settings := r.State.Settings()
	migration, _ := releaseplan.Migration(r.Release.Processes, r.Release.Declaration)
	p := cluster.Process{MemoryBytes: settings.Reserves(migration).MemoryBytes,
		Constraints: r.Release.Processes[releaseplan.ServingType(r.Release)].Constraints}
	for _, release := range r.releases() {
		p.MemoryBytes = max(p.MemoryBytes, settings.Reserves(release.Processes[releaseplan.ServingType(release)]).MemoryBytes)
	}
	return scheduler.Need{For: "its replica", Process: &p, Arch: r.Release.Image.Arch, Variants: r.Release.Variants}
}

// checkDisks returns e with a reason if the node of a copy has a full disk. The rest of that is left to production.
func (r *run) checkDisks(e *cluster.Error) error {
	for i := range r.copies {
		node := r.copies[i].Node
		for _, s := range r.config.Spaces(node) {
			if s.Level == cluster.SpaceFull {
				return e.Because("the disk of %s is %s", control.NodeName(r.Store.State(), node), s).WithFixes(cluster.FreeSpace())
			}
		}
	}
	return nil
}
