package store

import (
	"slices"
	"time"
)

const (
	// A server extends its timeouts after alarmsToExtend false alarms within alarmWindow. A single alarm may be a
	// snapshot of a virtual machine, and does not predict more.
	alarmsToExtend = 2
	alarmWindow    = time.Minute
	// decayAfter is the time for which a server keeps extended timeouts after it last needed them.
	decayAfter = 5 * time.Minute
)

// timeoutFactors returns the factors of Raft's timeouts, which give 300 ms, 900 ms and 3 s. Consul uses 1 s on
// production hosts and 5 s on small hosts.
func timeoutFactors() []time.Duration { return []time.Duration{1, 3, 10} }

// timeoutPolicy chooses how long a server waits for a silent leader, and as a leader for its followers. It is driven by
// the server's own false alarms: it suspected a leader that was alive, or lost leadership while it was running. A
// crashed leader causes no false alarm, because only a running process can notice one.
//
// The zero value selects the base timeouts. Methods return the next value and change nothing.
type timeoutPolicy struct {
	step   int         // index in timeoutFactors
	alarms []time.Time // oldest first; all within alarmWindow of the newest
	needed time.Time   // when this factor, or a higher factor, was last needed
}

// factor returns the factor of the configured timeouts.
func (p timeoutPolicy) factor() time.Duration { return timeoutFactors()[p.step] }

// falseAlarm records that the current timeouts were too short.
func (p timeoutPolicy) falseAlarm(now time.Time) timeoutPolicy {
	recent := slices.DeleteFunc(slices.Clone(p.alarms), func(at time.Time) bool { return now.Sub(at) > alarmWindow })
	p.alarms, p.needed = append(recent, now), now
	if len(p.alarms) >= alarmsToExtend && p.step+1 < len(timeoutFactors()) {
		p.step, p.alarms = p.step+1, nil
	}
	return p
}

// silence records a gap in the contact with the leader, or a pause of this process, that has ended. base is the base
// timeout.
func (p timeoutPolicy) silence(lasted, base time.Duration, now time.Time) timeoutPolicy {
	if p.step > 0 && lasted >= base*timeoutFactors()[p.step-1] {
		p.needed = now
	}
	return p
}

// decay lowers the factor by one step if it was not needed for decayAfter.
func (p timeoutPolicy) decay(now time.Time) timeoutPolicy {
	if p.step > 0 && now.Sub(p.needed) >= decayAfter {
		return timeoutPolicy{step: p.step - 1, needed: now}
	}
	return p
}
