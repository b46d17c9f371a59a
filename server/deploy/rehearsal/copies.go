package rehearsal

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/cluster/format"
	"paas/server/deploy/datarefs"
	"paas/server/deploy/releaseplan"
	"paas/server/deploy/tempcopy"
	"paas/services"
	"paas/store/command"
)

// databaseCopy is the temporary copy of a database.
type databaseCopy struct {
	tempcopy.Copy
	// link is the parent's link to original.
	link     cluster.Link
	original *cluster.App
	// name is set by createCopies.
	name cluster.AppName
	// rows is from before the migration, and nil if they were not counted.
	rows rowCounts
}

// chooseCopies returns a copy for each linked database whose password one of the releases has. A service is linked to all
// databases of its project, and its developers must not get at the data of the others.
func (r *run) chooseCopies() (all []databaseCopy, err error) {
	refs, err := datarefs.NewResolver(r.Plane, r.State, r.parent)
	if err != nil {
		return nil, err
	}
	access, err := refs.Access(r.releases()...)
	if err != nil {
		return nil, err
	}
	if r.Outbound && len(access.External) > 0 {
		return nil, refused().Because("%s names a database that is not copied, and outside connections could change that",
			slices.Min(slices.Collect(maps.Keys(access.External)))).WithHint("rehearse without outside connections")
	}
	for _, l := range r.parent.Links {
		if !access.Logins[l.To] {
			continue
		}
		db := r.State.LookupApp(l.To)
		release, err := r.State.Release(db.Name, db.Current)
		if err != nil {
			return nil, refused().Because("%s has not started", db.Name).WithFix("check its progress", "paas status -a %s", db.Name)
		}
		all = append(all, databaseCopy{link: l, original: db,
			Copy: tempcopy.Copy{Of: db.Name, Service: db.Service, Data: tempcopy.Backup, Plan: services.PlanOf(*db.Service, release).Name}})
	}
	if !slices.ContainsFunc(all, func(c databaseCopy) bool { return !c.original.Service.Cache }) {
		return nil, releaseplan.NothingToCopy(r.parent.Name)
	}
	return all, nil
}

// releases returns the new release, and the current one if there is any.
func (r *run) releases() []*cluster.Release {
	if r.current == nil {
		return []*cluster.Release{r.Release}
	}
	return []*cluster.Release{r.Release, r.current}
}

func (r *run) originals() (names []cluster.AppName) {
	for _, c := range r.copies {
		names = append(names, c.original.Name)
	}
	return names
}

// createCopies restores the databases, and links the rehearsal app to them. It restores one at a time, because they
// share their disks with production.
func (r *run) createCopies(ctx context.Context) error {
	var setup command.ChildSetup
	for i := range r.copies {
		c := &r.copies[i]
		if err := r.createCopy(ctx, c); err != nil {
			return err
		}
		setup.Links = append(setup.Links, cluster.Link{To: c.name, Host: c.link.Host, Number: c.link.Number, Pool: c.link.Pool})
	}
	r.result.Databases = r.originals()
	return r.propose(ctx, command.ConfigureChild{By: r.By(ctx), App: r.app.Name, Setup: &setup})
}

func (r *run) createCopy(ctx context.Context, c *databaseCopy) error {
	if r.Store.State().IdentityOf(c.original.Name) != c.original.Identity() {
		return refused().Because("%s was renamed or destroyed meanwhile", c.original.Name).WithHint("try again")
	}
	began, owner := time.Now(), tempcopy.Owner{App: r.app.Name, Host: c.link.Host}
	name, restored, err := r.config.Copies.Create(ctx, &c.Copy, owner, func(p api.Progress) {
		if p.Kind == api.ProgressWarning {
			r.report.Warn(p.Text)
		}
	})
	if err != nil {
		return err
	}
	c.name = name
	if !restored {
		r.report.Line(fmt.Sprintf("%s is a cache, so its copy is empty", c.original.Name))
	} else {
		r.report.Line(fmt.Sprintf("restored %s in %s", c.original.Name, format.Elapsed(time.Since(began))))
	}
	return r.config.Databases.ReplaceLogins(ctx, c.name, c.original.Logins)
}

// aliases returns the entries of /etc/hosts with which a service finds the copies by their names in its project.
func (r *run) aliases() (entries []string) {
	for _, c := range r.copies {
		if r.parent.SameProject(c.original) {
			for _, alias := range c.original.Project.Aliases {
				entries = append(entries, alias+"="+c.link.Address().String())
			}
		}
	}
	return entries
}
