package store

import (
	"context"
	"fmt"
	"reflect"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// adaptInterval is the interval at which a server with extended timeouts checks whether it still needs them. A server
// with the base timeouts does not check, because that would wake idle hosts.
const adaptInterval = 100 * time.Millisecond

// adapt adjusts Raft's timeouts to the hosts until ctx ends. Each server decides independently; see DESIGN.md.
func (s *Store) adapt(ctx context.Context, r *raft.Raft) {
	news := make(chan raft.Observation, 16)
	o := raft.NewObserver(news, false, func(o *raft.Observation) bool {
		switch o.Data.(type) {
		case raft.LeaderObservation, raft.RaftState:
			return true
		}
		return false
	})
	r.RegisterObserver(o)
	defer r.DeregisterObserver(o)
	var p timeoutPolicy
	var seen suspicion
	var gaps gapMeter
	var beat <-chan time.Time // nil at the base timeouts
	for {
		before := p.step
		if p.step > 0 && beat == nil {
			beat = time.After(adaptInterval)
		}
		select {
		case o := <-news:
			if seen.refuted(o.Data, r.CurrentTerm(), time.Now()) && s.stores.disk.err() == nil {
				p = p.falseAlarm(time.Now())
			}
		case <-beat:
			beat = nil
			now := time.Now()
			_, leader := r.LeaderWithID()
			p = p.silence(gaps.last(leader, r.LastContact(), now), s.cfg.HeartbeatTimeout, now).decay(now)
		case <-ctx.Done():
			return
		}
		if p.step == before {
			continue
		}
		gaps = gapMeter{}
		c := s.cfg.scaled(p.factor())
		if err := c.reload(r); err != nil {
			s.cfg.Logger.Error("failed to update the raft timeouts", "err", err)
			continue
		}
		s.cfg.Logger.Info("raft timeouts adjusted for pausing nodes", "timeout", c.HeartbeatTimeout.String())
	}
}

// Timeouts returns the current and the base heartbeat timeout. Other code that waits for servers should scale its
// timeouts by the same factor.
func (s *Store) Timeouts() (present, calm time.Duration) {
	calm = s.cfg.HeartbeatTimeout
	if r := s.raft.Load(); r != nil {
		return r.ReloadableConfig().HeartbeatTimeout, calm
	}
	return calm, calm
}

// suspicion tracks the leader that this server suspected of having failed.
type suspicion struct {
	led    bool          // this server was the leader at the last observation
	leader raft.ServerID // the last known leader, or ""
	term   uint64        // the term in which leader was suspected; 0 if it is not suspected
	since  time.Time
}

// refuted processes a Raft observation, and reports whether it reveals a false alarm. That is the case if the suspected
// leader still leads in the same term, or if this server lost leadership while it was running. A silence beyond the
// longest timeout is a network failure, which no timeout can fix.
func (s *suspicion) refuted(observed any, term uint64, now time.Time) bool {
	switch o := observed.(type) {
	case raft.RaftState:
		lost := s.led && o == raft.Follower
		s.led = o == raft.Leader
		return lost
	case raft.LeaderObservation:
		if o.LeaderID == "" {
			s.term, s.since = term, now
			return false
		}
		back := o.LeaderID == s.leader && term == s.term &&
			now.Sub(s.since) < timeoutFactors()[len(timeoutFactors())-1]*defaultTimeout
		s.leader, s.term = o.LeaderID, 0
		return back
	}
	return false
}

// gapMeter measures gaps in the contact with the leader, and pauses of this process.
type gapMeter struct {
	leader  raft.ServerID
	contact time.Time // with leader
	looked  time.Time
}

// last returns the length of the gap that ended since the previous call. It returns 0 if the leader changed, because
// the old leader may really have failed.
func (s *gapMeter) last(leader raft.ServerID, contact, now time.Time) time.Duration {
	before := *s
	*s = gapMeter{leader: leader, contact: contact, looked: now}
	if before.looked.IsZero() || leader == "" || leader != before.leader {
		return 0
	}
	return max(contact.Sub(before.contact), now.Sub(before.looked)-adaptInterval)
}

// scaled returns c with its timeouts multiplied by factor.
func (c Config) scaled(factor time.Duration) Config {
	c.HeartbeatTimeout *= factor
	c.ElectionTimeout *= factor
	c.LeaderLease *= factor
	return c
}

// reload applies the timeouts of c to a running Raft. The order of the steps keeps the lease from ever exceeding the
// heartbeat timeout.
func (c Config) reload(r *raft.Raft) error {
	now := r.ReloadableConfig()
	longer := c.HeartbeatTimeout > now.HeartbeatTimeout
	if !longer {
		if err := setLease(r, c.LeaderLease); err != nil {
			return err
		}
	}
	now.HeartbeatTimeout, now.ElectionTimeout = c.HeartbeatTimeout, c.ElectionTimeout
	if err := r.ReloadConfig(now); err != nil {
		return fmt.Errorf("reload raft's timeouts: %w", err)
	}
	if longer {
		return setLease(r, c.LeaderLease)
	}
	return nil
}

// setLease changes how long a leader keeps leading without contact to its followers. The library reads the lease at
// every check, but ReloadConfig does not cover it. With the base lease, a paused leader would step down however long
// the others wait for it.
//
// This uses reflection on the library, whose version is pinned; a test fails if its layout changes. Only adapt changes
// the configuration, so no lock is needed.
func setLease(r *raft.Raft, lease time.Duration) error {
	field := reflect.ValueOf(r).Elem().FieldByName("conf")
	if !field.IsValid() || field.Type() != reflect.TypeFor[atomic.Value]() {
		return fmt.Errorf("set raft's lease: this version keeps its configuration elsewhere")
	}
	conf := reflect.NewAt(field.Type(), field.Addr().UnsafePointer()).Interface().(*atomic.Value)
	c, ok := conf.Load().(raft.Config)
	if !ok {
		return fmt.Errorf("set raft's lease: its configuration is a %T", conf.Load())
	}
	c.LeaderLeaseTimeout = lease
	if err := raft.ValidateConfig(&c); err != nil {
		return fmt.Errorf("set raft's lease: %w", err)
	}
	conf.Store(c)
	return nil
}
