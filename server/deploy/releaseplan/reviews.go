package releaseplan

import (
	"cmp"
	"maps"

	"paas/builder"
	"paas/cluster"
)

// reviewDeclaration returns the declaration for a review app, or nil unless its parent is a Compose service. It omits
// what refers to the parent's variables, files and volumes. A fork gets no commands either, because they can contain
// literal passwords.
func reviewDeclaration(st *cluster.State, app *cluster.App) *cluster.Declaration {
	parent := st.ParentRelease(app)
	if parent == nil || parent.Declaration == nil {
		return nil
	}
	d := &cluster.Declaration{Processes: maps.Clone(parent.Declaration.Processes), Rollout: parent.Declaration.Rollout}
	for t, p := range d.Processes {
		if p.Container != nil {
			p.Container = new(*p.Container)
			p.Container.ReadOnlyMounts, p.Container.SeededMounts = nil, nil
		}
		if !app.Child.Trusted {
			p.Command, p.KeepEntrypoint = nil, false
			if len(p.Check.Command) > 0 {
				p.Check = cluster.Check{Kind: cluster.CheckImage}
			}
		}
		d.Processes[t] = p
	}
	if !app.Child.Trusted {
		delete(d.Processes, cluster.ProcessRelease)
	}
	return d
}

// fitReview gives a review app one replica of each process type that its parent runs. A pull request can change
// paas.toml, so sizes are limited to the parent's, and constraints are the parent's.
func fitReview(st *cluster.State, app *cluster.App, made *builder.Result) {
	parent, err := st.App(app.Child.Parent)
	if err != nil {
		return // the release will be refused
	}
	current := cmp.Or(st.ParentRelease(app), &cluster.Release{})
	manual := maps.Clone(st.ManualSettingsOf(parent))
	maps.DeleteFunc(manual, func(_ cluster.ProcessType, m cluster.ManualSettings) bool { return m.Job != nil }) // nothing is scheduled here
	applyManualSettings(made, nil, manual)
	made.Canary, made.DeployBranch, made.Formation = nil, "", map[cluster.ProcessType]int{}
	for t, p := range made.Processes {
		limit, known := current.Processes[t]
		if known && parent.Scaled(t) > 0 {
			made.Formation[t] = 1
		} else if !known {
			limit = current.Processes[cluster.ProcessWeb]
		}
		p.MemoryBytes = min(p.MemoryBytes, cmp.Or(limit.MemoryBytes, cluster.DefaultMemoryBytes))
		p.CPULimitMilli, p.SwapBytes = cmp.Or(limit.CPULimitMilli, p.CPULimitMilli), min(p.SwapBytes, limit.SwapBytes)
		p.ReservedBytes = min(p.ReservedBytes, p.MemoryBytes)
		p.CPUMilli, p.CPUReserved = cluster.DefaultCPUMilli, false
		var traffic *cluster.TrafficRules
		if p.Traffic.RequiresSignIn() { // a pull request may restrict access, but not open paths
			traffic = &cluster.TrafficRules{SignIn: true}
		}
		p.Constraints, p.Autoscale, p.Traffic, p.Manual = limit.Constraints, nil, traffic, nil
		made.Processes[t] = p
	}
}
