package deploy

import (
	"slices"

	"paas/cluster"
)

// ProcessesOf returns the processes of a release, or nil if it does not exist.
func ProcessesOf(st *cluster.State, app cluster.AppName, v cluster.ReleaseVersion) map[cluster.ProcessType]cluster.Process {
	rel, err := st.Release(app, v)
	if err != nil {
		return nil
	}
	return rel.Processes
}

// losesWeb reports whether release v has no web process, and the one before had.
func losesWeb(st *cluster.State, app cluster.AppName, v, before cluster.ReleaseVersion) bool {
	_, had := ProcessesOf(st, app, before)[cluster.ProcessWeb]
	now := ProcessesOf(st, app, v)
	_, has := now[cluster.ProcessWeb]
	return had && !has && now != nil
}

// idleTypes returns the process types of release v that have no replica although the user may expect one: the new
// types, or all types if the app has no replica at all.
func idleTypes(st *cluster.State, name cluster.AppName, v, before cluster.ReleaseVersion) []cluster.ProcessType {
	app, err := st.App(name)
	if err != nil {
		return nil // it was destroyed meanwhile
	}
	known := ProcessesOf(st, name, before)
	var fresh, old []cluster.ProcessType
	runs := false
	for t, p := range ProcessesOf(st, name, v) {
		switch _, was := known[t]; {
		case t == cluster.ProcessRelease:
		case t == cluster.ProcessWeb || app.Scaled(t) > 0 || p.Job != nil: // web is zero only if a user scaled it down
			runs = true
		case was:
			old = append(old, t)
		default:
			fresh = append(fresh, t)
		}
	}
	if !runs {
		fresh = append(fresh, old...)
	}
	slices.Sort(fresh)
	return fresh
}

// withoutJobs removes the jobs from processes while a server does not support them, and returns their names.
func withoutJobs(st *cluster.State, processes map[cluster.ProcessType]cluster.Process) (removed []cluster.ProcessType) {
	for t, p := range processes {
		if p.Job != nil && st.Settings().FeatureLevel < cluster.LevelDelivery {
			delete(processes, t)
			removed = append(removed, t)
		}
	}
	slices.Sort(removed)
	return removed
}
