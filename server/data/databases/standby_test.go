package databases

import (
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/server/data/datatest"
)

func changingStandby(in api.ChangeStandby) func(*world) error {
	return func(w *world) error { return datatest.ErrorOf(w.manager.ChangeStandby(w.Context(), "db", in, nil)) }
}

// changeStandby returns the progress of an action that must succeed.
func (w *world) changeStandby(action string) string {
	w.T.Helper()
	var out datatest.Output
	w.Must(datatest.ErrorOf(w.manager.ChangeStandby(w.Context(), "db", api.ChangeStandby{Action: action}, out.Add)))
	return out.String()
}

func (w *world) addStandby() { w.changeStandby(api.StandbyAsync) }

func (w *world) wantPrimaryOn(n *datatest.Node) {
	w.T.Helper()
	if got := w.dataOf("db").Node; got != n.ID {
		w.T.Errorf("the primary is on node %s, want %s", got, n.ID)
	}
}

func TestANewStandbyIsInSyncOnAnotherNode(t *testing.T) {
	withWorld(t, func(w *world) {
		w.addDatabase()
		w.WantText(w.changeStandby(api.StandbyAsync), "fewer than 3 servers")
		db := w.App("db")
		if db.Pair.Phase != cluster.PairInSync {
			w.T.Errorf("the pair is %s", db.Pair.Phase)
		}
		if got := w.VolumeOf("db", db.Service.StandbyVolume()).Node; got != w.B.ID {
			w.T.Errorf("the standby is on node %s", got)
		}
	})
}

func TestAFailoverSwapsTheRoles(t *testing.T) {
	withWorld(t, func(w *world) {
		w.addDatabase()
		w.addStandby()
		w.WantText(w.changeStandby(api.StandbyFailOver), "the primary of db is now on b")
		w.wantPrimaryOn(w.B)
	})
}

func TestTheStandbyTakesOverFromALostNodeUnlessThatIsPaused(t *testing.T) {
	withWorld(t, func(w *world) {
		w.addDatabase()
		w.addStandby()
		w.changeStandby(api.StandbyPause)
		w.Lose(w.A)
		datatest.Pass(time.Minute)
		w.wantPrimaryOn(w.A)
		w.changeStandby(api.StandbyResume)
		w.Await("the standby takes over", func(*cluster.State) bool { return w.dataOf("db").Node == w.B.ID })
	})
}

func TestARemovedStandbyLeavesItsData(t *testing.T) {
	withWorld(t, func(w *world) {
		w.addDatabase()
		w.addStandby()
		name := w.App("db").Service.StandbyVolume()
		w.Write(w.VolumeOf("db", name), "rows")
		w.WantText(w.changeStandby(api.StandbyOff), "paas volumes destroy "+string(name))
		left := w.VolumeOf("db", name)
		if w.Store.State().HolderOf(left) != nil {
			w.T.Error("the standby still runs when the request ends")
		}
		if got := w.Read(left); got != "rows" {
			w.T.Errorf("its volume has %q", got)
		}
	})
}

func TestARefusedChangeOfTheStandbyChangesNothing(t *testing.T) {
	action := func(action string) func(*world) error { return changingStandby(api.ChangeStandby{Action: action}) }
	conflict := cluster.KindConflict
	testRefusals(t, (*world).addDatabase, map[string]refusal{
		"failover without one": {nil, action(api.StandbyFailOver), conflict, "has no standby"},
		"removal without one":  {nil, action(api.StandbyOff), conflict, "has no standby"},
		"no other node":        {func(w *world) { w.Lose(w.B) }, action(api.StandbyAsync), cluster.KindUnplaceable, "no node has room"},
		"failover to an absent one": {func(w *world) {
			w.addStandby()
			w.B.Disconnect()
		}, action(api.StandbyFailOver), conflict, "it is not running"},
		"its former data is on a lost node": {func(w *world) {
			w.addStandby()
			w.changeStandby(api.StandbyOff)
			w.Lose(w.B)
		}, action(api.StandbyAsync), conflict, "discard that data first"},
		"reset of a pair": {(*world).addStandby, func(w *world) error {
			reset := api.CopyVolume{Action: api.CopyRestore, InPlace: true, Empty: true}
			return datatest.ErrorOf(w.copies.CopyVolume(w.Context(), "db", w.dataOf("db").Name, reset, nil))
		}, conflict, "it has a standby"},
	})
}
