package effect

import (
	"maps"
	"slices"

	"paas/cluster"
)

// compareCode finds the code that is known to be wrong for the app's data.
func (c appChange) compareCode() {
	was, now := c.was.release, c.now.release
	c.compareWriters()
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
	if older, ordered := isOlder(now.Prebuilt, was.Prebuilt); ordered {
		return older
	}
	for r := range c.Old.Releases(c.name) { // the tags give no order, so the image that ran first is the older one
		returns := r.Image.Digest == now.Image.Digest || tag != oldTag && r.Prebuilt == now.Prebuilt // a plan has no digest
		if r.State == cluster.ReleaseSucceeded && (returns || r.Image.Digest == was.Image.Digest) {
			return returns
		}
	}
	return false
}

// isOlder compares the versions of two prebuilt images. ordered is false if their names and tags give no order.
func isOlder(image, than string) (older, ordered bool) {
	name, tag := cluster.SplitImage(image)
	otherName, otherTag := cluster.SplitImage(than)
	a, versioned := cluster.ParseImageVersion(image)
	b, otherVersioned := cluster.ParseImageVersion(than)
	if !versioned || !otherVersioned || name != otherName || tag == otherTag {
		return false, false
	}
	n := min(len(a.Numbers), len(b.Numbers)) // 1.2 may stand for a newer image than 1.2.3
	return slices.Compare(a.Numbers[:n], b.Numbers[:n]) < 0, true
}

// compareWriters finds a volume that returns to an app whose image was downgraded while it was detached.
func (c appChange) compareWriters() {
	image := c.now.release.Prebuilt
	if image == "" || !c.VolumesChanged() {
		return
	}
	had, _ := c.was.mounts()
	_, written := c.now.mounts()
	for _, at := range slices.Sorted(maps.Keys(written)) {
		if had.has(written[at]) {
			continue
		}
		for r := range c.Old.Releases(c.name) {
			if older, _ := isOlder(image, r.Prebuilt); older && r.State == cluster.ReleaseSucceeded {
				c.add(Downgrades, "image", "gives the older %s of %s the %s, which %s may have written", image, c.name, written[at].Name, r.Prebuilt)
				return
			}
		}
	}
}
