package databases

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/server/control"
	"paas/server/data/datatest"
	"paas/services"
	"paas/store/command"
)

func beginning() api.UpgradeService {
	return api.UpgradeService{Action: api.UpgradeBegin, Version: "18"}
}

func upgrading(in api.UpgradeService) func(*world) error {
	return func(w *world) error { return datatest.ErrorOf(w.manager.UpgradeService(w.Context(), "db", in, nil)) }
}

// upgrade returns the progress of a step that must succeed.
func (w *world) upgrade(in api.UpgradeService) string {
	w.T.Helper()
	var out datatest.Output
	w.Must(datatest.ErrorOf(w.manager.UpgradeService(w.Context(), "db", in, out.Add)))
	return out.String()
}

func (w *world) switchApps() { w.upgrade(api.UpgradeService{Action: api.UpgradeSwitch}) }

// addUpgrade links blog to db, which replicates to db-18.
func (w *world) addUpgrade() {
	w.T.Helper()
	w.addLinkedDatabase()
	w.upgrade(beginning())
}

// wantServing checks that blog uses a database, and that this admits it.
func (w *world) wantServing(want cluster.AppName) {
	w.T.Helper()
	if got := w.App("blog").Links[0].To; got != want {
		w.T.Errorf("the app uses %s, want %s", got, want)
	}
	if w.servers.get(want).closed {
		w.T.Errorf("%s refuses connections", want)
	}
}

func (w *world) awaitReplication(want api.ReplicationState) {
	w.T.Helper()
	w.Await("the replication is "+string(want), func(st *cluster.State) bool {
		r := w.manager.Replication(st, w.App("db-18"))
		return r != nil && r.State == want
	})
}

func (w *world) awaitUpgradeEnd() {
	w.T.Helper()
	w.Await("the upgrade has ended", func(*cluster.State) bool { return w.App("db").Upgrade == nil && w.App("db-18").Upgrade == nil })
}

func TestOnlyTheServingDatabaseOfAnUpgradeAdmitsApps(t *testing.T) {
	withWorld(t, func(w *world) {
		w.addUpgrade()
		w.wantLogins("db-18", w.loginOf("db"))
		for _, roles := range [][2]cluster.AppName{{"db", "db-18"}, {"db-18", "db"}, {"db", "db-18"}} {
			w.wantServing(roles[0])
			if !w.servers.get(roles[1]).closed {
				w.T.Errorf("%s admits apps while %s serves", roles[1], roles[0])
			}
			w.switchApps()
		}
		w.WantText(w.upgrade(api.UpgradeService{Action: api.UpgradeFinish}), "paas databases destroy db")
		w.wantServing("db-18")
		for _, name := range []cluster.AppName{"db", "db-18"} {
			if w.servers.get(name).replicates {
				w.T.Errorf("%s still replicates", name)
			}
		}
	})
}

func TestAnUpgradeThatCannotBeginCreatesNothing(t *testing.T) {
	with := func(edit func(*api.UpgradeService)) func(*world) error {
		in := beginning()
		edit(&in)
		return upgrading(in)
	}
	begin, invalid, conflict := upgrading(beginning()), cluster.KindInvalid, cluster.KindConflict
	testRefusals(t, (*world).addDatabase, map[string]refusal{
		"same version":    {nil, with(func(in *api.UpgradeService) { in.Version = "17" }), invalid, "can be upgraded only to 18"},
		"with extensions": {nil, with(func(in *api.UpgradeService) { in.Extensions = []string{"pgvector"} }), invalid, "cannot add extensions"},
		"name in use":     {nil, with(func(in *api.UpgradeService) { in.Name = "blog" }), conflict, "--as blog-2"},
		"switch first":    {nil, upgrading(api.UpgradeService{Action: api.UpgradeSwitch}), conflict, "is not being upgraded"},
		"twice":           {func(w *world) { w.upgrade(beginning()) }, with(func(in *api.UpgradeService) { in.Name = "next" }), conflict, "db-18"},
		"table without a key": {func(w *world) { w.servers.setFaults(faults{obstacle: "the table logs, which has no primary key"}) },
			begin, conflict, "--version 18 --offline"},
		"unfinished rotation": {func(w *world) {
			w.servers.setFaults(faults{failing: services.Logins})
			w.WantError(w.rotate(), conflict, "password")
		}, begin, conflict, "paas databases rotate db"},
		"data of an earlier attempt": {func(w *world) {
			w.Must(w.create(api.CreateService{Name: "db-18", Version: "18"}))
			w.Propose(command.DestroyApp{By: control.Platform(), Name: "db-18"})
			w.Await("it is gone", func(st *cluster.State) bool { return st.LookupApp("db-18") == nil })
		}, begin, conflict, "left its data"},
		"Valkey": {func(w *world) { w.Must(w.create(api.CreateService{Name: "cache", Kind: "valkey"})) }, func(w *world) error {
			return datatest.ErrorOf(w.manager.UpgradeService(w.Context(), "cache", api.UpgradeService{Action: api.UpgradeBegin, Version: "9"}, nil))
		}, invalid, "paas databases export cache"},
	})
}

