package gitops

import (
	"cmp"
	"context"
	"slices"

	"paas/api"
	"paas/cluster"
	"paas/cluster/effect"
	"paas/server/control"
	"paas/store/command"
)

// recordApplied notes that a service matches the files, with its latest release.
func (c *checkout) recordApplied(service string, latest cluster.ReleaseVersion) {
	c.applied[service] = cluster.AppliedService{Commit: c.commit.Commit, Release: latest}
}

// rolledBack returns the services that a plan would release again, although a user has rolled them back since the source
// first tried this commit.
func (c *checkout) rolledBack(plan *api.ProjectPlan) (all []api.ServicePlan) {
	st := c.Store.State()
	p, _ := st.Project(plan.Project)
	for _, s := range plan.Services {
		if st.LookupApp(s.App) == nil || !s.Pending {
			continue
		}
		// Like the plan, this assumes that a rollback in progress succeeds.
		if app := command.Settled(st, s.App).LookupApp(s.App); app.Project != nil && p.Source.Reverts(app, c.commit.Commit) {
			all = append(all, s)
		}
	}
	return all
}

// applyAroundRollbacks gives new shared variables to the other services of a commit that is held for a rollback. It changes
// only services that have this commit already, and none that runs once, because a migration would repeat what was rolled
// back. It does nothing if that part needs an approval too.
func (c *checkout) applyAroundRollbacks(ctx context.Context, whole *api.ProjectPlan) error {
	held := c.rolledBack(whole)
	p, _ := c.Store.State().Project(whole.Project)
	if held == nil || p.Source == nil {
		return nil
	}
	part, file := *c, *c.file
	part.file, file.Project.Services, file.Project.Skipped = &file, nil, slices.Clone(file.Project.Skipped)
	for _, s := range c.file.Project.Services {
		switch {
		case slices.ContainsFunc(held, func(h api.ServicePlan) bool { return h.Service == s.Name }),
			cmp.Or(s.Declaration, &cluster.Declaration{}).Once:
			file.Project.Skipped = append(file.Project.Skipped, s.Name)
		case p.Source.Services[s.Name].Commit != c.commit.Commit:
			return nil
		default:
			file.Project.Services = append(file.Project.Services, s)
		}
	}
	if file.Project.Services == nil {
		return nil
	}
	plan, reasons, err := part.judge(ctx)
	if err == nil && reasons == nil {
		err = part.apply(control.AsMemberOf(ctx, c.Store.State(), p.Name, cluster.RoleDeveloper), control.NewReport(nil), plan)
	}
	if cluster.HasCode(err, "plan_refused") || effect.Missing(err) != nil { // the approval of the whole commit covers it
		return nil
	}
	return err
}
