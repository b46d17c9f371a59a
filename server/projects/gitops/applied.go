package gitops

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"slices"

	"paas/api"
	"paas/cluster"
	"paas/cluster/effect"
	"paas/server/control"
	"paas/store/command"
)

// minCopyBytes is the length from which a value is copied into a service as it is. A shorter one may be a number, a size or
// a switch, which the translation converts.
const minCopyBytes = 8

// copies returns cluster.AppliedService.Shared for each service. The translation does not tell which service has looked a
// variable up, so a variable counts for all of them, unless its value occurs in some.
func (c *checkout) copies() map[string]map[string]uint64 {
	services, all := c.file.Project.Services, map[string]map[string]uint64{}
	texts := make([][]byte, len(services))
	for i, s := range services {
		texts[i] = textOf(s)
	}
	for key := range c.uses {
		value := c.values[key].Reveal()
		quoted, _ := json.Marshal(value) // a string always encodes
		has := func(text []byte) bool {
			return bytes.Contains(text, []byte(value)) || bytes.Contains(text, quoted[1:len(quoted)-1])
		}
		everywhere := len(value) < minCopyBytes || !slices.ContainsFunc(texts, has)
		for i, s := range services {
			if everywhere || has(texts[i]) {
				if all[s.Name] == nil {
					all[s.Name] = map[string]uint64{}
				}
				all[s.Name][key] = c.shared[key].Shared
			}
		}
	}
	return all
}

// textOf returns a service as JSON, followed by the contents that JSON has in base64.
func textOf(s api.ProjectService) []byte {
	text, _ := json.Marshal(s) // clients send it as JSON
	for _, f := range s.Files {
		text = append(text, f.Content...)
	}
	for _, secret := range cmp.Or(s.Build, &api.ServiceBuild{}).Secrets {
		text = append(text, secret...)
	}
	return text
}

// rolledBack returns the services that a plan would release again, although a user has rolled them back since the source
// first tried this commit.
func (c *checkout) rolledBack(plan *api.ProjectPlan) (all []api.ServicePlan) {
	st := c.Store.State()
	p, _ := st.Project(plan.Project)
	for _, s := range plan.Services {
		if st.LookupApp(s.App) == nil || !s.NewRelease {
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
		case !c.hasOldValue(p.Source.Services[s.Name]): // it may differ from the file, because a user has applied another
			file.Project.Skipped = append(file.Project.Skipped, s.Name)
		default:
			file.Project.Services = append(file.Project.Services, s)
		}
	}
	if file.Project.Services == nil {
		return nil
	}
	plan, reasons, err := part.judge(ctx)
	if err == nil && reasons == nil {
		err = part.checkAndApply(control.AsMemberOf(ctx, c.Store.State(), p.Name, cluster.RoleDeveloper), plan)
	}
	if cluster.HasCode(err, "plan_refused") || effect.Missing(err) != nil { // the approval of the whole commit covers it
		return nil
	}
	return err
}

// hasOldValue reports whether the file has copied a shared variable into a service, and that variable has changed since.
func (c *checkout) hasOldValue(applied cluster.AppliedService) bool {
	for key, revision := range applied.Shared {
		if c.shared[key].Shared != revision {
			return true
		}
	}
	return false
}
