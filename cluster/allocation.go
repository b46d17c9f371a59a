package cluster

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// Allocation is one replica in one place: app, process type, slot, attempt. A
// slot is what people see ("web.3"); each replacement of what runs in a slot is
// the next attempt, so two attempts of a slot may overlap during a rollout.
type Allocation struct {
	ID         AllocationID   `json:"id"`
	App        AppName        `json:"app"`
	Type       ProcessType    `json:"type"`
	Slot       int            `json:"slot"`    // from 1
	Attempt    int            `json:"attempt"` // from 1, rises per slot
	Release    ReleaseVersion `json:"release"`
	Generation uint64         `json:"generation,omitempty"`
	Node       NodeID         `json:"node"`
	CreatedAt  time.Time      `json:"created_at"`
	// Mounts are the volumes of its process type when it was placed.
	Mounts []Mount `json:"mounts,omitempty"`
	// Moves is the attempt of the same slot whose place this one takes, for the sake
	// of the spread alone; "" for all others.
	Moves AllocationID `json:"moves,omitempty"`
	// Run is nil for a replica.
	Run *Run `json:"run,omitempty"`

	// StartedAs is the name that the app had when the replica was placed, if it was renamed since: the
	// replica's environment says it as long as it runs.
	StartedAs AppName `json:"-" cbor:"started_as,omitempty"`

	// Desired is written by the scheduler and only moves forward.
	Desired DesiredState `json:"desired"`
	// DesiredIndex is the Raft index at which Desired last changed: every router
	// whose table is at least this new knows.
	DesiredIndex uint64 `json:"desired_index"`
	// DesiredAt is the proposer's time of that change: drain deadlines count from it.
	DesiredAt time.Time `json:"desired_at"`

	// Observed is written by the allocation's agent only.
	Observed Observation `json:"observed"`
	// ObservedIndex is the Raft index at which Observed last changed.
	ObservedIndex uint64 `json:"observed_index"`
	// HealthyAt is the proposer's time at which Observed became healthy; zero unless
	// it is. Rollouts count from it: Observed.HealthySince is the clock of one host.
	HealthyAt time.Time `json:"healthy_at,omitzero"`
}

// Observe takes over what a's agent saw, recorded at a Raft index and by the
// proposer's clock. A replica that was healthy and is since the same moment keeps
// its HealthyAt.
func (a *Allocation) Observe(o Observation, index uint64, at time.Time) {
	was := a.Observed
	a.Observed, a.ObservedIndex = o, index
	switch {
	case o.State != AllocationHealthy:
		a.HealthyAt = time.Time{}
	case was.State != AllocationHealthy || !was.HealthySince.Equal(o.HealthySince):
		a.HealthyAt = at
	}
}

// Instance is the allocation's name for people: "web.3".
func (a *Allocation) Instance() string { return fmt.Sprintf("%s.%d", a.Type, a.Slot) }

// Routed reports whether routers may send requests to a.
func (a *Allocation) Routed() bool {
	return a.Type == ProcessWeb && a.Desired == DesiredRun && a.Observed.State == AllocationHealthy && a.Observed.Address != ""
}

// Doubtful reports whether a did serve and runs, but does not pass its check.
// Routers may send it requests when too few replicas are better. One that never
// passed a check has no address.
func (a *Allocation) Doubtful() bool {
	return a.Type == ProcessWeb && a.Desired == DesiredRun && a.Observed.State == AllocationUnhealthy && a.Observed.Address != ""
}

// LeastServing is how many of wanted replicas failing checks leave in service:
// half of them, rounded up. Checks fail together when what they all depend on does,
// or when the check is wrong; an app without any replica serves nobody.
func LeastServing(wanted int) int { return wanted - wanted/2 }

// Live reports whether a still takes its node's resources.
func (a *Allocation) Live() bool { return !a.Observed.State.Terminal() }

// Observation is what an agent last saw of an allocation. Agents send one only
// when it differs from the last.
//
// During a rollout the scheduler reads a replica's end from it: OOM is
// "rollout.oom"; AllocationFailed without a container that ever started
// "rollout.image"; AllocationBackoff, or Restarts above 0, "rollout.crashed";
// AllocationUnhealthy (a failed check streak, or the boot limit), or
// AllocationFailed after a start, "rollout.unhealthy".
type Observation struct {
	State        AllocationState `json:"state"`
	ContainerID  string          `json:"container_id,omitempty"`
	Address      string          `json:"address,omitempty"` // host:port on the node, "" if it listens on nothing
	StartedAt    time.Time       `json:"started_at,omitzero"`
	HealthySince time.Time       `json:"healthy_since,omitzero"` // zero unless healthy; by the host's clock, for people
	Restarts     int             `json:"restarts,omitempty"`     // ends of its own since the platform last started it; each is counted when it happens
	ExitCode     int             `json:"exit_code,omitempty"`    // of the last exit
	OOM          bool            `json:"oom,omitempty"`          // the last exit was the kernel's doing
	// Ailing says that it is unhealthy for so long that it should be replaced. It runs
	// on meanwhile: who sees one replica only cannot know what else still serves.
	Ailing bool `json:"ailing,omitempty"`
	// Reason is one line for people about State: "exited with code 1 after 0.8s",
	// "GET /healthz answered 503". A healthy one says why it last crashed, for an hour.
	Reason string `json:"reason,omitempty"`
	// Result and Duration are set for a run that has ended.
	Result   RunStatus     `json:"result,omitempty"`
	Duration time.Duration `json:"duration_ns,omitempty"`
}

