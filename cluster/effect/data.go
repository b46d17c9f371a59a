package effect

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"paas/cluster"
)

// Data identifies a database or a volume. The zero value stands for none.
type Data struct {
	// Name is shown to users, as in "database db" or "volume uploads".
	Name string
	// Address distinguishes the databases that paas does not manage. It is part of a secret, so no effect includes it.
	Address string
	// External is set if Address means the same database in every project.
	External bool
}

// Uses maps variables or paths to the data that they lead to.
type Uses map[string]Data

func (u Uses) has(data Data) bool { return slices.Contains(slices.Collect(maps.Values(u)), data) }

// Databases returns an entry for each variable and file of a release, with the shared variables that the app is yet to
// get. It needs the key of the secrets, which the state lacks, and must depend on nothing else.
type Databases func(*cluster.State, *cluster.App, *cluster.Release) (Uses, error)

func (f *finder) databasesOf(s side) Uses {
	if f.databases == nil {
		return nil
	}
	uses, err := f.databases(s.state, s.app, s.release)
	f.err = cmp.Or(f.err, err)
	return uses
}

// compareData finds the databases and volumes that the app gives up. A managed database keeps its data when a failover
// swaps its volumes.
func (c appChange) compareData() {
	if c.now.app.Service != nil {
		return
	}
	if c.VolumesChanged() || !slices.Equal(c.was.imageVolumes(), c.now.imageVolumes()) {
		c.compareMounts()
	}
	if r := c.now.app.DataRollback; r.Active() && !c.was.app.DataRollback.Active() {
		for _, swap := range r.Swaps {
			if owner := c.New.AppWithID(swap.Point.Database); owner != nil { // the guests of a volume are in its project
				c.recordRewrite(swap.Point.Describe(owner), append(c.linkedToData(owner), owner.Name))
			}
		}
	}
	lost, sameValues := c.lostLinks(), !c.released() && c.was.revision() == c.now.revision()
	if sameValues && len(lost) == 0 {
		return
	}
	was, now := c.databasesOf(c.was), c.databasesOf(c.now)
	if sameValues { // some of them lead nowhere
		maps.DeleteFunc(now, func(_ string, data Data) bool {
			return data.Name == "" || data.Address != "" && !was.has(data) ||
				slices.ContainsFunc(lost, func(l cluster.Link) bool { return data.Name == "database "+string(l.To) })
		})
	}
	c.compareDatabases(was, now)
	if c.was.app.Current == 0 { // a user has set these variables before the first release
		was = c.databasesOf(side{state: c.Old, app: c.was.app, release: &cluster.Release{Config: c.was.app.Config}})
	}
	c.compareExternal(was, now)
}

// linkedToData returns the apps that are linked to owner if that is a database.
func (f *finder) linkedToData(owner *cluster.App) []cluster.AppName {
	if owner.Service == nil {
		return nil
	}
	return f.New.LinkedTo(owner.Name)
}

func (c appChange) compareDatabases(was, now Uses) {
	moved := c.recordMoves(was, now)
	for _, at := range slices.Sorted(maps.Keys(was)) {
		if data := was[at]; data.Name != "" && !now.has(data) && !moved.has(data) {
			c.add(DetachesData, data.Name, "takes %s from %s", data.Name, c.name)
		}
	}
	// A remaining variable, such as a direct URL for migrations, does not replace that of the link. A new one does.
	added := maps.Clone(now)
	maps.DeleteFunc(added, func(at string, data Data) bool { return was[at] == data })
	for _, l := range c.was.app.Links {
		l.Variable = cmp.Or(l.Variable, c.was.restoredVariable(l))
		data := was[l.Variable]
		if _, stays := now[l.Variable]; !stays && data.Name != "" && now.has(data) && !added.has(data) {
			c.add(DetachesData, data.Name, "takes %s of %s from %s", l.Variable, data.Name, c.name)
		}
	}
}

// restoredVariable returns the variable of the file that has the URL of a link, or "". A rollback brings it back without
// recording it in the link.
func (s side) restoredVariable(l cluster.Link) string {
	for _, key := range cmp.Or(s.release.Declaration, &cluster.Declaration{}).Keys {
		if refs := s.release.Config[key].Links; len(refs) == 1 && refs[0].To == (cluster.LinkPart{Host: l.Host, Part: cluster.PartURL}) {
			return key
		}
	}
	return ""
}

