package jobs

import (
	"time"

	"paas/cluster"
	"paas/cluster/metric"
)

// samples returns the metrics of all jobs that are scheduled.
func samples(st *cluster.State, now time.Time) (all []metric.SampleSet) {
	for app := range st.Apps() {
		for t, state := range app.Jobs { // map order does not matter
			job, err := st.Job(app, t)
			if err != nil || st.Temporary(app) || app.Destroying || app.Stops(t) {
				continue
			}
			set := metric.SampleSet{Labels: []string{"app", string(app.Name), "process", string(t)}}
			last := state.LastOutcome()
			set.Add(metric.JobFailed, metric.BoolValue(last != nil && last.Status.Failure()))
			set.Add(metric.JobLate, now.Sub(dueSince(job, state, st.ActiveRuns(app.Name, t), now)).Seconds())
			if last != nil {
				set.Add(metric.JobDuration, last.Duration.Seconds())
			}
			all = append(all, set)
		}
	}
	return all
}

// dueSince returns the first due time after which no run has started, or now if there is none.
func dueSince(job *cluster.Job, state cluster.JobState, active []*cluster.Allocation, now time.Time) time.Time {
	if state.LastDue.IsZero() || job.Cron == "" {
		return now
	}
	since := state.LastDue // if this server does not know the zone, the job never runs
	if schedule, err := job.Schedule(); err == nil {
		since = schedule.Next(state.LastDue)
	}
	if !state.SkippedSince.IsZero() {
		since = state.SkippedSince
	}
	for _, a := range active {
		if !a.Started() {
			since = cluster.Earlier(since, a.Run.Due)
		}
	}
	return cluster.Earlier(since, now)
}
