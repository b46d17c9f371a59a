package store

import (
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"pgregory.net/rapid"
)

func TestTimeoutsGrowWithFalseAlarmsAndDecay(t *testing.T) {
	const base = defaultTimeout
	// Each step happens at a time after the beginning: a false alarm, a silence that ended
	// well, or only a look.
	type step struct {
		at      time.Duration
		alarm   bool
		silence time.Duration
		want    time.Duration
	}
	for name, steps := range map[string][]step{
		"one alarm an hour": {{at: 0, alarm: true, want: base}, {at: time.Hour, alarm: true, want: base},
			{at: 2 * time.Hour, alarm: true, want: base}},
		"pauses of half second": {{at: 0, alarm: true, want: base}, {at: 3 * time.Second, alarm: true, want: 3 * base}},
		"pauses of two seconds": {{at: 0, alarm: true, want: base}, {at: 3 * time.Second, alarm: true, want: 3 * base},
			{at: 6 * time.Second, alarm: true, want: 3 * base}, {at: 9 * time.Second, alarm: true,
				want: 10 * base}, {at: 12 * time.Second, alarm: true, want: 10 * base}},
		"calm again": {{at: 0, alarm: true, want: base}, {at: time.Second, alarm: true, want: 3 * base},
			{at: decayAfter, want: 3 * base}, {at: decayAfter + time.Second, want: base}},
		"pauses go on": {{at: 0, alarm: true, want: base}, {at: time.Second, alarm: true, want: 3 * base},
			{at: decayAfter, silence: base, want: 3 * base}, {at: 2*decayAfter - time.Second, want: 3 * base},
			{at: 2 * decayAfter, want: base}},
		"short pauses go on": {{at: 0, alarm: true, want: base}, {at: time.Second, alarm: true, want: 3 * base},
			{at: decayAfter, silence: base / 2, want: 3 * base}, {at: decayAfter + time.Second, want: base}},
	} {
		t.Run(name, func(t *testing.T) {
			began := time.Now()
			var p timeoutPolicy
			for _, s := range steps {
				now := began.Add(s.at)
				if s.alarm {
					p = p.falseAlarm(now)
				}
				if p = p.silence(s.silence, base, now).decay(now); p.factor()*base != s.want {
					t.Errorf("after %s the timeout is %s, want %s", s.at, p.factor()*base, s.want)
				}
			}
		})
	}
}

// TestTimeoutsAreBoundedAndAlarmsExpire: whatever a server noticed, its timeout is one of the
// timeoutFactors, grows by no more than one at a time, and is the calm one after a calm while.
func TestTimeoutsAreBoundedAndAlarmsExpire(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		now, p := time.Now(), timeoutPolicy{}
		for range rapid.IntRange(0, 60).Draw(t, "events") {
			now = now.Add(time.Duration(rapid.Int64Range(0, int64(2*time.Minute)).Draw(t, "later")))
			before := p
			if rapid.Bool().Draw(t, "alarm") {
				p = p.falseAlarm(now)
			} else {
				p = p.silence(time.Duration(rapid.Int64Range(0, int64(5*time.Second)).Draw(t, "silence")), defaultTimeout, now)
			}
			if p.step < before.step || p.step > before.step+1 || p.step >= len(timeoutFactors()) {
				t.Fatalf("pace %d after %d", p.step, before.step)
			}
			if rested := p.decay(now); rested.step > p.step {
				t.Fatalf("a look made pace %d of %d", rested.step, p.step)
			}
		}
		for range timeoutFactors() {
			now = now.Add(decayAfter)
			p = p.decay(now)
		}
		if p.step != 0 {
			t.Fatalf("pace %d after calm", p.step)
		}
	})
}

func TestOnlyLiveLeaderRefutesSuspicion(t *testing.T) {
	leads := func(id raft.ServerID) any { return raft.LeaderObservation{LeaderID: id} }
	type event struct {
		what any
		term uint64
		at   time.Duration
		want bool
	}
	for name, events := range map[string][]event{
		"it leads on": {{what: leads("a"), term: 1}, {what: leads(""), term: 1},
			{what: leads("a"), term: 1, at: time.Second, want: true}},
		"another one leads":    {{what: leads("a"), term: 1}, {what: leads(""), term: 1}, {what: leads("b"), term: 2, at: time.Second}},
		"it was elected again": {{what: leads("a"), term: 1}, {what: leads(""), term: 1}, {what: leads("a"), term: 2, at: time.Second}},
		"a broken network":     {{what: leads("a"), term: 1}, {what: leads(""), term: 1}, {what: leads("a"), term: 1, at: time.Minute}},
		"this server lost the lead": {{what: raft.Candidate, term: 1}, {what: raft.Leader, term: 1}, {what: leads("me"), term: 1},
			{what: leads(""), term: 1}, {what: raft.Follower, term: 1, want: true}, {what: leads("b"), term: 2}},
		"this server stops": {{what: raft.Leader, term: 1}, {what: raft.Shutdown, term: 1}},
		"the first leader":  {{what: leads(""), term: 0}, {what: leads("a"), term: 1}},
	} {
		t.Run(name, func(t *testing.T) {
			var s suspicion
			began := time.Now()
			for i, e := range events {
				if got := s.refuted(e.what, e.term, began.Add(e.at)); got != e.want {
					t.Errorf("event %d: refuted is %v", i, got)
				}
			}
		})
	}
}
