package cluster

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"paas/cluster/cron"
)

// Autoscale is a policy that sets the number of replicas of a process type from its load. Every nonzero target applies,
// and the target that needs the most replicas wins.
type Autoscale struct {
	Min int `json:"min"`
	Max int `json:"max"`
	// CPUPercent is relative to the replica's CPU reservation, or to one core if it has none.
	CPUPercent int `json:"cpu,omitempty"`
	// MemoryPercent is relative to the replica's memory limit.
	MemoryPercent int `json:"memory,omitempty"`
	// HostCPUPercent is the CPU usage of the hosts that run the replicas.
	HostCPUPercent int `json:"host_cpu,omitempty"`
	// Requests (per second) and InFlight (concurrent requests) are targets for one replica.
	Requests int `json:"rps,omitempty"`
	InFlight int `json:"in_flight,omitempty"`
	// P95 is the target for the 95th percentile of the response time.
	P95 time.Duration `json:"p95_ns,omitempty"`
	// DownWindow is the time that load must stay low before replicas are removed. Zero means DefaultDownWindow.
	DownWindow time.Duration `json:"down_window_ns,omitempty"`
	// Idle is the time without a request after which the last web replica is removed, if Min is 0. The next request
	// starts a replica.
	Idle time.Duration `json:"idle_ns,omitempty"`
	// Schedule overrides Min by time of day. Each line is CRON=MIN, in UTC, and the line that matched last applies.
	Schedule []string `json:"schedule,omitempty"`
	// Query is a PromQL query that returns one number. Each replica handles Target of it.
	Query  string  `json:"query,omitempty"`
	Target float64 `json:"target,omitempty"`
}

const (
	// DefaultDownWindow is the same as in the Kubernetes autoscaler.
	DefaultDownWindow = 5 * time.Minute
	// DefaultCPUPercent is the target of a policy that names no target.
	DefaultCPUPercent = 70
	// DefaultMaxReplicas is the default for Max.
	DefaultMaxReplicas = 10

	// DefaultIdle is the default for Idle when Min is 0.
	DefaultIdle = 10 * time.Minute

	maxDownWindow = time.Hour
	// minIdle is longer than the leader needs to learn of a request.
	minIdle, maxIdle = 10 * time.Second, 7 * 24 * time.Hour
	maxQuery         = 2000
)

// Window returns DownWindow or its default.
func (a *Autoscale) Window() time.Duration {
	if a.DownWindow > 0 {
		return a.DownWindow
	}
	return DefaultDownWindow
}

// Targets reports whether the policy has at least one target.
func (a *Autoscale) Targets() bool {
	return a.CPUPercent != 0 || a.MemoryPercent != 0 || a.HostCPUPercent != 0 || a.Requests != 0 || a.InFlight != 0 ||
		a.P95 != 0 || a.Query != ""
}

// Equal reports whether a and b are the same policy.
func (a Autoscale) Equal(b Autoscale) bool {
	same := slices.Equal(a.Schedule, b.Schedule)
	a.Schedule, b.Schedule = nil, nil
	return same && reflect.DeepEqual(a, b)
}

// Clamp returns the number nearest to n that the limits allow.
func (a *Autoscale) Clamp(n int) int { return max(a.Min, min(n, a.Max)) }

// String describes the limits and the targets.
func (a Autoscale) String() string {
	text := fmt.Sprintf("%d to %d replicas", a.Min, a.Max)
	if len(a.Schedule) > 0 {
		text = fmt.Sprintf("up to %d replicas", a.Max)
	}
	for _, t := range []struct {
		format string
		value  int
	}{
		{"CPU %d %%", a.CPUPercent}, {"memory %d %%", a.MemoryPercent}, {"host CPU %d %%", a.HostCPUPercent},
		{"%d requests/s", a.Requests}, {"%d in flight", a.InFlight},
	} {
		if t.value > 0 {
			text += ", " + fmt.Sprintf(t.format, t.value)
		}
	}
	if a.P95 > 0 {
		text += fmt.Sprintf(", p95 %v", a.P95)
	}
	if a.Query != "" {
		text += fmt.Sprintf(", %v of %s", a.Target, a.Query)
	}
	if a.Idle > 0 && a.mayScaleToZero() {
		text += fmt.Sprintf(", none after %v without a request", a.Idle)
	}
	if len(a.Schedule) > 0 {
		text += ", at least: " + strings.Join(a.Schedule, "; ")
	}
	return text
}

// Sleeps reports whether the app's web process may scale to zero until a request arrives.
func (a *App) Sleeps() bool {
	policy, ok := a.Autoscale[ProcessWeb]
	return ok && a.Current != 0 && !a.Stops(ProcessWeb) && policy.mayScaleToZero()
}

// Asleep reports whether the web process is scaled to zero, so that the next request starts a replica.
func (a *App) Asleep() bool { return a.Sleeps() && a.Quantity(ProcessWeb) == 0 }

// mayScaleToZero reports whether the minimum is 0 at any time.
func (a *Autoscale) mayScaleToZero() bool {
	all, err := a.minimums()
	return err == nil && all[0] == 0
}

// ValidateFor is Validate for a policy of process type t.
func (a *Autoscale) ValidateFor(t ProcessType) error {
	if t != ProcessWeb && (a.Requests > 0 || a.InFlight > 0 || a.P95 > 0) {
		return Invalid("autoscale", "%s cannot be scaled by requests", t).Because("only web receives requests").
			WithHint("scale it by CPU or memory")
	}
	if err := a.Validate(); err != nil || !a.mayScaleToZero() && a.Idle == 0 {
		return err
	}
	switch {
	case t != ProcessWeb && a.Idle > 0:
		return Invalid("idle", "an idle timeout does not apply to %s", t).Because("only web receives requests")
	case t != ProcessWeb && a.Query == "":
		return Invalid("autoscale", "%s cannot be autoscaled to zero", t).
			Because("with no replicas there is no load to scale it up again").
			WithFixes(FlagFix("keep one replica", "min=1"), FlagFix("or scale by a queue", "query=QUERY", "target=N"),
				NewFix("or stop it manually", "paas scale %s=0", t))
	case t == ProcessWeb && a.Idle == 0:
		return Invalid("autoscale", "scaling to zero requires an idle timeout").WithFlags("for example", "min=0", "idle=10m")
	}
	return nil
}

