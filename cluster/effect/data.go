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

// Databases returns an entry for each variable and file of a release. It needs the key of the secrets, which the state
// lacks, and must depend on nothing else.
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
	if c.VolumesChanged() {
		c.compareMounts()
	}
	if r := c.now.app.DataRollback; r.Active() && !c.was.app.DataRollback.Active() {
		for _, swap := range r.Swaps {
			if db := c.New.AppWithID(swap.Point.Database); db != nil {
				c.recordRewrite("database "+string(db.Name), append(c.New.LinkedTo(db.Name), db.Name))
			}
		}
	}
	lost := c.lostLinks()
	if !c.released() && len(lost) == 0 {
		return
	}
	was, now := c.databasesOf(c.was), c.databasesOf(c.now)
	if !c.released() { // the values are the same, but some of them lead nowhere
		maps.DeleteFunc(now, func(_ string, data Data) bool {
			return data.Name == "" || data.Address != "" && !was.has(data) ||
				slices.ContainsFunc(lost, func(l cluster.Link) bool { return data.Name == "database "+string(l.To) })
		})
	}
	c.compareDatabases(Effect{App: c.name}, was, now)
	c.compareExternal(was, now)
}

// compareDatabases records the moves and losses of the app or project that owner names.
func (f *finder) compareDatabases(owner Effect, was, now Uses) {
	moved := f.recordMoves(owner, was, now)
	for _, at := range slices.Sorted(maps.Keys(was)) {
		if data := was[at]; data.Name != "" && !now.has(data) && !moved.has(data) {
			owner.Kind, owner.Subject = DetachesData, data.Name
			f.record(owner, "takes %s from %s%s", data.Name, owner.App, owner.Project)
		}
	}
}

// recordMoves records the places at which the data changes, and returns their entries of was. Data that is dropped while new
// data appears at another place is a move too.
func (f *finder) recordMoves(owner Effect, was, now Uses) (moved Uses) {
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
		f.recordMove(owner, at, from.Name, to.Name)
	}
	return moved
}

func (f *finder) recordMove(e Effect, at, from, to string) {
	e.Kind, e.Subject, e.Before, e.After = MovesData, at, from, to
	f.record(e, "moves %s of %s%s from %s to %s", at, e.App, e.Project, from, to)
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
		if all[m.Path] = (Data{Name: name}); v.Written || written[m.Path].Name != "" {
			written[m.Path] = all[m.Path]
		}
	}
	return all, written
}

func (c appChange) compareMounts() {
	was, written := c.was.mounts()
	now, _ := c.now.mounts()
	moved := c.recordMoves(Effect{App: c.name}, written, now)
	// An image that declares another VOLUME keeps its data there, although the old volume is still mounted.
	declared, declares := c.was.imageVolumes(), c.now.imageVolumes()
	added := slices.IndexFunc(declares, func(at string) bool { return now[at].Name != "" && !was.has(now[at]) })
	for _, at := range slices.Sorted(maps.Keys(was)) {
		switch {
		case moved[at].Name != "":
		case now[at] != was[at]:
			c.add(DetachesData, at, "takes %s at %s from %s", was[at].Name, at, c.name)
		case added >= 0 && written[at].Name != "" && slices.Contains(declared, at) && !slices.Contains(declares, at):
			c.recordMove(Effect{App: c.name}, at, was[at].Name, now[declares[added]].Name+" at "+declares[added])
		}
	}
}

func (s side) imageVolumes() (paths []string) {
	for _, at := range cmp.Or(s.release.Origin, &cluster.Origin{}).Volumes {
		paths = append(paths, path.Join("/", at))
	}
	return paths
}
