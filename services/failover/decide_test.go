package failover

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"paas/cluster"
)

// TestPairsMove lets both members respond once a second, and finds the first change. An empty response is silence, and
// the last response repeats.
func TestPairsMove(t *testing.T) {
	const leads, follows, never = "0 primary 10 yes", "0 standby 10 no", 100
	type answers = []string
	for name, c := range map[string]struct {
		from             cluster.PairPhase
		primary, standby answers
		to               cluster.PairPhase
		second           int
	}{
		"all is well":         {cluster.PairInSync, answers{leads}, answers{follows}, "", never},
		"a primary hangs":     {cluster.PairInSync, answers{"124 "}, answers{follows}, cluster.PairFencing, 60},
		"both fall silent":    {cluster.PairInSync, answers{leads, leads, ""}, answers{follows, ""}, "", never},
		"the standby is lost": {cluster.PairInSync, answers{leads}, answers{follows, ""}, cluster.PairAlone, 3},
		"the two are parted": {cluster.PairInSync, answers{leads, "0 primary 10 no"}, answers{follows},
			cluster.PairAlone, 3},
		"the primary is lost":                {cluster.PairInSync, answers{leads, ""}, answers{follows}, cluster.PairFencing, 4},
		"the primary does not start":         {cluster.PairInSync, answers{"2 no socket"}, answers{follows}, cluster.PairFencing, 10},
		"a standby that is behind stays one": {cluster.PairAlone, answers{""}, answers{follows}, "", never},
		"joining needs the earlier commits": {cluster.PairJoining, answers{leads}, answers{"0 standby 9 no", follows},
			cluster.PairInSync, 1},
		"the leader's lease runs out": {cluster.PairFencing, answers{""}, answers{follows}, cluster.PairPromoting, 5},
		"the standby's lease runs out": {cluster.PairFencing, answers{""},
			answers{follows, follows, "0 standby 11 no"}, cluster.PairPromoting, 7},
		"the standby does not detach": {cluster.PairFencing, answers{""}, answers{"1 it still follows"}, "", never},
		"a switch needs the whole log": {cluster.PairSwitching, answers{"0 stopped 11 no"},
			answers{follows, "0 standby 11 no"}, cluster.PairPromoting, 1},
		"a switch after a crash is undone": {cluster.PairSwitching, answers{"0 stopped -1 no"}, answers{follows}, cluster.PairAlone, 10},
		"restored: the roles are the same": {cluster.PairUnconfirmed, answers{"0 recalled 7 leased"},
			answers{"0 recalled 7 follow"}, cluster.PairAlone, 0},
		"restored: the roles were swapped": {cluster.PairUnconfirmed, answers{"0 recalled 7 follow"},
			answers{"0 recalled 7 leased"}, cluster.PairPromoting, 0},
		"restored: the primary missed all": {cluster.PairUnconfirmed, answers{"0 recalled 1 leased"},
			answers{"0 recalled 7 free"}, cluster.PairPromoting, 0},
		"restored: two failovers since": {cluster.PairUnconfirmed, answers{"0 recalled 9 free"},
			answers{"0 recalled 7 leased"}, cluster.PairAlone, 0},
		"restored: a handover broke off": {cluster.PairUnconfirmed, answers{"0 recalled 7 detach"},
			answers{"0 recalled 7 stop"}, cluster.PairPromoting, 0},
		"restored: the last primary is empty": {cluster.PairUnconfirmed, answers{"0 recalled 7 follow"},
			answers{"0 recalled 0 stop"}, "", never},
		"the primary is empty": {cluster.PairInSync, answers{"0 empty -1 no"}, answers{follows}, cluster.PairFencing, 0},
		"commits wait for the standby": {cluster.PairInSync, answers{leads, "0 stalled 0 no"}, answers{follows},
			cluster.PairAlone, 3},
		"a standby that is stuck copies": {cluster.PairAlone, answers{"0 primary 10 no system=1"},
			answers{follows + " system=1"}, cluster.PairAlone, 60},
		"another database is not copied": {cluster.PairAlone, answers{"0 primary 10 no system=2"},
			answers{follows + " system=1"}, "", never},
		"joining does not last":            {cluster.PairJoining, answers{"2 no socket"}, answers{follows}, cluster.PairAlone, 30},
		"restored: only a standby answers": {cluster.PairUnconfirmed, answers{""}, answers{"0 recalled 1 follow"}, "", never},
		"restored: only a primary answers": {cluster.PairUnconfirmed, answers{"0 recalled 1 leased"}, answers{""}, "", never},
	} {
		began := time.Unix(1e9, 0)
		v := View{Pair: &cluster.Pair{Phase: c.from, Version: 1}, Primary: NewMember(began), Standby: NewMember(began), Began: began}
		second, to := 0, cluster.PairPhase("")
		for ; second < never; second++ {
			v.Now = began.Add(time.Duration(second) * time.Second)
			for m, all := range map[*Member]answers{&v.Primary: c.primary, &v.Standby: c.standby} {
				if answer := all[min(second, len(all)-1)]; answer != "" {
					*m = m.Observe(ReadStatus(answer), 1, v.Now)
				}
			}
			if to = v.Next().Phase; to != "" {
				break
			}
		}
		if to != c.to || second != c.second || to != "" && !c.from.CanTransitionTo(to) {
			t.Errorf("%s: %q after %d s, want %q after %d s", name, to, second, c.to, c.second)
		}
	}
}

