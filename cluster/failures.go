package cluster

import "time"

// Failures are the builds and deployments of an app that have failed since its last successful deployment, and are
// not resolved.
type Failures struct {
	Builds      []*Build
	Deployments []*Deployment
	// Since is the end of that deployment, or zero.
	Since time.Time
}

// Any reports whether there is a failure.
func (f Failures) Any() bool { return len(f.Builds)+len(f.Deployments) > 0 }

// OpenFailures returns the failures of an app.
func (s *State) OpenFailures(app AppName) (f Failures) {
	for x := range s.Deployments(app) {
		if x.State == DeploymentSucceeded {
			f = Failures{Since: x.FinishedAt}
		} else if x.State == DeploymentFailed && !x.Resolved {
			f.Deployments = append(f.Deployments, x)
		}
	}
	for b := range s.Builds(app) {
		if b.State == BuildFailed && !b.Resolved && !b.FinishedAt.Before(f.Since) {
			f.Builds = append(f.Builds, b)
		}
	}
	return f
}

// HasOpenProblem reports whether x has failed its first request, and no later requests have succeeded. x may be nil.
func (x *Deployment) HasOpenProblem() bool { return x != nil && x.Problem != "" && !x.Resolved }