// Bad reports whether what o saw cannot serve and is not on its way to: a check
// that fails, an exit.
func (o *Observation) Bad() bool {
	return o.State >= AllocationUnhealthy || o.Restarts > 0 && o.State != AllocationHealthy
}

// Placement asks for a new allocation. The store gives it its ID.
type Placement struct {
	App        AppName        `json:"app"`
	Type       ProcessType    `json:"type"`
	Slot       int            `json:"slot"`
	Attempt    int            `json:"attempt"`
	Release    ReleaseVersion `json:"release"`
	Generation uint64         `json:"generation"`
	Node       NodeID         `json:"node"`
	// Moves is the allocation that the new one is to take the place of, for the sake of
	// the spread: it is dropped if that one does not run any more.
	Moves AllocationID `json:"moves,omitempty"`
}

// DeploymentUpdate moves a deployment forward. A zero State records progress only.
type DeploymentUpdate struct {
	ID      DeploymentID    `json:"id"`
	State   DeploymentState `json:"state"`
	Failure *Failure        `json:"failure,omitempty"`
	// Canary moves the deployment's canary on, and nothing else; Verdict says why it ends.
	Canary  CanaryStep `json:"canary,omitempty"`
	Verdict string     `json:"verdict,omitempty"`
}

// Unplaced is a replica that fits nowhere, and why, filter by filter.
type Unplaced struct {
	App     AppName     `json:"app"`
	Type    ProcessType `json:"type"`
	Slot    int         `json:"slot"`
	Reasons []string    `json:"reasons"` // "node-1 (zone a): 128 MiB free, needs 256 MiB"
}

// Plan is what the scheduler wants changed. It is data: the store commits it as
// one command, checks that it still fits, and rejects what does not.
type Plan struct {
	// Index is the state's index that the plan was computed from.
	Index       uint64             `json:"index"`
	Place       []Placement        `json:"place,omitempty"`
	Drain       []AllocationID     `json:"drain,omitempty"`  // run → drain
	Stop        []AllocationID     `json:"stop,omitempty"`   // run or drain → stop
	Forget      []AllocationID     `json:"forget,omitempty"` // terminal and desired stop: drop from the state
	Deployments []DeploymentUpdate `json:"deployments,omitempty"`
	// Relapses are deployments that succeeded and whose release does not stay up, see
	// State.OnTrial. Each has the State DeploymentFailed.
	Relapses []DeploymentUpdate `json:"relapses,omitempty"`
	// RemoveApps lists apps being destroyed that have nothing left.
	RemoveApps []AppName `json:"remove_apps,omitempty"`
	// Finish lists the runs whose result is to be recorded, and Fires the due times of jobs.
	Finish []AllocationID `json:"finish,omitempty"`
	Fires  []Fire         `json:"fires,omitempty"`

	// Unplaced and Next are for the caller and never committed.
	Unplaced []Unplaced `json:"-" cbor:"-"`
	// Next is when the plan must be computed again even if nothing changes; zero
	// means never.
	Next time.Time `json:"-" cbor:"-"`
}

// Empty reports whether committing p would change nothing.
func (p *Plan) Empty() bool {
	return len(p.Place) == 0 && len(p.Drain) == 0 && len(p.Stop) == 0 && len(p.Forget) == 0 &&
		len(p.Deployments) == 0 && len(p.Relapses) == 0 && len(p.RemoveApps) == 0 && len(p.Finish)+len(p.Fires) == 0
}

// Waits explains why an app's replicas of release v are not serving yet. It returns one line per reason, prefixed with
// the affected replicas. all lists the app's replicas, and unplaced the replicas that fit on no node. lost
// reports whether a node is down.
func Waits(all []*Allocation, v ReleaseVersion, unplaced []Unplaced, lost func(NodeID) bool) []string {
	var reasons []string
	names := map[string][]string{}
	add := func(instance, reason string) {
		if reason == "" || slices.Contains(names[reason], instance) {
			return
		}
		if names[reason] == nil {
			reasons = append(reasons, reason)
		}
		names[reason] = append(names[reason], instance)
	}
	for _, a := range all {
		wanted := a.Run == nil && a.Release == v && a.Desired == DesiredRun
		holdsVolume := a.Desired != DesiredRun && a.Live() && len(a.Mounts) > 0
		switch {
		case wanted && lost(a.Node):
			add(a.Instance(), "its node is down")
		case wanted:
			add(a.Instance(), a.waitReason())
		case holdsVolume && lost(a.Node):
			add(a.Instance(), fmt.Sprintf("the %s replica holds volume %s on a node that is down", a.Release, a.Mounts[0].Name))
		case holdsVolume:
			add(a.Instance(), fmt.Sprintf("the %s replica is still stopping and holds volume %s", a.Release, a.Mounts[0].Name))
		}
	}
	for _, u := range unplaced {
		add(fmt.Sprintf("%s.%d", u.Type, u.Slot), "cannot be placed yet: "+strings.Join(u.Reasons, "; "))
	}
	lines := make([]string, 0, len(reasons))
	for _, reason := range reasons {
		slices.SortFunc(names[reason], CompareNames)
		lines = append(lines, strings.Join(names[reason], ", ")+": "+reason)
	}
	slices.SortFunc(lines, CompareNames)
	return lines
}

