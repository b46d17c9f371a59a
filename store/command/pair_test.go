package command

import (
	"strings"
	"testing"
	"time"

	"paas/cluster"
)

const firstHost, secondHost = "aaaaaaaaaaaaaaaa", "bbbbbbbbbbbbbbbb"

// withPair has a service with its primary on firstHost and its standby on secondHost.
func withPair(t *testing.T) *replica {
	r := withApp(t)
	r.withNode(firstHost)
	r.withNode(secondHost)
	r.must(CreateService{By: by(2), Name: "db", Service: postgres, Path: "/data", Node: firstHost})
	release := r.must(CreateRelease{By: by(2), App: "db", Description: "Deploy", Image: testImage,
		Processes: processes(postgres.Process(), postgres.Standby())})
	r.end(2, release.Deployment, cluster.DeploymentSucceeded)
	r.refuse(SetStandby{By: by(3), App: "db", Node: firstHost}, cluster.KindConflict, "standby")
	r.must(SetStandby{By: by(3), App: "db", Node: secondHost})
	return r
}

func (r *replica) move(phase cluster.PairPhase) MovePair {
	return MovePair{By: by(4), App: "db", Version: r.app("db").Pair.Version, Phase: phase}
}

func TestAFailoverSwapsRolesOnlyAfterAFence(t *testing.T) {
	r := withPair(t)
	late := r.move(cluster.PairAlone)
	for _, phase := range []cluster.PairPhase{cluster.PairJoining, cluster.PairInSync, cluster.PairFencing} {
		r.refuse(r.move(cluster.PairPromoting), cluster.KindConflict, "standby")
		r.must(r.move(phase))
	}
	r.refuse(late, cluster.KindConflict, "standby")
	r.refuse(SetStandby{By: by(4), App: "db", Sync: true}, cluster.KindConflict, "standby")
	for _, phase := range []cluster.PairPhase{cluster.PairPromoting, cluster.PairAlone, cluster.PairEnding, cluster.PairEnded} {
		r.must(r.move(phase))
	}
	db := r.app("db")
	data, _ := r.state.Volume("db", postgres.Volume())
	left, _ := r.state.Volume("db", postgres.StandbyVolume())
	if data.Node != secondHost || data.Process != db.Service.Process() || left.Attached() || db.Pair != nil ||
		db.Quantity(db.Service.Standby()) != 0 {
		t.Errorf("service %+v has the volumes %+v and %+v", db, data, left)
	}
}

func TestARestoredRecordTakesEitherPrimary(t *testing.T) {
	for _, phase := range []cluster.PairPhase{cluster.PairAlone, cluster.PairPromoting} {
		r := withPair(t)
		r.state = withUnconfirmedPairs(r.state)
		r.refuse(SetStandby{By: by(4), App: "db", Sync: true}, cluster.KindConflict, "standby")
		r.refuse(r.move(cluster.PairFencing), cluster.KindConflict, "standby")
		r.must(r.move(phase))
		if db := r.app("db"); db.Pair.Copy != 0 || db.Service.Swapped != (phase == cluster.PairPromoting) {
			t.Errorf("%s: %+v, %+v", phase, db.Pair, db.Service)
		}
	}
}

func (r *replica) moveThrough(phases ...cluster.PairPhase) {
	for _, phase := range phases {
		r.must(r.move(phase))
	}
}

func TestAPauseRefusesAFailoverThatWasDecidedBefore(t *testing.T) {
	r := withPair(t)
	r.refuse(PauseFailover{By: by(4), App: "blog", Paused: true}, cluster.KindConflict, "service")
	r.moveThrough(cluster.PairJoining, cluster.PairInSync)
	decided := r.move(cluster.PairFencing)
	r.must(PauseFailover{By: by(4), App: "db", Paused: true})
	r.same(PauseFailover{By: by(4), App: "db", Paused: true})
	r.refuse(decided, cluster.KindConflict, "standby")
	r.moveThrough(cluster.PairAlone)
	if p := r.app("db").Pair; !p.Paused || !p.Seeded {
		t.Errorf("the pair is %+v", p)
	}
}

