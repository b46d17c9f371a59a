package scheduler

import (
	"fmt"
	"math"
	"time"

	"paas/cluster"
)

const (
	// scaleTolerance is the relative deviation from a target that causes no change, as in Kubernetes.
	scaleTolerance = 0.1
	// lowLatencyRatio is the fraction of its target below which latency allows removing a replica. Unlike a rate, latency
	// does not shrink with the load, so it is a weak signal below its target.
	lowLatencyRatio = 0.5
	// minOwnCPU is the lowest CPU usage per replica, in percent, down to which busy hosts may add replicas.
	minOwnCPU = 10
)

// Load is the load of a process type during a few seconds. Fields are sums over its replicas, so that they keep their
// meaning while replicas start. NaN means not measured.
type Load struct {
	// Serving counts the replicas that were measured.
	Serving int
	// CPU and Memory are in percent of one replica's allowance: 140 is two replicas at 70 %.
	CPU, Memory float64
	// Requests are per second, InFlight at one moment.
	Requests, InFlight float64
	// HostCPU is the mean CPU usage of the replicas' hosts, in percent.
	HostCPU float64
	// P95 is zero if there was no request.
	P95 time.Duration
	// Query is the result of the policy's own query.
	Query float64
}

// Advice is the number of replicas that one Load calls for.
type Advice struct {
	At   time.Time
	Want int
	// Partial is set if a target could not be evaluated, so that scaling down may be unsafe.
	Partial bool
	// Why is one sentence with the deciding value.
	Why string
}

// eachOf names the replicas that share a load.
func eachOf(serving int) string {
	if serving == 1 {
		return "1 replica"
	}
	return fmt.Sprintf("each of %d replicas", serving)
}

// Advise returns the number of replicas that load calls for, within the limits of policy. current is the number wanted
// now.
func Advise(policy cluster.Autoscale, current int, load Load, now time.Time) Advice {
	best := Advice{At: now, Want: -1}
	for _, t := range []struct {
		name, format string // format describes the value per replica
		sum          float64
		target       int
		own          bool // each replica uses it regardless of how the work is shared
	}{
		{"CPU", "CPU %.0f%%", load.CPU, policy.CPUPercent, false},
		{"memory", "memory %.0f%%", load.Memory, policy.MemoryPercent, true},
		{"request rate", "%.3g requests/s", load.Requests, policy.Requests, false},
		{"requests in flight", "%.3g requests in flight", load.InFlight, policy.InFlight, false},
	} {
		switch {
		case t.target == 0:
		case math.IsNaN(t.sum) || load.Serving == 0:
			best.missing(t.name)
		default:
			sum, each := t.sum, t.sum/float64(load.Serving)
			if t.own {
				sum = each * float64(min(load.Serving, current)) // a rollout's old replicas will stop
			}
			best.consider(proportion(sum, float64(t.target), current),
				fmt.Sprintf(t.format+" for %s, target %d", each, eachOf(load.Serving), t.target))
		}
	}
	starting := load.Serving < current // the starting replicas may be enough
	switch {
	case policy.HostCPUPercent == 0:
	case math.IsNaN(load.HostCPU) || load.Serving == 0:
		best.missing("host CPU")
	default:
		best.consider(replicasForHostCPU(policy.HostCPUPercent, load, current, starting))
	}
	switch {
	case policy.P95 == 0:
	case math.IsNaN(load.Requests): // then latency is unknown too
		best.missing("response time")
	default:
		best.consider(replicasForLatency(policy.P95, load, current, starting),
			fmt.Sprintf("p95 %v, target %v", load.P95.Round(time.Millisecond), policy.P95))
	}
	switch {
	case policy.Query == "":
	case math.IsNaN(load.Query):
		best.missing("the query")
	default:
		best.consider(ceil(load.Query/policy.Target),
			fmt.Sprintf("the query returned %.4g, target %v per replica", load.Query, policy.Target))
	}
	return best.within(policy, current)
}

