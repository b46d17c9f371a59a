package ui

import (
	"fmt"
	"strings"
	"time"

	"paas/api"
	"paas/cluster"
)

// condition says how something is. Its text is the class that draws its shape.
type condition string

const (
	well   condition = "ok"
	off    condition = "off"  // nothing is meant to run
	moving condition = "move" // a change is under way
	odd    condition = "warn" // it serves, and needs a look
	broken condition = "bad"  // people notice it
)

// urgency orders conditions: the worst first.
func (c condition) urgency() int {
	return map[condition]int{broken: 0, odd: 1, moving: 2, well: 3, off: 4}[c]
}

// word is the condition for people who do not see shapes.
func (c condition) word() string {
	return map[condition]string{broken: "broken", odd: "look at it", moving: "deploying", well: "well", off: "off"}[c]
}

// lossShare is from which share of failed requests on an app counts as broken, lossRate how
// many a second it takes: one failure among three requests says nothing.
const lossShare, lossRate = 0.01, 0.05

// traffic is an app's traffic in the last minutes, as the routers measured it.
type traffic struct {
	Rate   float64 // requests a second
	Errors float64 // of them, answered with a server error
	P95    time.Duration
}

func (t traffic) errorShare() float64 {
	if t.Rate == 0 {
		return 0
	}
	return t.Errors / t.Rate
}

// verdict sums up the state of an app in a few words and in a sentence.
type verdict struct {
	Condition condition
	Note      string // beside its name: "loses requests"
	Sentence  string // "" if there is nothing to say
	Since     time.Time
}

// judge says how an app is. The first thing that is wrong counts, the worst first.
func judge(a *api.AppInfo, t traffic) verdict {
	switch {
	case a.Destroying:
		return verdict{moving, "is being destroyed", "Its replicas end, then nothing of it is left.", time.Time{}}
	case a.Maintenance != nil:
		return verdict{odd, "maintenance", "Visitors get a maintenance page.", a.Maintenance.Since}
	case a.WriteError != "":
		return verdict{broken, "writes fail", capital(strings.TrimSuffix(a.WriteError, ".")) + ".", time.Time{}}
	case a.Healthy == 0 && starts(a):
		return starting(a)
	case a.Current != 0 && a.Wanted > 0 && a.Healthy == 0 && !a.Asleep():
		return verdict{broken, "does not answer", fmt.Sprintf("None of its %s is healthy.", replicas(a.Wanted)), time.Time{}}
	case t.errorShare() >= lossShare && t.Errors >= lossRate:
		return verdict{broken, "loses requests", fmt.Sprintf("%s of its requests fail.", percent(t.errorShare())), time.Time{}}
	case a.Canary != nil:
		return verdict{moving, a.Canary.String(), a.Canary.String() + canaryTime(a), time.Time{}}
	case a.Deployment != nil:
		return verdict{moving, fmt.Sprintf("%s rolling out", a.Deployment.Release), fmt.Sprintf("%s is rolling out.", a.Deployment.Release), a.Deployment.CreatedAt}
	case newestFailed(a):
		return verdict{odd, fmt.Sprintf("%s %s", a.Last.Release, a.Last.Fate()), failure(a), a.Last.FinishedAt}
	case a.Current == 0:
		return verdict{off, "no release yet", "", time.Time{}}
	case starts(a):
		return starting(a)
	case a.Healthy < a.Wanted:
		return verdict{odd, fmt.Sprintf("%d of %d replicas", a.Healthy, a.Wanted), fmt.Sprintf("%d of its %s are healthy.", a.Healthy, replicas(a.Wanted)), time.Time{}}
	case a.Asleep():
		return verdict{off, "asleep, wakes on a request", "", time.Time{}}
	case stopped(a):
		return verdict{off, "stopped", "It has no replicas until it is started.", time.Time{}}
	case a.Wanted == 0:
		return verdict{off, "scaled to 0", "", time.Time{}}
	}
	return verdict{Condition: well}
}

// starts reports whether all replicas that a lacks are starting, as after a restart of
// their host.
func starts(a *api.AppInfo) bool {
	return a.Current != 0 && a.Deployment == nil && a.Healthy < a.Wanted && a.Healthy+a.Starting >= a.Wanted
}

func starting(a *api.AppInfo) verdict {
	return verdict{moving, "is starting", fmt.Sprintf("%d of its %s are healthy, the others are starting.", a.Healthy, replicas(a.Wanted)), time.Time{}}
}

// newestFailed reports whether the newest release did not start, or did not stay up.
func newestFailed(a *api.AppInfo) bool {
	return a.Last != nil && a.Last.State == cluster.DeploymentFailed && a.Last.Release > a.Current
}

// failure says why the newest release does not serve.
func failure(a *api.AppInfo) string {
	text := fmt.Sprintf("%s %s", a.Last.Release, a.Last.Fate())
	if f := a.Last.Failure; f != nil && f.Message != "" {
		text += ": " + api.PlainText(f.Message)
	}
	if a.Current != 0 {
		return text + fmt.Sprintf(". %s goes on serving.", a.Current)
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

// cells draw one shape for each replica; from twelve on their number says more.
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
	case broken, odd:
		missing = broken
	case moving:
		missing = moving
	}
	for i := range wanted {
		if i < healthy {
			out.Each = append(out.Each, "")
		} else {
			out.Each = append(out.Each, missing)
		}
	}
	if wanted == 0 {
		out.Each, out.Label = []condition{off}, "no replica"
	}
	return out
}
