package releaseplan

import (
	"maps"
	"slices"

	"paas/cluster"
	"paas/services"
)

// ProcessesOf returns the processes of a release, or nil if it does not exist.
func ProcessesOf(st *cluster.State, app cluster.AppName, v cluster.ReleaseVersion) map[cluster.ProcessType]cluster.Process {
	rel, err := st.Release(app, v)
	if err != nil {
		return nil
	}
	return rel.Processes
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

// CacheTooEarly begins the warning that older servers cannot store TrafficRules.Cached.
const CacheTooEarly = "the cache keeps its default setting until all servers are upgraded: "

// dropUnsupported removes the settings that older servers cannot store.
func (p *Plan) dropUnsupported(st *cluster.State, processes map[cluster.ProcessType]cluster.Process) {
	level := st.Settings().FeatureLevel
	if web := processes[cluster.ProcessWeb]; web.Traffic != nil && web.Traffic.Cached && level < cluster.LevelRecovery {
		p.warn(CacheTooEarly + "deploy again afterwards")
		web.Traffic = new(*web.Traffic)
		web.Traffic.Cached = false
		processes[cluster.ProcessWeb] = web
	}
	for _, t := range slices.Sorted(maps.Keys(processes)) {
		if processes[t].Job != nil && level < cluster.LevelDelivery {
			delete(processes, t)
			p.warn("job %s is not scheduled, because not all servers support jobs; deploy again after the upgrade", t)
		}
	}
}

// replicaAdvice warns if release v of app has too few replicas to run, or too many for a database.
func replicaAdvice(st *cluster.State, app *cluster.App, v cluster.ReleaseVersion) (all cluster.Fixes) {
	if app.Service != nil || app.IsReview() { // their process types are idle on purpose
		return nil
	}
	for _, t := range idleTypes(st, app.Name, v, app.Current) {
		all = append(all, cluster.NewFix("start one", "paas scale %s=1 -a %s", t, app.Name).After("%s has no replicas yet", t))
	}
	return append(all, services.ConnectionWarnings(st, app.Name)...)
}
