package ui

import (
	"fmt"
	"strings"
	"time"

	"paas/api"
	"paas/cluster"
)

// condition is a health state. Its value is the CSS class that draws its icon.
type condition string

const (
	healthy  condition = "ok"
	off      condition = "off"  // nothing is meant to run
	changing condition = "move" // a change is in progress
	degraded condition = "warn" // it serves, but needs attention
	broken   condition = "bad"  // visitors are affected
)

// urgency orders conditions: the worst first.
func (c condition) urgency() int {
	return map[condition]int{broken: 0, degraded: 1, changing: 2, healthy: 3, off: 4}[c]
}

// word returns the condition's text for screen readers.
func (c condition) word() string {
	return map[condition]string{broken: "failing", degraded: "degraded", changing: "deploying", healthy: "healthy", off: "off"}[c]
}

// An app counts as broken when at least lossShare of its requests and lossRate requests per second fail. The second
// limit keeps one failure among three requests from counting.
const lossShare, lossRate = 0.01, 0.05

// traffic is an app's traffic in the last minutes, as the routers measured it.
type traffic struct {
	Rate   float64 // requests per second
	Errors float64 // server errors per second
	P95    time.Duration
}

func (t traffic) errorShare() float64 {
	if t.Rate == 0 {
		return 0
	}
	return t.Errors / t.Rate
}

// health summarizes the state of an app.
type health struct {
	Condition condition
	Note      string // shown next to its name: "requests failing"
	Sentence  string // may be empty
	Since     time.Time
}

// healthOf returns the health of an app. It reports only the most severe problem.
func healthOf(a *api.AppInfo, t traffic) health {
	switch {
	case a.Destroying:
		return health{changing, "being destroyed", "Its replicas are stopping, and then the app is deleted.", time.Time{}}
	case a.Maintenance != nil:
		return health{degraded, "maintenance", "Visitors see a maintenance page.", a.Maintenance.Since}
	case a.WriteError != "":
		return health{broken, "writes failing", capital(strings.TrimSuffix(a.WriteError, ".")) + ".", time.Time{}}
	case a.Healthy == 0 && isStarting(a):
		return starting(a)
	case a.Current != 0 && a.Wanted > 0 && a.Healthy == 0 && !a.Asleep():
		return health{broken, "not responding", fmt.Sprintf("None of its %s is healthy.", replicas(a.Wanted)), time.Time{}}
	case t.errorShare() >= lossShare && t.Errors >= lossRate:
		return health{broken, requestsFailing, fmt.Sprintf("%s of its requests are failing.", percent(t.errorShare())), time.Time{}}
	case a.Canary != nil:
		return health{changing, a.Canary.String(), a.Canary.String() + canaryTime(a), time.Time{}}
	case a.Deployment != nil:
		return health{changing, fmt.Sprintf("%s rolling out", a.Deployment.Release),
			fmt.Sprintf("%s is rolling out.", a.Deployment.Release), a.Deployment.CreatedAt}
	case newestFailed(a):
		return health{degraded, fmt.Sprintf("%s %s", a.Last.Release, a.Last.FailureText()), failure(a), a.Last.FinishedAt}
	case a.Current == 0:
		return health{off, "no release yet", "", time.Time{}}
	case isStarting(a):
		return starting(a)
	case a.Healthy < a.Wanted:
		return health{degraded, fmt.Sprintf("%d of %d replicas", a.Healthy, a.Wanted),
			fmt.Sprintf("%d of its %s are healthy.", a.Healthy, replicas(a.Wanted)), time.Time{}}
	case a.Asleep():
		return health{off, "scaled to zero, wakes on request", "", time.Time{}}
	case stopped(a):
		return health{off, "stopped", "It has no replicas until it is started.", time.Time{}}
	case a.Wanted == 0 && a.OnlyJobs():
		return health{off, "job", "", time.Time{}}
	case a.Wanted == 0:
		return health{off, "scaled to 0", "", time.Time{}}
	}
	return health{Condition: healthy}
}

// isStarting reports whether all replicas that a lacks are starting, as after a restart of their host.
func isStarting(a *api.AppInfo) bool {
	return a.Current != 0 && a.Deployment == nil && a.Healthy < a.Wanted && a.Healthy+a.Starting >= a.Wanted
}

func starting(a *api.AppInfo) health {
	return health{changing, "starting",
		fmt.Sprintf("%d of its %s are healthy; the others are starting.", a.Healthy, replicas(a.Wanted)), time.Time{}}
}

// newestFailed reports whether the newest release did not start, or did not stay up.
func newestFailed(a *api.AppInfo) bool {
	return a.Last != nil && a.Last.State == cluster.DeploymentFailed && a.Last.Release > a.Current
}

// failure explains why the newest release does not serve.
func failure(a *api.AppInfo) string {
	text := fmt.Sprintf("%s %s", a.Last.Release, a.Last.FailureText())
	if f := a.Last.Failure; f != nil && f.Message != "" {
		text += ": " + api.PlainText(f.Message)
	}
	if a.Current != 0 {
		return text + fmt.Sprintf(". %s keeps running.", a.Current)
	}
	return text + "."
}

func replicas(n int) string {
	if n == 1 {
		return "1 replica"
	}
	return fmt.Sprintf("%d replicas", n)
}

// itsReplicas begins a sentence about all replicas of an app.
func itsReplicas(n int, one, many string) string {
	if n == 1 {
		return "Its replica " + one
	}
	return fmt.Sprintf("Its %d replicas %s", n, many)
}

// cells draws one icon for each replica, or only their number from twelve on.
type cells struct {
	Text  string
	Each  []condition // "" is healthy
	Label string
}

func cellsOf(healthy, wanted int, c condition) cells {
	out := cells{Label: fmt.Sprintf("%d of %s healthy", healthy, replicas(wanted))}
	if wanted >= 12 {
		out.Text = fmt.Sprintf("%d of %d", healthy, wanted)
		return out
	}
	missing := off
	switch c {
	case broken, degraded:
		missing = broken
	case changing:
		missing = changing
	}
	for i := range wanted {
		if i < healthy {
			out.Each = append(out.Each, "")
		} else {
			out.Each = append(out.Each, missing)
		}
	}
	if wanted == 0 {
		out.Each, out.Label = []condition{off}, "no replicas"
	}
	return out
}

// requestsFailing is the note of an app with a high error rate.
const requestsFailing = "requests failing"
