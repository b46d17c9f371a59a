package cluster

import (
	"strings"
	"time"
)

const (
	// TrialTime is the length of a release's trial, which begins when it goes live. If the release crashes during the
	// trial, the previous release serves again. Half a minute covers programs that fail soon after startup, such as
	// when their first connection times out.
	TrialTime = 30 * time.Second
	// CodeRelapsed is the failure code of a deployment whose release crashed during its trial.
	CodeRelapsed = "live.crashed"
	// LevelTrials is the feature level that introduced automatic rollbacks after a failed trial.
	LevelTrials = 3
)

// OnTrial returns the deployment of app's current release if that release is on trial at now and the previous release
// can serve again. Otherwise it returns nil. A newer deployment interrupts a trial, which restarts when that deployment
// ends.
func (s *State) OnTrial(app *App, now time.Time) *Deployment {
	var x *Deployment
	var since time.Time
	for d := range s.Deployments(app.Name) {
		switch {
		case d.Release == app.Current && d.State == DeploymentSucceeded:
			x, since = d, d.FinishedAt
		case x == nil || !d.CreatedAt.Before(since.Add(TrialTime)):
		case d.State.Ended():
			since = d.FinishedAt
		default:
			since = now
		}
	}
	if x == nil || !x.Returns || app.Destroying || !now.Before(since.Add(TrialTime)) {
		return nil
	}
	if back, err := s.Release(app.Name, x.From); err != nil || back.State != ReleaseSucceeded {
		return nil
	}
	return x
}

// Judged reports whether the replicas of type t decide the outcome of a trial. Only web replicas do, unless the release
// has no web process.
func (r *Release) Judged(t ProcessType) bool {
	_, web := r.Processes[ProcessWeb]
	return t == ProcessWeb || !web
}

// Fate describes the outcome of an unsuccessful deployment's release, such as "did not start".
func (x *Deployment) Fate() string {
	switch {
	case x.State == DeploymentCancelled:
		return "was cancelled"
	case x.Failure != nil && x.Failure.Code == CodeRelapsed:
		return "did not stay up"
	case x.Failure != nil && strings.HasPrefix(x.Failure.Code, "canary."):
		return "did worse as a canary"
	case x.Failure != nil && strings.HasPrefix(x.Failure.Code, "release."):
		return "was not rolled out"
	}
	return "did not start"
}
