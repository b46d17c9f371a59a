package effect

import (
	"slices"

	"paas/cluster"
)

// compareCode finds the code that is known to be wrong for the app's data.
func (c appChange) compareCode() {
	was, now := c.was.release, c.now.release
	if !c.released() || c.now.app.Service != nil {
		return
	}
	if r := c.was.app.RejectionOf(now); r != nil && c.was.app.RejectionOf(was) == nil {
		c.add(Regresses, "image", "returns %s to the code of %s, which was rolled back", c.name, r.Release)
	}
	if was.Image.Digest == now.Image.Digest {
		return
	}
	if c.downgrades() {
		c.add(Downgrades, "image", "downgrades %s from %s to the older %s", c.name, was.Prebuilt, now.Prebuilt)
	}
	if m := c.now.app.Project; m != nil && len(m.DependsOn) > 0 && now.RollbackOf == 0 {
		members := c.New.Members(m.Name)
		for _, service := range m.DependsOn {
			if job := members[service]; job != nil && c.New.AwaitsRun(job) {
				c.add(SkipsMigration, service, "gives %s new code, although service %s has not succeeded", c.name, service)
			}
		}
	}
}

// downgrades reports whether a prebuilt image replaces a newer one that an update has chosen, or that may have migrated the
// app's volumes.
func (c appChange) downgrades() bool {
	was, now := c.was.release, c.now.release
	oldName, oldTag := cluster.SplitImage(was.Prebuilt)
	name, tag := cluster.SplitImage(now.Prebuilt)
	if was.Prebuilt == "" || name != oldName {
		return false
	}
	if _, written := c.was.mounts(); len(written) == 0 && !slices.Contains(c.was.app.OwnUpdates().Lineage, was.Prebuilt) {
		return false
	}
	from, versioned := cluster.ParseImageVersion(was.Prebuilt)
	if to, ok := cluster.ParseImageVersion(now.Prebuilt); ok && versioned && tag != oldTag {
		n := min(len(from.Numbers), len(to.Numbers)) // 1.2 may stand for a newer image than 1.2.3
		return slices.Compare(to.Numbers[:n], from.Numbers[:n]) < 0
	}
	for r := range c.Old.Releases(c.name) { // the tags give no order, so the image that ran first is the older one
		returns := r.Image.Digest == now.Image.Digest || tag != oldTag && r.Prebuilt == now.Prebuilt // a plan has no digest
		if r.State == cluster.ReleaseSucceeded && (returns || r.Image.Digest == was.Image.Digest) {
			return returns
		}
	}
	return false
}