// waitReason returns the reason why a is not serving, or "" if it is.
func (a *Allocation) waitReason() string {
	what := map[AllocationState]string{
		AllocationPending:   "waiting for its node",
		AllocationPulling:   "pulling its image",
		AllocationStarting:  "waiting for its health check to pass",
		AllocationUnhealthy: "failing its health check",
		AllocationBackoff:   "exited, restarting",
		AllocationFailed:    "failed permanently",
	}[a.Observed.State]
	reason := a.Observed.Reason
	if what == "" || reason == "" {
		return what
	}
	if a.Observed.State == AllocationStarting {
		return reason
	}
	return what + ": " + reason
}

// Ahead describes a change to an app that blocks the next change.
type Ahead struct {
	What   string // "the deployment of v8 to finish (Deploy 1a2b3c4 by ada, started 2m0s ago)"
	Cancel string // the command that cancels it
}

// Ahead describes x as a blocking change. rel is its release, or nil if unknown.
func (x *Deployment) Ahead(rel *Release, now time.Time) Ahead {
	about := ""
	if rel != nil {
		about = fmt.Sprintf("%s by %s, ", rel.Description, rel.CreatedBy)
	}
	return Ahead{What: fmt.Sprintf("the deployment of %s to finish (%sstarted %s ago)", x.Release, about, elapsed(x.CreatedAt, now)),
		Cancel: fmt.Sprintf("paas deployments cancel %s -a %s", x.ID, x.App)}
}

// Ahead describes b as a blocking change.
func (b *Build) Ahead(now time.Time) Ahead {
	return Ahead{What: fmt.Sprintf("build %s to finish (by %s, started %s ago)", b.ID, b.CreatedBy, elapsed(b.CreatedAt, now)),
		Cancel: fmt.Sprintf("paas builds cancel %s -a %s", b.ID, b.App)}
}

// elapsed returns the elapsed time, rounded to seconds. It is never negative, although the clocks of two hosts may
// differ.
func elapsed(began, now time.Time) time.Duration { return max(0, now.Sub(began)).Round(time.Second) }

const (
	notListening    = "did not listen on port "
	notListeningYet = "does not listen on port "
	insteadOn       = " (listening: "
	onlyInside      = "localhost:"
)

// NotListening is the reason of a replica that did not listen on its port within
// its boot limit. listening is what it listens on instead: "3000", or
// "localhost:3000" if nobody outside its container can reach that.
func NotListening(port int, limit time.Duration, listening []string) string {
	return fmt.Sprintf("%s%d within %gs", notListening, port, limit.Seconds()) + instead(listening)
}

// NotListeningYet is the reason of a replica that still has time to listen on its port,
// with the way out if it seems to need one.
func NotListeningYet(port int, listening []string) string {
	reason := fmt.Sprintf("%s%d yet", notListeningYet, port) + instead(listening)
	if len(listening) > 0 {
		reason += ": " + ListeningAdvice(reason)
	}
	return reason
}

func instead(listening []string) string {
	if len(listening) == 0 {
		return ""
	}
	return insteadOn + strings.Join(listening, ", ") + ")"
}

// ListeningAdvice says how to mend what a text with such a reason tells; "" for all
// other texts.
func ListeningAdvice(text string) string {
	_, rest, ok := strings.Cut(text, notListening)
	if !ok {
		if _, rest, ok = strings.Cut(text, notListeningYet); !ok {
			return ""
		}
	}
	port, _, _ := strings.Cut(rest, " ")
	_, list, _ := strings.Cut(rest, insteadOn)
	list, _, _ = strings.Cut(list, ")")
	for at := range strings.SplitSeq(list, ", ") {
		if at == onlyInside+port {
			return "listen on 0.0.0.0:$PORT, not on localhost"
		}
	}
	if list != "" && !strings.Contains(list, ",") && !strings.HasPrefix(list, onlyInside) {
		return fmt.Sprintf("listen on $PORT, which is %s, or set in paas.toml: [process.web] port = %s", port, list)
	}
	if list != "" {
		return fmt.Sprintf("listen on 0.0.0.0:$PORT ($PORT is %s)", port)
	}
	return "listen on 0.0.0.0:$PORT"
}
