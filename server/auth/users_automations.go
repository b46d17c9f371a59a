package auth

import (
	"fmt"
	"maps"
	"slices"

	"paas/api"
	"paas/cluster"
)

// automationsByUser returns the values for api.UserInfo.Automations.
func automationsByUser(st *cluster.State) map[cluster.UserName][]api.Automation {
	all := map[cluster.UserName][]api.Automation{}
	add := func(actor, kind, name, remove string, args ...any) {
		user := cluster.UserOfActor(actor)
		all[user] = append(all[user], api.Automation{Kind: kind, Name: name, Remove: fmt.Sprintf(remove, args...)})
	}
	for p := range st.Projects() {
		if p.Source != nil {
			add(p.Source.UpdatedBy, "source", p.Source.URL, "paas source remove -p %s", p.Name)
		}
	}
	for app := range st.Apps() {
		if app.Source != nil {
			add(app.Source.UpdatedBy, "source", app.Source.URL, "paas source remove -a %s", app.Name)
		}
		jobs := manualJobs(st, app)
		for _, name := range slices.Sorted(maps.Keys(jobs)) {
			add(jobs[name].SetBy, "job", string(name), "paas jobs remove %s -a %s", name, app.Name)
		}
	}
	for d := range st.Drains() {
		add(d.CreatedBy, "drain", d.Address, "paas drains remove %s", d.Name)
	}
	for t := range st.AlertTargets() {
		add(t.CreatedBy, "notification channel", string(t.Name), "paas alerts targets remove %s", t.Name)
	}
	return all
}

// manualJobs returns the jobs that commands have added to an app, including those that are still being deployed.
func manualJobs(st *cluster.State, app *cluster.App) map[cluster.ProcessType]*cluster.ManualJob {
	jobs, versions := map[cluster.ProcessType]*cluster.ManualJob{}, []cluster.ReleaseVersion{app.Current}
	if d := st.ActiveDeployment(app.Name); d != nil {
		versions = append(versions, d.Release)
	}
	for _, version := range versions {
		if r, err := st.Release(app.Name, version); err == nil {
			for name, p := range r.Processes {
				if job := p.ManualJob(); job != nil {
					jobs[name] = job
				}
			}
		}
	}
	return jobs
}
