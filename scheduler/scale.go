package scheduler

import (
	"fmt"
	"math"
	"time"

	"paas/cluster"
)

const (
	// scaleTolerance sets how far a load may be from its target without a change:
	// Kubernetes' value.
	scaleTolerance = 0.1
	// calmLatency is the part of its target below which latency lets a replica go. Unlike
	// a rate it does not shrink with the load, so it says little below its target.
	calmLatency = 0.5
	// minOwnCPU is the least CPU use of a replica, in percent, that busy hosts may bring it down to.
	minOwnCPU = 10
)

// Load sums up what a process type carried during a few seconds. Fields are sums over its
// replicas, so that they mean the same while replicas start; NaN means not measured.
type Load struct {
	// Serving counts the replicas that were measured.
	Serving int
	// CPU and Memory are percent of what one replica may count on: 140 is two replicas at 70 %.
	CPU, Memory float64
	// Requests are per second, InFlight at one moment.
	Requests, InFlight float64
	// HostCPU is the percentage of the busy processors, the mean of the replicas' hosts.
	HostCPU float64
	// P95 is zero if there was no request.
	P95 time.Duration
	// Query is the result of the policy's own query.
	Query float64
}

// Advice is the number of replicas that one load asks for.
type Advice struct {
	At   time.Time
	Want int
	// Partial says that a target could not be looked at, so that fewer replicas than now
	// may be too few.
	Partial bool
	// Why is one sentence with the number that decided.
	Why string
}

// eachOf names the replicas that share a load.
func eachOf(serving int) string {
	if serving == 1 {
		return "1 replica"
	}
	return fmt.Sprintf("each of %d replicas", serving)
}

// Advise returns how many replicas load asks for, within the limits of policy. current is
// how many are wanted now.
func Advise(policy cluster.Autoscale, current int, load Load, now time.Time) Advice {
	best := Advice{At: now, Want: -1}
	consider := func(want int, why string) {
		if want > best.Want {
			best.Want, best.Why = want, why
		}
	}
	missing := func(name string) {
		best.Partial = true
		if best.Want < 0 {
			best.Why = name + " is not measured"
		}
	}
	for _, t := range []struct {
		name, format string // format says how much a replica has
		sum          float64
		target       int
		own          bool // each replica takes it for itself, even if another shares its work
	}{
		{"CPU", "CPU %.0f %%", load.CPU, policy.CPUPercent, false},
		{"memory", "memory %.0f %%", load.Memory, policy.MemoryPercent, true},
		{"the number of requests", "%.3g requests/s", load.Requests, policy.Requests, false},
		{"the number of requests", "%.3g requests in flight", load.InFlight, policy.InFlight, false},
	} {
		switch {
		case t.target == 0:
		case math.IsNaN(t.sum) || load.Serving == 0:
			missing(t.name)
		default:
			sum, each := t.sum, t.sum/float64(load.Serving)
			if t.own {
				sum = each * float64(min(load.Serving, current)) // a rollout's old replicas will go
			}
			consider(proportion(sum, float64(t.target), current), fmt.Sprintf(t.format+" for %s, target %d", each, eachOf(load.Serving), t.target))
		}
	}
	starting := load.Serving < current // what starts may be enough
	switch {
	case policy.HostCPUPercent == 0:
	case math.IsNaN(load.HostCPU) || load.Serving == 0:
		missing("host CPU")
	default:
		consider(hostWants(policy.HostCPUPercent, load, current, starting))
	}
	switch {
	case policy.P95 == 0:
	case math.IsNaN(load.Requests): // then answers are not known either
		missing("the time until answers begin")
	default:
		consider(latencyWants(policy.P95, load, current, starting), fmt.Sprintf("p95 %v, target %v", load.P95.Round(time.Millisecond), policy.P95))
	}
	switch {
	case policy.Query == "":
	case math.IsNaN(load.Query):
		missing("the answer of the query")
	default:
		consider(ceil(load.Query/policy.Target), fmt.Sprintf("the query says %.4g, target %v for each replica", load.Query, policy.Target))
	}
	return best.within(policy, current)
}

// within returns a as the limits of policy allow it; what was not measured takes no replica away.
func (a Advice) within(policy cluster.Autoscale, current int) Advice {
	if a.Want < 0 || a.Partial {
		a.Want = max(a.Want, current)
	}
	if a.Want > policy.Max {
		a.Why += fmt.Sprintf("; %d would be right, the limit is %d", a.Want, policy.Max)
	}
	if a.Want < policy.Min && current < policy.Min {
		a.Why = fmt.Sprintf("the least is %d", policy.Min)
	}
	a.Want = policy.Clamp(a.Want)
	return a
}

// proportion returns how many replicas carry sum with target each; current if they nearly do.
func proportion(sum, target float64, current int) int {
	if current > 0 && math.Abs(sum/(target*float64(current))-1) <= scaleTolerance {
		return current
	}
	return ceil(sum / target)
}

// ceil returns the number of replicas for a share of one; 0.3/0.1 is 3, whatever floats say.
func ceil(replicas float64) int {
	return int(max(0, min(math.Ceil(replicas-1e-9), cluster.MaxReplicas)))
}

// hostWants returns the number of replicas for a host CPU target in percent, and the reason. More replicas relieve
// a host only of the app's own load, so it wants no more than would each use minOwnCPU.
func hostWants(target int, load Load, current int, starting bool) (int, string) {
	want := proportion(load.HostCPU*float64(current), float64(target), current)
	why := fmt.Sprintf("host CPU %.0f %%, target %d", load.HostCPU, target)
	if useful := max(1, proportion(load.CPU, minOwnCPU, current)); !math.IsNaN(load.CPU) && useful < want {
		want = useful
		why += fmt.Sprintf(", but the app's own CPU is %.0f %% for %s", load.CPU/float64(load.Serving), eachOf(load.Serving))
	}
	if starting {
		want = min(want, current)
	}
	return want, why
}

// latencyWants returns how many replicas a latency asks for. More of them help by a
// factor at most, and only those that serve have shown whether they do. With low latency one
// can go, and so can all that have nothing to do: beyond two for each request under way.
func latencyWants(target time.Duration, load Load, current int, starting bool) int {
	ratio := float64(load.P95) / float64(target)
	switch {
	case ratio > 1+scaleTolerance && !starting:
		return min(int(math.Ceil(float64(current)*ratio)), 2*current)
	case ratio < calmLatency:
		return min(current-1, max(1, ceil(2*load.InFlight)))
	}
	return current
}

// Settle returns how many replicas there should be after advice, which is sorted by time
// and ends with the newest. More load is followed at once; less load has to last for the
// policy's window, all of which must have been watched, since that time.
func Settle(policy cluster.Autoscale, current int, advice []Advice, watched time.Time) (want int, why string) {
	if len(advice) == 0 {
		return policy.Clamp(current), "no load was measured yet"
	}
	newest := advice[len(advice)-1]
	if newest.Want >= current || current > policy.Max {
		return newest.Want, newest.Why
	}
	from := newest.At.Add(-policy.Window())
	if watched.After(from) {
		return current, fmt.Sprintf("%s; %d are enough if that lasts until %s", newest.Why, newest.Want, watched.Add(policy.Window()).UTC().Format("15:04:05"))
	}
	most := newest
	for _, a := range advice {
		if !a.At.Before(from) && a.Want > most.Want {
			most = a
		}
	}
	if most.Want >= current {
		return current, fmt.Sprintf("%s; at %s %d were needed: %s", newest.Why, most.At.UTC().Format("15:04:05"), most.Want, most.Why)
	}
	return most.Want, most.Why
}