// recordMoves records the places at which the data changes, and returns their entries of was. Data that is dropped while new
// data appears at another place is a move too.
func (c appChange) recordMoves(was, now Uses) (moved Uses) {
	added, moved := "", Uses{}
	for _, at := range slices.Sorted(maps.Keys(now)) {
		if data := now[at]; added == "" && was[at].Name == "" && data.Name != "" && !was.has(data) {
			added = fmt.Sprintf("%s at %s", data.Name, at)
		}
	}
	for _, at := range slices.Sorted(maps.Keys(was)) {
		from := was[at]
		to, stays := now[at]
		switch {
		case from.Name == "" || from == to, !stays && (now.has(from) || added == ""):
			continue
		case !stays:
			to.Name = added
		case to.Name == "" || to.Address != "":
			to.Name = "another database"
		}
		moved[at] = from
		c.record(Effect{Kind: MovesData, App: c.name, Subject: at, Before: from.Name, After: to.Name},
			"moves %s of %s from %s to %s", at, c.name, from.Name, to.Name)
	}
	return moved
}

// mounts returns the app's volumes by path, and those among them that a replica has used.
func (s side) mounts() (all, written Uses) {
	all, written = Uses{}, Uses{}
	for _, m := range s.state.MountSetOf(s.app.Name).All {
		v := s.state.VolumeMountedBy(s.app.Name, m.Volume)
		if v == nil {
			continue
		}
		name := "volume " + string(v.Name)
		if v.App != s.app.Name {
			name += " of " + string(v.App)
		}
		if other := all[m.Path].Name; other != "" && !strings.HasSuffix(other, name) { // of another process type
			name = other + " and " + name
		}
		all[m.Path] = (Data{Name: name})
		if v.Written || written[m.Path].Name != "" {
			written[m.Path] = all[m.Path]
		}
	}
	return all, written
}

func (c appChange) compareMounts() {
	was, written := c.was.mounts()
	now, used := c.now.mounts()
	moved := c.recordMoves(written, now)
	// An image that declares another VOLUME keeps its data there, although the old volume is still mounted.
	declared, declares := c.was.imageVolumes(), c.now.imageVolumes()
	stated := cmp.Or(c.now.release.Declaration, &cluster.Declaration{}).Mounts
	added := slices.IndexFunc(declares, func(at string) bool {
		return now[at] != used[at] && !was.has(now[at]) && !slices.Contains(stated, at)
	})
	// An app without a Compose file gets no volume there. Its user can attach one after the deployment.
	unmounted := slices.IndexFunc(declares, func(at string) bool { return now[at].Name == "" && !slices.Contains(declared, at) })
	for _, at := range slices.Sorted(maps.Keys(was)) {
		dropped := written[at].Name != "" && slices.Contains(declared, at) && !slices.Contains(declares, at)
		// No plan knows the VOLUME of a new image, so no confirmation covers the volume that it gets. A rollback has a preview.
		unplanned := slices.Contains(declares, at) && !slices.Contains(declared, at) && !slices.Contains(stated, at) &&
			c.now.release.Declaration != nil && c.now.release.RollbackOf == 0
		switch {
		case moved[at].Name != "" && unplanned:
			c.add(AbandonsData, at, "would start %s without the data of %s, because the file no longer mounts it at %s, "+
				"where the new image declares a VOLUME", c.name, was[at].Name, at)
		case moved[at].Name != "":
		case now[at] != was[at]:
			c.add(DetachesData, at, "takes %s at %s from %s", was[at].Name, at, c.name)
		case dropped && unmounted >= 0 && c.now.release.Declaration == nil:
			c.add(DetachesData, at, "starts %s without the data of %s, because the image's VOLUME has moved from %s to %s",
				c.name, was[at].Name, at, declares[unmounted])
		case dropped && added >= 0:
			c.add(AbandonsData, declares[added], "would start %s without the data of %s, because the image's VOLUME has moved from %s to %s",
				c.name, was[at].Name, at, declares[added])
		}
	}
}

func (s side) imageVolumes() (paths []string) {
	for _, at := range cmp.Or(s.release.Origin, &cluster.Origin{}).Volumes {
		paths = append(paths, path.Join("/", at))
	}
	return paths
}
