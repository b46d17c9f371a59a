package databases

import (
	"context"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/server/control"
	"paas/server/data/datatest"
	"paas/services"
	"paas/store/command"
)

// addBackedUpValkey creates db with a backup of the data "old", and then changes that to "new".
func (w *world) addBackedUpValkey() {
	w.T.Helper()
	w.Must(w.create(api.CreateService{Kind: "valkey", Node: "a"}))
	w.Write(w.dataOf("db"), "old")
	w.BackUp(w.dataOf("db"))
	w.Write(w.dataOf("db"), "new")
}

// startRestore returns when the restore of db as copy is writing to node b.
func (w *world) startRestore() *datatest.Request {
	w.B.SetFaults(datatest.Faults{SlowWrites: true})
	m, in := w.manager, api.CreateService{Name: "copy", From: "db", Node: "b"}
	r := w.Start(func(ctx context.Context) error { return datatest.ErrorOf(m.CreateService(ctx, in, nil)) })
	datatest.Pass(3 * time.Second)
	return r
}

func TestARestoreGetsTheLatestDataAndItsOwnLogin(t *testing.T) {
	withWorld(t, func(w *world) {
		w.addBackedUpValkey()
		request := w.startRestore()
		w.clearFaults()
		w.Must(request.Wait())
		w.wantData("copy", "new")
		w.wantData("db", "new")
		w.wantLogins("copy", w.loginOf("copy"))
		if w.loginOf("copy") == w.loginOf("db") {
			w.T.Error("the copy has the password of its original")
		}
		if got := planOf(w.Store.State(), "copy").Name; got != "tiny" {
			w.T.Errorf("the copy has the plan %s, not that of its original", got)
		}
	})
}

func TestARestoreOfAnEarlierTimeGetsTheBackupBeforeIt(t *testing.T) {
	withWorld(t, func(w *world) {
		w.addBackedUpValkey()
		datatest.Pass(2 * time.Second)
		earlier := time.Now()
		datatest.Pass(2 * time.Second)
		w.BackUp(w.dataOf("db"))
		w.Must(w.create(api.CreateService{Name: "copy", From: "db", To: earlier}))
		w.wantData("copy", "old")
	})
}

func TestARestoreNeedsNoRegistry(t *testing.T) {
	withWorld(t, func(w *world) {
		w.addBackedUpValkey()
		recipe, err := services.Find("valkey")
		w.Must(err)
		w.BrokenImage = recipe.ImageOf(w.App("db").Service.Version)
		w.Must(w.create(api.CreateService{Name: "copy", From: "db"}))
	})
}

func TestANewLeaderFinishesARestore(t *testing.T) {
	withWorld(t, func(w *world) {
		w.addBackedUpValkey()
		request := w.startRestore()
		w.changeLeader()
		w.WantError(request.Wait(), cluster.KindUnavailable, "continues in the background")
		w.clearFaults()
		w.AwaitEvent("the restore of database copy finished")
		w.wantData("copy", "new")
		w.wantLogins("copy", w.loginOf("copy"))
	})
}

func TestARestoreThatCannotFinishLeavesNothing(t *testing.T) {
	for name, fault := range map[string]func(*world, *datatest.Request){
		"interrupted": func(_ *world, r *datatest.Request) { r.Interrupt() },
		"disk full":   func(w *world, _ *datatest.Request) { w.B.SetFaults(datatest.Faults{Full: true}) },
	} {
		inWorld(t, name, func(w *world) {
			w.addBackedUpValkey()
			request := w.startRestore()
			fault(w, request)
			if request.Wait() == nil {
				w.T.Error("the restore has succeeded")
			}
			if w.Store.State().LookupApp("copy") != nil {
				w.T.Error("the name is not free when the request ends")
			}
			w.awaitGone("copy")
			w.wantData("db", "new")
		})
	}
}

func TestARefusedRestoreChangesNothing(t *testing.T) {
	invalid, conflict := cluster.KindInvalid, cluster.KindConflict
	testRefusals(t, (*world).addBackedUpValkey, map[string]refusal{
		"over its original": {nil, creating(api.CreateService{From: "db"}), conflict, "never overwrites data"},
		"unknown original":  {nil, creating(api.CreateService{Name: "copy", From: "other"}), cluster.KindNotFound, "other"},
		"with a link":       {nil, creating(api.CreateService{Name: "copy", From: "db", For: "blog"}), invalid, "cannot be linked"},
		"with a limit":      {nil, creating(api.CreateService{Name: "copy", From: "db", Connections: 50}), invalid, "keeps the connection limit"},
		"no disk space":     {func(w *world) { w.LeaveFree(1) }, creating(api.CreateService{Name: "copy", From: "db"}), conflict, "disk space"},
		"node not connected": {func(w *world) { w.B.Disconnect() },
			creating(api.CreateService{Name: "copy", From: "db", Node: "b"}), cluster.KindUnavailable, "node b"},
	})
}

func TestARestoreInPlaceKeepsTheOldDataAndTheCurrentLogin(t *testing.T) {
	withWorld(t, func(w *world) {
		w.addBackedUpValkey()
		w.Must(w.rotate())
		before := w.dataOf("db")
		w.servers.forget("db") // the restored data has other logins
		w.Must(datatest.ErrorOf(w.copies.CopyVolume(w.Context(), "db", before.Name, api.CopyVolume{Action: api.CopyRestore, InPlace: true}, nil)))
		w.wantData("db", "old")
		w.wantLogins("db", w.loginOf("db"))
		if got := w.Read(before); got != "new" {
			w.T.Errorf("the former volume has %q", got)
		}
	})
}

func TestOnlyAnInterruptedRestoreOfOlderServersIsRemoved(t *testing.T) {
	withWorld(t, func(w *world) {
		service := cluster.Service{Kind: "postgres", Version: "17", Port: 5432}
		for name, restore := range map[cluster.AppName]bool{"created": false, "restored": true} {
			w.Propose(command.CreateService{By: control.Platform(), Name: name, Service: service, Path: "/data", Restore: restore})
		}
		w.awaitGone("restored")
		if w.Store.State().LookupApp("created") == nil {
			w.T.Error("a database that another request can finish was removed")
		}
	})
}