func TestABlockedSwitchLeavesTheAppsWhereTheyAre(t *testing.T) {
	for name, c := range map[string]struct {
		faults faults
		text   string
	}{
		"lost row":            {faults{lostRows: 1}, "has 100 rows in db, but 99 in db-18"},
		"new obstacle":        {faults{obstacle: "the table logs"}, "logical replication cannot copy the table logs"},
		"session of an app":   {faults{lockHolder: "42 90 false psql"}, "paas databases locks db-18 --cancel 42"},
		"session of an admin": {faults{lockHolder: "42 90 true psql"}, "pg_terminate_backend(42)"},
		"failed takeover":     {faults{failing: services.Takeover}, "apps still use db"},
		"slow takeover":       {faults{slow: services.Takeover}, "did not finish within 15s"},
	} {
		inWorld(t, name, func(w *world) {
			w.addUpgrade()
			w.servers.setFaults(c.faults)
			w.WantError(upgrading(api.UpgradeService{Action: api.UpgradeSwitch})(w), cluster.KindConflict, c.text)
			w.wantServing("db")
			if got := w.App("db").Upgrade.Phase; got != cluster.UpgradeFollowing {
				w.T.Errorf("the upgrade is %s", got)
			}
		})
	}
}

func TestALostRowIsRememberedUntilTheDataIsCopiedAgain(t *testing.T) {
	withWorld(t, func(w *world) {
		w.addUpgrade()
		w.awaitReplication(api.ReplicationWorks)
		w.servers.setFaults(faults{lostRows: 1})
		w.WantError(upgrading(api.UpgradeService{Action: api.UpgradeSwitch})(w), cluster.KindConflict, "public.items")
		w.changeLeader()
		w.awaitReplication(api.ReplicationBroken)
		unconfirmed := upgrading(api.UpgradeService{Action: api.UpgradeCopy, Confirm: "db"})
		w.WantRefusal(func() error { return unconfirmed(w) }, cluster.KindInvalid, "deletes all data in db-18")
		w.upgrade(api.UpgradeService{Action: api.UpgradeCopy, Confirm: "db-18"})
		w.awaitReplication(api.ReplicationWorks)
		w.switchApps()
		w.wantServing("db-18")
	})
}

func TestANewLeaderUndoesASwitchThatWasInterrupted(t *testing.T) {
	withWorld(t, func(w *world) {
		w.addUpgrade()
		w.Lead() // the old leader's loops end in the middle of its switch
		w.Must(w.manager.moveUpgrade(w.Context(), "db", cluster.UpgradeFollowing, cluster.UpgradeSwitching))
		w.Must(w.manager.take(w.Context(), upgradeStep{"db", services.Close, ""}, upgradeStep{"db-18", services.Takeover, ""}))
		w.changeLeader()
		datatest.Pass(5 * time.Second)
		w.wantServing("db")
		if !w.servers.get("db-18").closed {
			w.T.Error("both databases admit apps")
		}
	})
}

func TestAFailedFirstCopyEndsTheUpgradeAndKeepsTheLogs(t *testing.T) {
	withWorld(t, func(w *world) {
		w.addLinkedDatabase()
		w.servers.setFaults(faults{failing: services.Subscribe})
		var out datatest.Output
		_, err := w.manager.UpgradeService(w.Context(), "db", beginning(), out.Add)
		w.WantError(err, cluster.KindConflict, upgradeFailed)
		w.WantText(out.String(), "db-18 has an incomplete copy")
		w.awaitUpgradeEnd()
		w.wantServing("db")
		if w.servers.get("db").replicates {
			w.T.Error("db keeps its log for the copy")
		}
	})
}

