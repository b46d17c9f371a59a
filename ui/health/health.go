package health

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/cluster/format"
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

// ConditionOf returns the condition that stands for a class of apps.
func ConditionOf(h api.AppHealth) Condition {
	switch h {
	case api.AppFailing:
		return Broken
	case api.AppDegraded:
		return Degraded
	case api.AppChanging:
		return Changing
	case api.AppHealthy:
		return Healthy
	}
	return Off
}

// Urgency orders conditions: the worst first.
func (c Condition) Urgency() int {
	return slices.Index([]Condition{Broken, Degraded, Changing, Healthy, Off}, c)
}

// Word returns the condition's text for screen readers.
func (c Condition) Word() string {
	return map[Condition]string{Broken: "failing", Degraded: "needs attention", Changing: "deploying",
		Healthy: "healthy", Off: "off"}[c]
}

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
	Excerpt   *cluster.Excerpt // the cause of a failed build, release or first request, or nil
}

// Of describes an app. Condition and Note cover all of its problems, and the other fields only its status.
func Of(a *api.AppInfo) Summary {
	status, replicas := a.Status(), humanize.Replicas(a.Wanted)
	s := Summary{Condition: ConditionOf(a.Health()), Note: a.HealthText()}
	switch status {
	case api.AppIsHealthy:
		if s.Condition == Healthy {
			s.Note = ""
		}
	case api.AppIsDestroying:
		s.Sentence = "Its replicas are stopping, and then the app is deleted."
	case api.AppIsInMaintenance:
		s.Sentence, s.Since = "Visitors see a maintenance page.", a.Maintenance.Since
	case api.AppIsFailingWrites:
		s.Sentence = humanize.Capital(strings.TrimSuffix(a.WriteError, ".")) + "."
	case api.AppIsNotResponding:
		s.Sentence = fmt.Sprintf("None of its %s is healthy.", replicas)
		if a.Wanted == 1 {
			s.Sentence = "Its replica is not healthy."
		}
		if a.Hung > 0 {
			s.Sentence = "It accepts requests, but does not respond to them."
		}
	case api.AppIsFailingRequests:
		s.Sentence = humanize.Percent(a.ErrorShare) + " of its requests are failing."
	case api.AppIsInCanary:
		s.Sentence = a.Canary.String() + CanaryTime(a)
	case api.AppIsRollingOut:
		s.Sentence, s.Since = fmt.Sprintf("%s is rolling out.", a.Deployment.Release), a.Deployment.CreatedAt
	case api.AppIsBuilding:
		s.Sentence, s.Since = "A new release is being built.", a.Build.CreatedAt
		if a.Build.Queued {
			s.Sentence = "Its build is waiting in the queue."
		}
	case api.AppHasFailedBuild:
		s.Sentence, s.Since, s.Excerpt = BuildFailure(a), a.Build.FinishedAt, a.Build.Excerpt
	case api.AppHasFailedRelease:
		s.Sentence, s.Since, s.Excerpt = Failure(a), a.Last.FinishedAt, CauseOfDeployment(a.Last).Excerpt
	case api.AppFailedFirstRequest:
		s.Sentence, s.Since, s.Excerpt = a.Last.Release.ResultText(a.Last.Problem)+".", a.Last.FinishedAt, a.Last.Excerpt()
	case api.AppIsStarting:
		s.Sentence = fmt.Sprintf("%d of its %s are healthy; the others are starting.", a.Healthy, replicas)
	case api.AppLacksReplicas:
		s.Sentence = fmt.Sprintf("%d of its %s are healthy.", a.Healthy, replicas)
	case api.AppHasCompleted:
		s.Sentence = "It has exited with code 0, and runs again with its next release or restart."
	case api.AppIsStopped:
		s.Sentence = stopSentence(a.StopCauses)
	}
	return s
}

func stopSentence(causes api.StopCauses) string {
	switch {
	case len(causes) == 0:
		return "It has no replicas until it is started."
	case causes.Operation() != "":
		return fmt.Sprintf("It was stopped%s, which is in progress.", causes)
	}
	return fmt.Sprintf("It was stopped%s, and has no replicas until it is started.", causes)
}

// Building reports whether a build of a is running.
func Building(a *api.AppInfo) bool { return a.Build != nil && a.Build.State == cluster.BuildRunning }

// BuildFailure explains why a.Build has failed.
func BuildFailure(a *api.AppInfo) string {
	reason := strings.TrimPrefix(format.PlainText(a.Build.Failure), "the build failed: ")
	text := strings.TrimSuffix(strings.TrimSuffix(humanize.Capital(a.Build.FailureText())+": "+reason, "."), ": ") + "."
	if a.Current != 0 {
		text += fmt.Sprintf(" %s keeps running.", a.Current)
	}
	return text
}

// Failure explains why the newest release does not serve.
func Failure(a *api.AppInfo) string {
	text := fmt.Sprintf("%s %s", a.Last.Release, a.Last.FailureText())
	if f := a.Last.Failure; f != nil && f.Message != "" {
		text += ": " + format.PlainText(f.Message)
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

// ReplicaState returns a replica's state for display.
func ReplicaState(a *api.AllocationInfo) string {
	if a.StateUnknown() {
		return "unknown"
	}
	if a.Hung() {
		return "not responding"
	}
	return api.InstanceNews{State: a.Observed.State, Desired: a.Desired, Completed: a.Completed()}.Word()
}

// OfReplica returns the condition of a replica.
func OfReplica(a *api.AllocationInfo) Condition {
	switch {
	case a.Desired != cluster.DesiredRun, a.Completed():
		return Off
	case a.NodeDown:
		return Broken
	case a.Healthy() && !a.Hung():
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
	return fmt.Sprintf(" for another %s. It is then promoted if it performs as well as %s.",
		format.Span(time.Until(a.Canary.Ends())), a.Current)
}

// Stopped reports whether an app has no replicas because it was stopped.
func Stopped(a *api.AppInfo) bool { return a.Current != 0 && a.Wanted == 0 && len(a.Stopped) > 0 }