// consider raises a to want replicas, for the given reason, if that is more than it has.
func (a *Advice) consider(want int, why string) {
	if want > a.Want {
		a.Want, a.Why = want, why
	}
}

// missing records that the named metric is not available.
func (a *Advice) missing(name string) {
	a.Partial = true
	if a.Want < 0 {
		a.Why = name + " has no data"
	}
}

// within clamps a to the limits of policy. A missing metric never removes a replica.
func (a Advice) within(policy cluster.Autoscale, current int) Advice {
	if a.Want < 0 || a.Partial {
		a.Want = max(a.Want, current)
	}
	if a.Want > policy.Max {
		a.Why += fmt.Sprintf("; %d are needed, but the maximum is %d", a.Want, policy.Max)
	}
	if a.Want < policy.Min && current < policy.Min {
		a.Why = fmt.Sprintf("the minimum is %d", policy.Min)
	}
	a.Want = policy.Clamp(a.Want)
	return a
}

// proportion returns the number of replicas that carry sum at target each, or current if that is within the tolerance.
func proportion(sum, target float64, current int) int {
	if current > 0 && math.Abs(sum/(target*float64(current))-1) <= scaleTolerance {
		return current
	}
	return ceil(sum / target)
}

// ceil rounds a number of replicas up, ignoring floating-point error: 0.3/0.1 is 3.
func ceil(replicas float64) int {
	return int(max(0, min(math.Ceil(replicas-1e-9), cluster.MaxReplicas)))
}

// replicasForHostCPU returns the number of replicas for a host CPU target in percent, and the reason. More replicas
// relieve a host only of the app's own load, so it wants no more than would each use minOwnCPU.
func replicasForHostCPU(target int, load Load, current int, starting bool) (int, string) {
	want := proportion(load.HostCPU*float64(current), float64(target), current)
	why := fmt.Sprintf("host CPU %.0f%%, target %d", load.HostCPU, target)
	if useful := max(1, proportion(load.CPU, minOwnCPU, current)); !math.IsNaN(load.CPU) && useful < want {
		want = useful
		why += fmt.Sprintf(", but the app's own CPU is %.0f%% for %s", load.CPU/float64(load.Serving), eachOf(load.Serving))
	}
	if starting {
		want = min(want, current)
	}
	return want, why
}

// replicasForLatency returns the number of replicas that a latency calls for. It at most doubles the number, and not
// while replicas start, because their effect is not known yet. With low latency it removes one replica, and also all
// idle replicas: any beyond two per request in flight.
func replicasForLatency(target time.Duration, load Load, current int, starting bool) int {
	ratio := float64(load.P95) / float64(target)
	switch {
	case ratio > 1+scaleTolerance && !starting:
		return min(int(math.Ceil(float64(current)*ratio)), 2*current)
	case ratio < lowLatencyRatio:
		return min(current-1, max(1, ceil(2*load.InFlight)))
	}
	return current
}

// Settle returns the number of replicas to run, given advice sorted by time, newest last. It scales up immediately. It
// scales down only if the load stayed low for the policy's whole window, which must not begin before watched, the start
// of observation.
func Settle(policy cluster.Autoscale, current int, advice []Advice, watched time.Time) (want int, why string) {
	if len(advice) == 0 {
		return policy.Clamp(current), "no metrics yet"
	}
	newest := advice[len(advice)-1]
	if newest.Want >= current || current > policy.Max {
		return newest.Want, newest.Why
	}
	from := newest.At.Add(-policy.Window())
	if watched.After(from) {
		return current, fmt.Sprintf("%s; scaling down to %d if this lasts until %s", newest.Why, newest.Want,
			watched.Add(policy.Window()).UTC().Format("15:04:05 UTC"))
	}
	most := newest
	for _, a := range advice {
		if !a.At.Before(from) && a.Want > most.Want {
			most = a
		}
	}
	if most.Want >= current {
		return current, fmt.Sprintf("%s; at %s %d were needed: %s", newest.Why, most.At.UTC().Format("15:04:05 UTC"),
			most.Want, most.Why)
	}
	return most.Want, most.Why
}
