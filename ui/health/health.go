package health

import (
	"fmt"
	"strings"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/ui/humanize"
)

// Condition is a health state. Its value is the CSS class that draws its icon.
type Condition string

const (
	Healthy  Condition = "ok"
	Off      Condition = "off"  // nothing is meant to run
	Changing Condition = "move" // a change is in progress
	Degraded Condition = "warn" // it serves, but needs attention
	Broken   Condition = "bad"  // visitors are affected
)

// Urgency orders conditions: the worst first.
func (c Condition) Urgency() int {
	return map[Condition]int{Broken: 0, Degraded: 1, Changing: 2, Healthy: 3, Off: 4}[c]
}

// Word returns the condition's text for screen readers.
func (c Condition) Word() string {
	return map[Condition]string{Broken: "failing", Degraded: "degraded", Changing: "deploying", Healthy: "healthy", Off: "off"}[c]
}

// An app counts as broken when at least lossShare of its requests and lossRate requests per second fail. The second
// limit keeps one failure among three requests from counting.
const LossShare, lossRate = 0.01, 0.05

// Traffic is an app's traffic in the last minutes, as the routers measured it.
type Traffic struct {
	Rate   float64 // requests per second
	Errors float64 // server errors per second
	P95    time.Duration
}

// ErrorShare returns the share of failed requests, from 0 to 1.
func (t Traffic) ErrorShare() float64 {
	if t.Rate == 0 {
		return 0
	}
	return t.Errors / t.Rate
}

// Summary summarizes the state of an app.
type Summary struct {
	Condition Condition
	Note      string // shown next to its name: "requests failing"
	Sentence  string // may be empty
	Since     time.Time
}

// Of returns the health of an app. It reports only the most severe problem.
func Of(a *api.AppInfo, t Traffic) Summary {
	switch {
	case a.Destroying:
		return Summary{Changing, "being destroyed", "Its replicas are stopping, and then the app is deleted.", time.Time{}}
	case a.Maintenance != nil:
		return Summary{Degraded, "maintenance", "Visitors see a maintenance page.", a.Maintenance.Since}
	case a.WriteError != "":
		return Summary{Broken, "writes failing", humanize.Capital(strings.TrimSuffix(a.WriteError, ".")) + ".", time.Time{}}
	case a.Healthy == 0 && isStarting(a):
		return starting(a)
	case a.Current != 0 && a.Wanted > 0 && a.Healthy == 0 && !a.Asleep():
		return Summary{Broken, "not responding", fmt.Sprintf("None of its %s is healthy.", humanize.Replicas(a.Wanted)), time.Time{}}
	case t.ErrorShare() >= LossShare && t.Errors >= lossRate:
		return Summary{Broken, RequestsFailing, fmt.Sprintf("%s of its requests are failing.", humanize.Percent(t.ErrorShare())), time.Time{}}
	case a.Canary != nil:
		return Summary{Changing, a.Canary.String(), a.Canary.String() + CanaryTime(a), time.Time{}}
	case a.Deployment != nil:
		return Summary{Changing, fmt.Sprintf("%s rolling out", a.Deployment.Release),
			fmt.Sprintf("%s is rolling out.", a.Deployment.Release), a.Deployment.CreatedAt}
	case Building(a):
		return Summary{Changing, "building", "A new release is being built.", a.Build.CreatedAt}
	case a.Build != nil:
		return Summary{Degraded, "build failed", BuildFailure(a), a.Build.FinishedAt}
	case NewestFailed(a):
		return Summary{Degraded, fmt.Sprintf("%s %s", a.Last.Release, a.Last.FailureText()), Failure(a), a.Last.FinishedAt}
	case a.Current == 0:
		return Summary{Off, "no release yet", "", time.Time{}}
	case isStarting(a):
		return starting(a)
	case a.Healthy < a.Wanted:
		return Summary{Degraded, fmt.Sprintf("%d of %d replicas", a.Healthy, a.Wanted),
			fmt.Sprintf("%d of its %s are healthy.", a.Healthy, humanize.Replicas(a.Wanted)), time.Time{}}
	case a.Asleep():
		return Summary{Off, "scaled to zero, wakes on request", "", time.Time{}}
	case Stopped(a):
		return Summary{Off, "stopped", "It has no replicas until it is started.", time.Time{}}
	case a.Wanted == 0 && a.OnlyJobs():
		return Summary{Off, "job", "", time.Time{}}
	case a.Wanted == 0:
		return Summary{Off, "scaled to 0", "", time.Time{}}
	}
	return Summary{Condition: Healthy}
}