// settled returns the view of a pair in sync whose members have just responded, and whose log has been idle.
func settled(change func(*View)) View {
	began := time.Unix(1e9, 0)
	v := View{Pair: &cluster.Pair{Phase: cluster.PairInSync, Version: 1, Seeded: true}, Began: began, Now: began.Add(time.Hour)}
	hear := func(response string) Member {
		return NewMember(began).Probed(DiskOK, began).Observe(ReadStatus(response), 1, began).Observe(ReadStatus(response), 1, v.Now)
	}
	v.Primary, v.Standby = hear("0 primary 30 yes"), hear("0 standby 10 no commit=1000000000")
	change(&v)
	return v
}

func TestFaultsOfThePrimary(t *testing.T) {
	agentStopped := func(v *View) { v.Primary.Alive, v.Primary.LastResponse, v.Standby.Moved = v.Began, v.Began, v.Now }
	for name, c := range map[string]struct {
		change func(*View)
		want   cluster.PairPhase
	}{
		"its disk hangs":      {func(v *View) { v.Primary.Disk = DiskHung }, cluster.PairFencing},
		"its disk is full":    {func(v *View) { v.Primary.Disk = DiskFull }, cluster.PairSwitching},
		"both disks are full": {func(v *View) { v.Primary.Disk, v.Standby.Disk = DiskFull, DiskFull }, ""},
		"failover is paused":  {func(v *View) { v.Primary.Disk, v.Pair.Paused = DiskFull, true }, ""},
		"it cannot stop on that disk": {func(v *View) {
			v.Primary.Disk, v.Pair.Phase, v.Began = DiskFull, cluster.PairSwitching, v.Now.Add(-downTime)
		}, cluster.PairFencing},
		"its node drains":           {func(v *View) { v.Draining, v.Pair.Paused = true, true }, cluster.PairSwitching},
		"paas stops, it yields":     {func(v *View) { agentStopped(v); v.Yields = true }, cluster.PairSwitching},
		"paas stops, commits wait":  {func(v *View) { agentStopped(v); v.Pair.Sync = true }, cluster.PairFencing},
		"paas stops, it would lose": {agentStopped, ""},
	} {
		if got := settled(c.change).Next().Phase; got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

func TestAPromotionReportsItsLoss(t *testing.T) {
	for want, change := range map[string]func(*cluster.Pair){
		"the standby had every confirmed commit": func(p *cluster.Pair) { p.Sync = true },
		"commits after 2001-09-09 01:46:40 UTC may be lost": func(p *cluster.Pair) {
			p.Sync, p.Forced = true, true
		},
		"commits after 2001-09-09 01:46:40 UTC may be lost (at least 20 bytes of log)": func(*cluster.Pair) {},
	} {
		step := settled(func(v *View) { v.Pair.Phase = cluster.PairFencing; change(v.Pair) }).Next()
		if step.Failover == nil || step.Failover.String() != want {
			t.Errorf("got %+v, want %q", step, want)
		}
	}
}

func TestTheLeaseFollowsTheHosts(t *testing.T) {
	slow := func(v *View, took time.Duration, ago ...time.Duration) {
		for _, d := range ago {
			v.Primary = v.Primary.Renewed(took, v.Now.Add(-d))
		}
	}
	const s = time.Second
	for name, c := range map[string]struct {
		change       func(*View)
		lease, fence time.Duration
	}{
		"one slow renewal":      {func(v *View) { slow(v, 2*s, 0) }, 4 * s, 4 * s},
		"two in a minute":       {func(v *View) { slow(v, 2*s, 30*s, 0) }, 12 * s, 12 * s},
		"two very slow ones":    {func(v *View) { slow(v, 3*s, 30*s, 0) }, 40 * s, 40 * s},
		"raft is slow":          {func(v *View) { v.RaftFactor = 3 }, 12 * s, 12 * s},
		"slow not long ago":     {func(v *View) { v.Pair.Lease = 12 * s; slow(v, s, 200*s) }, 12 * s, 12 * s},
		"calm again":            {func(v *View) { v.Pair.Lease = 40 * s }, 12 * s, 40 * s},
		"the primary confirms":  {func(v *View) { v.Pair.Fence = 12 * s }, 4 * s, 4 * s},
		"the primary is silent": {func(v *View) { v.Pair.Fence, v.Primary.Version = 12*s, 0 }, 4 * s, 12 * s},
	} {
		if lease, fence, _ := settled(c.change).NextLease(); lease != c.lease || fence != c.fence {
			t.Errorf("%s: lease %s and fence %s, want %s and %s", name, lease, fence, c.lease, c.fence)
		}
	}
}

func TestEveryPhaseHasAWayOut(t *testing.T) {
	for _, phase := range []cluster.PairPhase{cluster.PairAlone, cluster.PairJoining, cluster.PairSwitching, cluster.PairFencing,
		cluster.PairPromoting, cluster.PairEnding, cluster.PairUnconfirmed} {
		p := &cluster.Pair{Phase: phase}
		_, refusal := TakeOver("db", p, false)
		for _, err := range []error{refusal, MayRemove("db", p, false, false)} {
			if e, ok := errors.AsType[*cluster.Error](err); !ok || !strings.Contains(e.Hint, "paas databases fail-over db --accept-loss") {
				t.Errorf("%s: the refusal is %#v", phase, err)
			}
		}
		if next, err := TakeOver("db", p, true); err != nil || !phase.CanTransitionTo(next) && phase != next {
			t.Errorf("%s: --accept-loss leads to %q, %v", phase, next, err)
		}
	}
}

func FuzzReadStatus(f *testing.F) {
	f.Add("0 standby 10 no commit=17 system=7 rejoined=3 lost=2")
	f.Add("1 primary 10 yes")
	f.Fuzz(func(t *testing.T, response string) {
		if s := ReadStatus(response); !strings.HasPrefix(response, "0") && s.State != Down && s.State != Busy {
			t.Errorf("the failure %q is read as %+v", response, s)
		}
	})
}

func TestPlannedRestartsChangeNoPair(t *testing.T) {
	for name, c := range map[string]struct {
		primaryRestarts, hostDies bool
		want                      cluster.PairPhase
	}{
		"paas restarts on the primary's node": {true, false, ""},
		"paas restarts on the standby's node": {false, false, ""},
		"the primary's host dies meanwhile":   {true, true, cluster.PairFencing},
		"the standby's host dies meanwhile":   {false, true, cluster.PairAlone},
	} {
		began := time.Unix(1e9, 0)
		v := View{Pair: &cluster.Pair{Phase: cluster.PairInSync, Version: 1, Sync: true}, Began: began, Yields: true,
			Primary: NewMember(began), Standby: NewMember(began),
			PrimaryRestarts: c.primaryRestarts, StandbyRestarts: !c.primaryRestarts}
		var got cluster.PairPhase
		for second := 0; second < 200 && got == ""; second++ {
			v.Now = began.Add(time.Duration(second) * time.Second)
			primary, standby := fmt.Sprintf("0 primary %d yes", second), fmt.Sprintf("0 standby %d no", second)
			if c.hostDies && second > 0 {
				primary, standby = "0 primary 0 no", "0 standby 0 no"
			}
			if !v.PrimaryRestarts || second == 0 {
				v.Primary = v.Primary.Observe(ReadStatus(primary), 1, v.Now)
			}
			if !v.StandbyRestarts || second == 0 {
				v.Standby = v.Standby.Observe(ReadStatus(standby), 1, v.Now)
			}
			got = v.Next().Phase
		}
		if got != c.want {
			t.Errorf("%s: the pair moves to %q, want %q", name, got, c.want)
		}
	}
}