func isQuery(s string) bool {
	return len(s) <= maxQuery && utf8.ValidString(s) && !strings.ContainsFunc(s, func(r rune) bool { return !unicode.IsPrint(r) })
}

// Validate checks the limits, the schedule and the targets.
func (a *Autoscale) Validate() error {
	if a.Min < 0 || a.Max < max(a.Min, 1) || a.Max > MaxReplicas {
		return Invalid("autoscale", "replica range %d to %d is not valid", a.Min, a.Max).
			Because("the maximum must be 1 to %d, and the minimum must not exceed it", MaxReplicas).
			WithFix("for example", "paas autoscale set web --min 2 --max 10")
	}
	if all, err := a.minimums(); err != nil {
		return err
	} else if most := all[len(all)-1]; most > a.Max {
		return Invalid("schedule", "the schedule requires at least %d replicas", most).Because("the maximum is %d", a.Max).
			WithFlags("raise the maximum", fmt.Sprint("max=", most))
	}
	if a.Idle != 0 && (a.Idle < minIdle || a.Idle > maxIdle) {
		return Invalid("idle", "idle timeout %v is out of range", a.Idle).Because("it must be %v to %v", minIdle, maxIdle).
			WithFlags("for example", "min=0", "idle=10m")
	}
	for _, p := range []struct {
		name  string
		value int
		most  int
	}{
		{"cpu", a.CPUPercent, 100}, {"memory", a.MemoryPercent, 100}, {"host-cpu", a.HostCPUPercent, 100},
		{"rps", a.Requests, 1e6}, {"in-flight", a.InFlight, 1e6},
	} {
		if p.value < 0 || p.value > p.most {
			return Invalid(p.name, "%d is out of range for the %s target", p.value, p.name).Because("it must be 1 to %d", p.most)
		}
	}
	if a.P95 != 0 && (a.P95 < time.Millisecond || a.P95 > time.Minute) {
		return Invalid("p95", "p95 target %v is out of range", a.P95).Because("it must be 1ms to 1m").WithFlags("for example", "p95=250ms")
	}
	if a.DownWindow < 0 || a.DownWindow > maxDownWindow {
		return Invalid("down_window", "scale-down window %v is out of range", a.DownWindow).Because("the maximum is %v", maxDownWindow)
	}
	if (a.Query == "") != (a.Target == 0) || !(a.Target >= 0 && a.Target <= 1e12) || !isQuery(a.Query) {
		return Invalid("query", "the query or its target is not valid").
			Because("the query must be one line of up to %d printable characters; its result is divided by the "+
				"target, which must be above 0 and at most 1e12", maxQuery).
			WithFlags("for example, one replica per 100 jobs", "query=sum(jobs_waiting)", "target=100")
	}
	if !a.Targets() {
		return Invalid("autoscale", "no autoscaling target is set").
			WithFlags("for example", fmt.Sprint("cpu=", DefaultCPUPercent))
	}
	return nil
}

// maxSchedule bounds the lines of a schedule.
const maxSchedule = 50

// parseScheduled parses a line of a schedule, CRON=MIN.
func parseScheduled(line string) (when cron.Schedule, least int, err error) {
	text, number, ok := strings.Cut(line, "=")
	least, bad := strconv.Atoi(strings.TrimSpace(number))
	if !ok || bad != nil || least < 0 || least > MaxReplicas {
		return when, 0, Invalid("schedule", "schedule entry %s is not valid", Quote(line)).
			Because("the format is CRON=MIN, where MIN is 0 to %d", MaxReplicas).
			WithFlags("for example, at least 5 replicas from 8:00 UTC on weekdays", "schedule=0 8 * * mon-fri=5")
	}
	switch when, err = cron.Parse(text); {
	case errors.Is(err, cron.ErrNever):
		return when, 0, Invalid("schedule", "cron expression %s never matches", Quote(text)).Because("%v", err)
	case err != nil:
		return when, 0, Invalid("schedule", "cron expression %s is not valid", Quote(text)).Because("%v", err).
			WithHint("for example, on weekdays at 8:00 UTC: 0 8 * * mon-fri")
	}
	return when, least, nil
}

// At returns a with Min set by the schedule line that matched last at time t. Without a schedule Min is unchanged.
func (a Autoscale) At(t time.Time) Autoscale {
	var newest time.Time
	for _, line := range a.Schedule {
		when, least, err := parseScheduled(line)
		if err != nil {
			continue // Validate rejects such lines
		}
		if last := when.Last(t); !last.Before(newest) {
			newest, a.Min = last, least
		}
	}
	return a
}

// minimums returns every value that Min can have over time, sorted.
func (a *Autoscale) minimums() ([]int, error) {
	if len(a.Schedule) == 0 {
		return []int{a.Min}, nil
	}
	if len(a.Schedule) > maxSchedule {
		return nil, Invalid("schedule", "the schedule is too long").
			Because("it has %d entries; the limit is %d", len(a.Schedule), maxSchedule)
	}
	var all []int
	for _, line := range a.Schedule {
		_, least, err := parseScheduled(line)
		if err != nil {
			return nil, err
		}
		all = append(all, least)
	}
	slices.Sort(all)
	return all, nil
}
