package store

import (
	"errors"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"paas/cluster"
	"paas/store/command"
)

// pauses silences each server in turn for lasts, every three seconds, until the returned
// function is called. It returns how often the lead changed.
func (g *group) pauses(lasts time.Duration) (end func()) {
	stop := make(chan struct{})
	var work sync.WaitGroup
	for i := range g.stores {
		work.Go(func() {
			<-time.After(time.Duration(i) * time.Second)
			for {
				g.cut(i)
				<-time.After(lasts)
				g.heal(i)
				select {
				case <-time.After(3*time.Second - lasts):
				case <-stop:
					return
				}
			}
		})
	}
	return func() { close(stop); work.Wait() }
}

// terms counts the terms that the servers have seen.
func (g *group) terms() (most uint64) {
	for _, s := range g.stores {
		most = max(most, s.raft.Load().CurrentTerm())
	}
	return most
}

// TestHostsThatPauseKeepTheirLeader: half a second, and two seconds, every three seconds on
// each of three servers. Afterwards the timeouts are the calm ones again, and a leader that
// is lost is replaced as fast as ever.
func TestHostsThatPauseKeepTheirLeader(t *testing.T) {
	for _, lasts := range []time.Duration{500 * time.Millisecond, 1500 * time.Millisecond} {
		t.Run(lasts.String(), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				g := newGroup(t, 3)
				defer g.stop()
				g.leader()
				end := g.pauses(lasts)
				<-time.After(time.Minute)
				first := g.terms()
				<-time.After(10 * time.Minute)
				later := g.terms() - first
				t.Logf("the lead changed %d times in the first minute, then %d times in ten", first, later)
				if later > 10 {
					t.Errorf("the lead changed %d times in ten minutes, after %d times in the first", later, first)
				}
				end()
				<-time.After(time.Duration(len(timeoutFactors())) * decayAfter)
				for i, s := range g.stores {
					c := s.raft.Load().ReloadableConfig()
					if c.HeartbeatTimeout != defaultTimeout || c.ElectionTimeout != defaultTimeout {
						t.Errorf("server %d still waits %s and %s", i, c.HeartbeatTimeout, c.ElectionTimeout)
					}
				}
				old := g.leader()
				g.cut(old)
				at := time.Now()
				g.leader(old)
				if took := time.Since(at); took > 2*time.Second {
					t.Errorf("a lost leader was replaced after %s", took)
				}
			})
		})
	}
}

// TestCrashesDoNotExtendTimeouts: leaders that go and stay away are no reason to wait
// longer for the next one.
func TestCrashesDoNotExtendTimeouts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGroup(t, 5)
		defer g.stop()
		first := g.leader()
		g.cut(first)
		second := g.leader(first)
		g.cut(second)
		g.leader(first, second)
		<-time.After(time.Second)
		for i, s := range g.stores {
			if c := s.raft.Load().ReloadableConfig(); i != first && i != second && c.HeartbeatTimeout != defaultTimeout {
				t.Errorf("server %d waits %s", i, c.HeartbeatTimeout)
			}
		}
	})
}

// TestLeaseFollowsTheTimeouts reaches into the library: a change of its version needs a look
// at setLease first.
func TestLeaseFollowsTheTimeouts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGroup(t, 3)
		defer g.stop()
		l := g.leader()
		r, calm := g.stores[l].raft.Load(), g.stores[l].cfg
		if err := setLease(r, 2*calm.HeartbeatTimeout); err == nil {
			t.Error("a lease above the heartbeat timeout was taken")
		}
		for _, s := range g.stores {
			if err := s.cfg.scaled(10).reload(s.raft.Load()); err != nil {
				t.Fatal(err)
			}
		}
		<-time.After(calm.LeaderLease) // the check that was due
		g.cut(l)
		<-time.After(5 * calm.LeaderLease)
		if r.State() != raft.Leader {
			t.Error("it stepped down before its longer lease was over")
		}
		g.heal(l)
		<-time.After(time.Second)
		for _, s := range g.stores {
			if err := s.cfg.reload(s.raft.Load()); err != nil {
				t.Fatal(err)
			}
		}
		<-time.After(15 * calm.LeaderLease)
		g.cut(l)
		<-time.After(2 * calm.LeaderLease)
		if r.State() == raft.Leader {
			t.Error("it leads on after its calm lease")
		}
	})
}

// A proposal in flight when the leader is cut off either commits and returns its result, or has no effect and can be
// retried.
func TestProposalOutcomeAfterLeaderChange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGroup(t, 3)
		defer g.stop()
		g.propose(g.leader(), bootstrapCommand())
		made, refused := 0, 0
		for round := range 30 {
			l := g.leader()
			const each = 20
			answers := make(chan error, each)
			names := map[cluster.AppName]error{}
			var mu sync.Mutex
			for i := range each {
				go func() {
					<-time.After(time.Duration(i) * 20 * time.Microsecond)
					name := cluster.AppName(fmt.Sprintf("app-%d-%d", round, i))
					_, err := g.stores[l].Propose(t.Context(), command.CreateApp{By: by(round), Name: name})
					mu.Lock()
					names[name] = err
					mu.Unlock()
					answers <- err
				}()
			}
			<-time.After(time.Duration(round) * 10 * time.Microsecond)
			g.cut(l)
			<-time.After(time.Second)
			g.heal(l)
			for range each {
				<-answers
			}
			g.converge()
			for name, err := range names {
				_, absent := g.stores[g.leader()].State().App(name)
				var e *cluster.Error
				switch {
				case err == nil && absent == nil:
					made++
				case errors.As(err, &e) && e.Code == "not_leader" && absent != nil:
					refused++
				default:
					t.Fatalf("round %d, %s: the proposer was told %v; in the state: %v", round, name, err, absent)
				}
			}
		}
		if made == 0 || refused == 0 {
			t.Errorf("%d were made and %d refused: the test tries nothing", made, refused)
		}
	})
}
