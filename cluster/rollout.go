package cluster

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

const (
	// DefaultCanaryTime is the default length of a canary. It is long enough for faults that show only under load, such
	// as an exhausted connection pool.
	DefaultCanaryTime = 5 * time.Minute
	// MaxCanaryTime is the maximum length of a canary. The app's next deployment waits for it.
	MaxCanaryTime = 24 * time.Hour
	// CodeCanaryErrors and CodeCanarySlow are the failure codes of a deployment whose canary did worse than the current
	// release.
	CodeCanaryErrors = "canary.errors"
	CodeCanarySlow   = "canary.slow"
)

// Canary is the share of an app's requests that a new release receives until it has proved as good as the current
// release.
type Canary struct {
	// Release is the new release. It is 0 in a request for a canary.
	Release ReleaseVersion `json:"release,omitempty"`
	// Percent is the share of requests, 1 to 99. In a request for a canary, 0 means no canary.
	Percent int `json:"percent"`
	// Time is the canary's length. Zero means DefaultCanaryTime.
	Time time.Duration `json:"time_ns,omitempty"`
	// Since is the time at which the canary began to receive requests. It is zero while its replicas start.
	Since time.Time `json:"since,omitzero"`
}

// String describes the canary's status.
func (c *Canary) String() string {
	if c.Since.IsZero() {
		return fmt.Sprintf("%s is starting as a canary", c.Release)
	}
	return fmt.Sprintf("%s gets %d%% of requests", c.Release, c.Percent)
}

// Ends returns the time at which the canary has lasted long enough; zero while its replicas start.
func (c *Canary) Ends() time.Time {
	switch {
	case c.Since.IsZero():
		return time.Time{}
	case c.Time <= 0:
		return c.Since.Add(DefaultCanaryTime)
	}
	return c.Since.Add(c.Time)
}

// Replicas returns the number of canary replicas for a process with wanted replicas. There are enough that none gets
// more requests than it will after the rollout.
func (c *Canary) Replicas(wanted int) int { return (c.Percent*wanted + 99) / 100 }

// Validate checks a request for a canary.
func (c *Canary) Validate() error {
	if c.Release != 0 || !c.Since.IsZero() || c.Percent < 0 || c.Percent > 99 || c.Time < 0 || c.Time > MaxCanaryTime {
		return Invalid("canary", "the canary is not valid").Because("it must get 1%% to 99%% of requests, for at most one day")
	}
	return nil
}

// ParsePercent parses a canary's share, "10%" or "10". Zero means no canary.
func ParsePercent(text string) (int, error) {
	n, err := strconv.Atoi(strings.TrimSpace(strings.TrimSuffix(strings.TrimSpace(text), "%")))
	if err != nil || n < 0 || n > 99 {
		return 0, Invalid("canary", "canary percentage %s is not valid", Quote(text)).
			Because("it must be a whole number from 1%% to 99%%, or 0 for no canary").
			WithHint("for example: 10%")
	}
	return n, nil
}

// CanaryStep is a step of a deployment that begins as a canary.
type CanaryStep uint8

// The steps, in their order.
const (
	CanaryNone   CanaryStep = iota
	CanaryServes            // its replicas are ready and start to receive their share
	CanaryEnds              // it passed or was promoted, and the rollout continues
)

// RouteCanary lists the upstreams of a route that receive a fixed share of its requests.
type RouteCanary struct {
	Release ReleaseVersion `json:"release"`
	// Percent is 0 until all canary replicas are ready. Until then they receive requests only if no other replica
	// serves.
	Percent     int            `json:"percent,omitempty"`
	Allocations []AllocationID `json:"allocations"`
}

// Same reports whether c and o route requests alike. Either may be nil.
func (c *RouteCanary) Same(o *RouteCanary) bool {
	if c == nil || o == nil {
		return c == o
	}
	return c.Release == o.Release && c.Percent == o.Percent && slices.Equal(c.Allocations, o.Allocations)
}

// canaryOf returns the upstreams that belong to a's canary, or nil if none do.
func (s *State) canaryOf(a *App, upstreams []Upstream) *RouteCanary {
	if a == nil || a.Canary == nil {
		return nil
	}
	c := &RouteCanary{Release: a.Canary.Release}
	if !a.Canary.Since.IsZero() {
		c.Percent = a.Canary.Percent
	}
	for _, u := range upstreams {
		if x, err := s.Allocation(u.Allocation); err == nil && x.Release == c.Release {
			c.Allocations = append(c.Allocations, u.Allocation)
		}
	}
	if len(c.Allocations) == 0 {
		return nil
	}
	return c
}

// ResponseStats holds the response statistics of a release.
type ResponseStats struct {
	Requests uint64 `json:"requests"`
	// Failed counts 5xx responses and requests without a response.
	Failed uint64 `json:"failed"`
	// Latencies excludes the first responses, while a new release warms up.
	Latencies Latencies `json:"latencies"`
}

// Add adds o's counts to a.
func (a *ResponseStats) Add(o *ResponseStats) {
	a.Requests += o.Requests
	a.Failed += o.Failed
	a.Latencies.Add(&o.Latencies)
}

// Comparison holds the statistics of an app's canary and of its other replicas, from one router or from all. Both cover
// the same period: since the canary began or the router started.
type Comparison struct {
	App     AppName        `json:"app"`
	Release ReleaseVersion `json:"release"` // of the canary
	New     ResponseStats  `json:"new"`
	Old     ResponseStats  `json:"old"`
}

const (
	// TrialTime is the length of a release's trial, which begins when it goes live. If the release crashes during the
	// trial, the previous release serves again. Half a minute covers programs that fail soon after startup, such as
	// when their first connection times out.
	TrialTime = 30 * time.Second
	// CodeRelapsed is the failure code of a deployment whose release crashed during its trial.
	CodeRelapsed = "live.crashed"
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
			// Releases are rolled back from the newest to the oldest, so a later deployment may have ended earlier.
			if d.FinishedAt.After(since) || !s.Supports(LevelOrigins) {
				since = d.FinishedAt
			}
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

// DecidesTrial reports whether the replicas of type t decide the outcome of a trial. Only web replicas do, unless the
// release has no web process.
func (r *Release) DecidesTrial(t ProcessType) bool {
	_, web := r.Processes[ProcessWeb]
	return t == ProcessWeb || !web
}

// FailureText describes the outcome of an unsuccessful deployment's release, such as "failed to start".
func (x *Deployment) FailureText() string {
	switch {
	case x.State == DeploymentCancelled:
		return "was cancelled"
	case x.Failure != nil && x.Failure.Code == CodeRelapsed:
		return "crashed after going live"
	case x.Failure != nil && strings.HasPrefix(x.Failure.Code, "canary."):
		return "failed as a canary"
	case x.Failure != nil && strings.HasPrefix(x.Failure.Code, "release."):
		return "was not rolled out"
	}
	return "failed to start"
}