func TestOnlyANewLeaseIsANewOrder(t *testing.T) {
	r := withPair(t)
	set := func(lease, fence time.Duration) SetLease {
		return SetLease{By: by(4), App: "db", Version: r.app("db").Pair.Version, Lease: lease, Fence: fence}
	}
	r.refuse(set(12*time.Second, 4*time.Second), cluster.KindInvalid, "standby")
	longer := set(12*time.Second, 12*time.Second)
	r.must(longer)
	r.refuse(longer, cluster.KindConflict, "standby")
	r.must(set(4*time.Second, 12*time.Second))
	confirmed := set(4*time.Second, 4*time.Second)
	r.must(confirmed)
	if p := r.app("db").Pair; p.Version != confirmed.Version || p.FenceTime() != cluster.PairLease {
		t.Errorf("the pair is %+v", p)
	}
}

func TestALossIsCountedOnceForItsOwnFailover(t *testing.T) {
	r := withPair(t)
	failOver := func() CountLoss {
		r.moveThrough(cluster.PairFencing)
		promote := r.move(cluster.PairPromoting)
		promote.Failover = &cluster.Failover{LostBytes: 100}
		if !r.app("db").Pair.Forced {
			t.Error("a failover from alone is not marked as forced")
		}
		r.must(promote)
		count := CountLoss{By: by(5), App: "db", Version: r.app("db").Pair.Version, Commits: 3}
		r.moveThrough(cluster.PairAlone)
		return count
	}
	count := failOver()
	r.must(count)
	r.same(count)
	if got := r.app("db").Pair.Failover.String(); got != "commits lost: 3" {
		t.Errorf("the report is %q", got)
	}
	count = failOver()
	r.moveThrough(cluster.PairJoining, cluster.PairInSync, cluster.PairSwitching, cluster.PairPromoting)
	r.same(count)
}

// Servers of level 3 stop at a field that they do not know, and must compute the same state.
func TestPairsStayReadableBelowLevel4(t *testing.T) {
	r := withPair(t)
	d := r.state.Draft(r.state.Index())
	settings := *r.state.Settings()
	settings.FeatureLevel = cluster.LevelRecovery - 1
	d.PutSettings(settings)
	r.state = d.State()
	r.moveThrough(cluster.PairJoining, cluster.PairFencing)
	if p := r.app("db").Pair; p.Seeded || p.Forced {
		t.Errorf("the pair is %+v", p)
	}
	if level := levelNeeded(MovePair{Failover: &cluster.Failover{}}); level != cluster.LevelRecovery {
		t.Errorf("a move with a report needs level %d", level)
	}
}

func TestRemovalOfANodeNamesTheRoleOfItsDatabase(t *testing.T) {
	r := withPair(t)
	r.moveThrough(cluster.PairFencing, cluster.PairPromoting, cluster.PairAlone)
	for name, want := range map[cluster.VolumeName]string{
		postgres.Volume():        "paas databases fail-over db",
		postgres.StandbyVolume(): "paas volumes destroy postgres-17-standby -a db",
	} {
		v, _ := r.state.Volume("db", name)
		placed := &cluster.Allocation{App: "db", Mounts: []cluster.Mount{{Volume: v.ID, Name: "name-at-placement"}}}
		if got := r.state.EvacuationAdvice(r.state.MountedVolume(placed)); !strings.Contains(got, want) {
			t.Errorf("%s: %q, want %q", name, got, want)
		}
	}
}

func TestAPairThatLostBothVolumesCanStartEmpty(t *testing.T) {
	r := withPair(t)
	r.moveThrough(cluster.PairJoining, cluster.PairInSync)
	primary, _ := r.state.Volume("db", postgres.Volume())
	accept := AcceptVolumeLoss{By: by(6), App: "db", ID: primary.ID}
	if e := r.refuse(accept, cluster.KindConflict, "standby"); !strings.Contains(e.Hint, "standby db off --accept-loss") {
		t.Errorf("the hint is %q", e.Hint)
	}
	r.moveThrough(cluster.PairEnding)
	r.must(accept)
	if r.app("db").Pair.IsSeeded() {
		t.Error("the empty primary would refuse its order")
	}
}