func TestADifferenceStopsTheFinishOnlyAfterASwitch(t *testing.T) {
	for switches := range 3 {
		inWorld(t, fmt.Sprint(switches, " switches"), func(w *world) {
			w.addUpgrade()
			for range switches {
				w.switchApps()
			}
			w.servers.setFaults(faults{lostRows: 1})
			if switches > 0 {
				w.WantError(upgrading(api.UpgradeService{Action: api.UpgradeFinish})(w), cluster.KindConflict, "public.items")
			}
			output := w.upgrade(api.UpgradeService{Action: api.UpgradeFinish, SkipComparison: switches > 0})
			w.WantText(output, "until you are sure that no data is missing")
		})
	}
}

func TestAnUpgradeExpiresOnlyIfTheDatabasesAreTheSame(t *testing.T) {
	for lostRows := range 2 {
		inWorld(t, fmt.Sprint(lostRows, " lost rows"), func(w *world) {
			w.addUpgrade()
			w.switchApps()
			w.servers.setFaults(faults{lostRows: lostRows})
			// A change of the phase starts the window again, at the time of its command.
			by := control.Platform()
			by.At = by.At.Add(-cluster.UpgradeRollbackWindow)
			w.Lead()
			w.Propose(command.MoveUpgrade{By: by, App: "db-18", From: cluster.UpgradeFollowing, To: cluster.UpgradeSwitching},
				command.MoveUpgrade{By: by, App: "db-18", From: cluster.UpgradeSwitching, To: cluster.UpgradeFollowing})
			w.changeLeader()
			datatest.Pass(10 * time.Second)
			if ended := w.App("db-18").Upgrade == nil; ended != (lostRows == 0) {
				w.T.Errorf("the upgrade has ended: %t", ended)
			}
			if lostRows > 0 {
				w.awaitReplication(api.ReplicationBroken)
			}
		})
	}
}

func TestAnOfflineUpgradeSwitchesOnlyIfTheCopyIsComplete(t *testing.T) {
	for name, c := range map[string]struct {
		faults  faults
		failure string
		serving cluster.AppName
	}{
		"complete":    {faults{}, "<nil>", "db-18"},
		"lost row":    {faults{lostRows: 1}, "public.items", "db"},
		"failed dump": {faults{failing: services.DumpToOther}, upgradeFailed, "db"},
	} {
		inWorld(t, name, func(w *world) {
			w.addLinkedDatabase()
			w.servers.setFaults(c.faults)
			in := beginning()
			in.Offline = true
			w.WantText(fmt.Sprint(upgrading(in)(w)), c.failure)
			w.wantServing(c.serving)
			if u := w.App(c.serving).Upgrade; u != nil {
				w.T.Errorf("the upgrade continues: %+v", u)
			}
		})
	}
}

func TestAnUpgradeSaysThatItLeavesTheOfferedDisk(t *testing.T) {
	withWorld(t, func(w *world) {
		w.A.Offer("/mnt/big")
		w.Must(w.create(api.CreateService{Disk: "/mnt/big"}))
		w.WantText(w.upgrade(beginning()), "db-18 is created on the default disk")
	})
}

func TestOnlyAKnownExtensionIsAddedOutsideAnUpgrade(t *testing.T) {
	extend := func(names ...string) func(*world) error {
		return upgrading(api.UpgradeService{Action: api.UpgradeExtend, Extensions: names})
	}
	testRefusals(t, (*world).addDatabase, map[string]refusal{
		"none":              {nil, extend(), cluster.KindInvalid, "none was specified"},
		"unknown":           {nil, extend("magic"), cluster.KindInvalid, "magic"},
		"during an upgrade": {func(w *world) { w.upgrade(beginning()) }, extend("pgvector"), cluster.KindConflict, "no extension was added"},
	})
	inWorld(t, "built", func(w *world) {
		w.addDatabase()
		w.Must(extend("pgvector")(w))
		if got := w.App("db").Service.Extensions; !slices.Equal(got, []string{"pgvector"}) {
			w.T.Errorf("the extensions are %v", got)
		}
	})
}