// isStarting reports whether all replicas that a lacks are starting, as after a restart of their host.
func isStarting(a *api.AppInfo) bool {
	return a.Current != 0 && a.Deployment == nil && a.Healthy < a.Wanted && a.Healthy+a.Starting >= a.Wanted
}

func starting(a *api.AppInfo) Summary {
	return Summary{Changing, "starting",
		fmt.Sprintf("%d of its %s are healthy; the others are starting.", a.Healthy, humanize.Replicas(a.Wanted)), time.Time{}}
}

// Building reports whether a build of a is running.
func Building(a *api.AppInfo) bool { return a.Build != nil && a.Build.State == cluster.BuildRunning }

// BuildFailure explains why a.Build has failed.
func BuildFailure(a *api.AppInfo) string {
	text := strings.TrimSuffix(strings.TrimSuffix("Build failed: "+api.PlainText(a.Build.Failure), "."), ": ") + "."
	if a.Current != 0 {
		text += fmt.Sprintf(" %s keeps running.", a.Current)
	}
	return text
}

// NewestFailed reports whether the newest release did not start, or did not stay up.
func NewestFailed(a *api.AppInfo) bool {
	return a.Last != nil && a.Last.State == cluster.DeploymentFailed && a.Last.Release > a.Current
}

// Failure explains why the newest release does not serve.
func Failure(a *api.AppInfo) string {
	text := fmt.Sprintf("%s %s", a.Last.Release, a.Last.FailureText())
	if f := a.Last.Failure; f != nil && f.Message != "" {
		text += ": " + api.PlainText(f.Message)
	}
	if a.Current != 0 {
		return text + fmt.Sprintf(". %s keeps running.", a.Current)
	}
	return text + "."
}

// Cells draws one icon for each replica, or only their number from twelve on.
type Cells struct {
	Text  string
	Each  []Condition // "" is healthy
	Label string
}

// CellsOf returns the icons of an app whose condition is c.
func CellsOf(healthy, wanted int, c Condition) Cells {
	out := Cells{Label: fmt.Sprintf("%d of %s healthy", healthy, humanize.Replicas(wanted))}
	if wanted >= 12 {
		out.Text = fmt.Sprintf("%d of %d", healthy, wanted)
		return out
	}
	missing := Off
	switch c {
	case Broken, Degraded:
		missing = Broken
	case Changing:
		missing = Changing
	}
	for i := range wanted {
		if i < healthy {
			out.Each = append(out.Each, "")
		} else {
			out.Each = append(out.Each, missing)
		}
	}
	if wanted == 0 {
		out.Each, out.Label = []Condition{Off}, "no replicas"
	}
	return out
}

// RequestsFailing is the note of an app with a high error rate.
const RequestsFailing = "requests failing"

// ReplicaState returns a replica's state for display.
func ReplicaState(a *api.AllocationInfo) string {
	return api.InstanceNews{State: a.Observed.State, Desired: a.Desired}.Word()
}

// OfReplica returns the condition of a replica.
func OfReplica(a *api.AllocationInfo) Condition {
	switch {
	case a.Desired != cluster.DesiredRun:
		return Off
	case a.Observed.State == cluster.AllocationHealthy:
		return Healthy
	case a.Observed.State < cluster.AllocationHealthy && a.Observed.ExitCode == 0: // otherwise it exited and is restarting
		return Changing
	}
	return Broken
}

// CanaryTime describes when a's canary ends and the step that follows.
func CanaryTime(a *api.AppInfo) string {
	if a.Canary.Since.IsZero() {
		return fmt.Sprintf(". %s is the current release.", a.Current)
	}
	return fmt.Sprintf(" until %s UTC. It is then promoted if it performs as well as %s.",
		a.Canary.Ends().UTC().Format("15:04"), a.Current)
}

// Stopped reports whether an app has no replicas because it was stopped.
func Stopped(a *api.AppInfo) bool { return a.Current != 0 && a.Wanted == 0 && len(a.Stopped) > 0 }
