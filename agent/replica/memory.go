package replica

import (
	"fmt"
	"time"

	"paas/agent/engine"
	"paas/agent/pressure"
	"paas/cluster"
	"paas/cluster/format"
)

const (
	measureEvery = 5 * time.Second
	// useStep is the unit of Observation.UsedBytes, and peakTime the period of which it is the peak.
	useStep  = 8 << 20
	peakTime = 5 * time.Minute
	// A replica is replaced after aboveTime above its restart threshold. minRestartAge keeps one that always needs more
	// from restarting all the time.
	aboveTime     = 15 * time.Second
	minRestartAge = 2 * time.Minute
)

// memoryUse follows the memory of one container.
type memoryUse struct {
	reported, peak int64
	// since is the start of the period of peak, and above the time since which the use exceeds the restart threshold.
	since, above time.Time
}

// add returns the value for Observation.UsedBytes. That rises at once by an eighth or more, and falls by a quarter or
// more after peakTime.
func (u *memoryUse) add(bytes int64, now time.Time) int64 {
	u.peak = max(u.peak, bytes)
	rises, over := bytes > u.reported+u.reported/8, now.Sub(u.since) >= peakTime
	if rises || over && u.peak <= u.reported*3/4 {
		u.reported = (u.peak + useStep - 1) / useStep * useStep
	}
	if rises || over {
		u.peak, u.since = 0, now
	}
	return u.reported
}

// exceeds reports whether the use has been above a threshold for aboveTime. 0 is no threshold.
func (u *memoryUse) exceeds(threshold, bytes int64, now time.Time) bool {
	if threshold == 0 || bytes <= threshold {
		u.above = time.Time{}
		return false
	}
	if u.above.IsZero() {
		u.above = now
	}
	return now.Sub(u.above) >= aboveTime
}

// watchMemory puts a running container under the guard, unless it is already.
func (r *replica) watchMemory(c engine.Container) {
	if r.memory != nil {
		return
	}
	r.memory = r.guard.Watch(c, func() pressure.Workload {
		a := r.assignment()
		o, _ := r.board.Get(a.ID)
		return pressure.Workload{Assignment: a, Starting: a.Run == nil && o.Observation.State <= cluster.AllocationStarting}
	})
}

func (r *replica) forgetMemory() {
	r.memory.Close()
	r.memory, r.use = nil, memoryUse{}
}

// measureTicks returns the times for measure, or nil while there is nothing to report.
func (r *replica) measureTicks() <-chan time.Time {
	if r.memory == nil || r.phase == phaseStarting {
		return nil
	}
	return time.Tick(measureEvery)
}

// measure reports the memory that the replica uses, and asks for a replacement above its restart threshold.
func (r *replica) measure(bytes int64) {
	if bytes == 0 { // it has just ended
		return
	}
	before, threshold := r.obs, r.assignment().Process.RestartBytes
	r.obs.UsedBytes = r.use.add(bytes, time.Now())
	if r.use.exceeds(threshold, bytes, time.Now()) && !r.obs.Ailing && time.Since(r.obs.StartedAt) >= minRestartAge {
		r.obs.Ailing, r.obs.Symptom.AboveRestart = true, true
		r.obs.Reason = fmt.Sprintf("is being replaced, because it uses more than %s (restart_above)", format.Memory(threshold))
	}
	if r.obs != before {
		r.publish(nil)
	}
}
