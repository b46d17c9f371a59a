package observe

import (
	"slices"
	"time"

	"paas/cluster"
	"paas/cluster/metric"
)

// stateSamples derives the metrics of nodes, servers and certificates from the cluster state, and appends them to all.
func stateSamples(all []metric.SampleSet, st *cluster.State, leader cluster.NodeID) []metric.SampleSet {
	var whole metric.SampleSet
	servers, up := 0, 0
	for n := range st.Nodes() {
		r := metric.SampleSet{Labels: []string{"node", n.Name, "zone", string(n.Zone)}}
		r.Add(metric.NodeUp, metric.BoolValue(n.State == cluster.NodeUp))
		if n.Server {
			r.Add(metric.RaftLeader, metric.BoolValue(n.ID == leader))
			servers++
			up += int(metric.BoolValue(n.State == cluster.NodeUp))
		}
		all = append(all, r)
	}
	whole.Add(metric.Servers, float64(servers))
	whole.Add(metric.ServersUp, float64(up))
	whole.Add(metric.RaftIndex, float64(st.Index()))
	whole.Add(metric.BackupTime, float64(backupTime(st.Settings()).Unix()))
	all = append(all, whole)
	for c := range st.Certificates() {
		for _, name := range c.Names {
			all = append(all, metric.CertificateSamples(name, c.NotBefore, c.NotAfter))
		}
	}
	return all
}

// backupTime returns the time of the newest backup, or the cluster's creation time if there is no backup.
func backupTime(s *cluster.Settings) time.Time {
	if s.BackedUpAt.IsZero() {
		return s.CreatedAt
	}
	return s.BackedUpAt
}

// addTimes adds the durations of an app's newest build and deployment, and the time of that deployment's automatic
// rollback, if any.
func addTimes(r *metric.SampleSet, st *cluster.State, app cluster.AppName) {
	var build, deployment time.Duration
	var built, deployed, relapsed, worse time.Time
	for b := range st.Builds(app) {
		if b.FinishedAt.After(built) {
			built, build = b.FinishedAt, b.Duration(b.FinishedAt)
		}
	}
	for d := range st.Deployments(app) {
		if d.FinishedAt.After(deployed) {
			deployed, deployment = d.FinishedAt, d.FinishedAt.Sub(d.CreatedAt)
			relapsed, worse = time.Time{}, time.Time{}
			switch {
			case d.Failure == nil:
			case d.Failure.Code == cluster.CodeRelapsed:
				relapsed = d.FinishedAt
			case d.Failure.Code == cluster.CodeCanaryErrors || d.Failure.Code == cluster.CodeCanarySlow:
				worse = d.FinishedAt
			}
		}
	}
	if !built.IsZero() {
		r.Add(metric.BuildTime, build.Seconds())
	}
	if !deployed.IsZero() {
		r.Add(metric.DeploymentTime, deployment.Seconds())
	}
	if !relapsed.IsZero() {
		r.Add(metric.AppRelapse, float64(relapsed.Unix()))
	}
	if !worse.IsZero() {
		r.Add(metric.AppWorse, float64(worse.Unix()))
	}
}

// appSamples returns an app's metrics, including its replica counts by process type, and false if it has none.
func appSamples(st *cluster.State, app *cluster.App) ([]metric.SampleSet, bool) {
	release, err := st.Release(app.Name, app.Current)
	if err != nil {
		return nil, false // nothing was deployed yet
	}
	counts := map[cluster.ProcessType]map[cluster.AllocationState]int{}
	ends := map[string]*cluster.Allocation{}
	all := []metric.SampleSet{{Labels: []string{"app", string(app.Name)}}}
	all[0].Add(metric.AppRelease, float64(app.Current))
	addTimes(&all[0], st, app.Name)
	for a := range st.ReplicasOf(app.Name) {
		if counts[a.Type] == nil {
			counts[a.Type] = map[cluster.AllocationState]int{}
		}
		if a.Desired == cluster.DesiredRun {
			if !st.NodeLost(a.Node) {
				counts[a.Type][a.Observed.State]++
			}
			ends[a.Instance()+"/"+a.Release.String()] = a // a replacement has the same name
		}
	}
	names := []string{metric.InstanceRestarts, metric.InstanceOutOfMemory}
	for _, a := range ends { // map order does not matter
		r := metric.SampleSet{Labels: []string{"app", string(app.Name), "process", string(a.Type),
			"instance", a.Instance(), "release", a.Release.String()}}
		r.Names, r.Values = names, []float64{float64(a.Observed.Restarts), metric.BoolValue(a.Observed.OOM)}
		if a.Hang != nil {
			r.Names = slices.Clip(r.Names)
			r.Add(metric.InstanceHung, metric.BoolValue(a.Hung()))
			r.Add(metric.InstanceHangRestart, float64(max(0, a.Hang.RestartedAt.Unix())))
		}
		all = append(all, r)
	}
	for t, p := range release.Processes {
		if t == cluster.ProcessRelease || p.Job != nil {
			continue
		}
		r := metric.SampleSet{Labels: []string{"app", string(app.Name), "process", string(t)}}
		r.Add(metric.AppInstancesWanted, float64(app.Quantity(t)-st.CompletedReplicas(app, t)))
		for state := cluster.AllocationPending; state <= cluster.AllocationBackoff; state++ {
			r.Add(metric.AppInstances+`{state="`+state.String()+`"}`, float64(counts[t][state]))
		}
		all = append(all, r)
	}
	return all, true
}
