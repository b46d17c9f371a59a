package databases

import (
	"testing"

	"paas/api"
	"paas/cluster"
	"paas/server/control"
	"paas/store/command"
)

func creating(in api.CreateService) func(*world) error {
	return func(w *world) error { return w.create(in) }
}

func TestANewDatabaseAcceptsItsLoginAndIsLinked(t *testing.T) {
	withWorld(t, func(w *world) {
		w.Must(w.create(api.CreateService{For: "blog"}))
		w.wantLogins("db", w.loginOf("db"))
		w.wantVariable("DATABASE_URL", w.urlOf("db"))
	})
}

func TestOnlyACacheGetsNoBackups(t *testing.T) {
	withWorld(t, func(w *world) {
		for name, cache := range map[cluster.AppName]bool{"store": false, "cache": true} {
			w.Must(w.create(api.CreateService{Name: name, Kind: "valkey", Cache: cache}))
			if has := w.Store.State().ArchiveOf(name, w.dataOf(name).Name) != nil; has == cache {
				w.T.Errorf("%s has backups: %t", name, has)
			}
		}
	})
}

func TestARefusedCreationChangesNothing(t *testing.T) {
	invalid, conflict := cluster.KindInvalid, cluster.KindConflict
	testRefusals(t, func(*world) {}, map[string]refusal{
		"unknown kind":         {nil, creating(api.CreateService{Kind: "oracle"}), invalid, "unknown database kind"},
		"unknown version":      {nil, creating(api.CreateService{Version: "9"}), invalid, "choose one of: 17, 18"},
		"plan too large":       {nil, creating(api.CreateService{Plan: "huge"}), cluster.KindUnplaceable, "choose a smaller one"},
		"Postgres as a cache":  {nil, creating(api.CreateService{Cache: true}), invalid, "cannot be a cache"},
		"name of an app":       {nil, creating(api.CreateService{Name: "blog"}), conflict, "blog"},
		"name of a database":   {(*world).addDatabase, creating(api.CreateService{}), conflict, "db"},
		"for an unknown app":   {nil, creating(api.CreateService{For: "shop"}), cluster.KindNotFound, "shop"},
		"disk not offered":     {nil, creating(api.CreateService{Disk: "/mnt/other"}), conflict, "no node offers /mnt/other"},
		"standby without room": {func(w *world) { w.Lose(w.B) }, creating(api.CreateService{Standby: true}), cluster.KindUnplaceable, "for a standby"},
		"variable in use": {func(w *world) { w.setVariable("DATABASE_URL", "postgres://db.example.org/app") },
			creating(api.CreateService{For: "blog"}), conflict, "--as NAME"},
		"reused data on another disk": {func(w *world) { w.A.Offer("/mnt/big") },
			creating(api.CreateService{Disk: "/mnt/big", Reuse: true}), invalid, "stays on its disk"},
	})
}

func TestADatabaseWithoutAnImageLeavesNothing(t *testing.T) {
	withWorld(t, func(w *world) {
		w.BrokenImage = "postgres:18-trixie"
		w.WantError(w.create(api.CreateService{Version: "18"}), cluster.KindBuildFailed, "cannot be pulled")
		if w.Store.State().LookupApp("db") != nil {
			w.T.Error("the database is left when the request ends")
		}
		w.awaitGone("db")
	})
}

func TestTheDataOfADestroyedDatabaseIsReusedOnlyOnRequest(t *testing.T) {
	withWorld(t, func(w *world) {
		w.addDatabase()
		data := w.dataOf("db")
		w.Write(data, "rows")
		w.Propose(command.DestroyApp{By: control.Platform(), Name: "db"})
		w.Await("the database is gone", func(st *cluster.State) bool { return st.LookupApp("db") == nil })
		w.WantRefusal(func() error { return w.create(api.CreateService{}) }, cluster.KindConflict, "--reuse")

		w.BrokenImage = "postgres:17-trixie"
		w.WantError(w.create(api.CreateService{Reuse: true}), cluster.KindBuildFailed, "cannot be pulled")
		w.BrokenImage = ""
		w.Must(w.create(api.CreateService{Reuse: true}))
		w.wantData("db", "rows")
		w.wantLogins("db", w.loginOf("db"))
	})
}

func TestARepeatedRequestFinishesAnInterruptedCreation(t *testing.T) {
	withWorld(t, func(w *world) {
		in := api.CreateService{Name: "db", Kind: "postgres", Plan: "tiny"}
		record, _, err := w.manager.DraftService(w.Context(), in)
		w.Must(err)
		w.Propose(record)
		w.changeLeader()
		w.Must(w.create(in))
		w.wantLogins("db", w.loginOf("db"))
	})
}

func TestADatabaseIsCreatedAndRestoredOnAnOfferedDisk(t *testing.T) {
	withWorld(t, func(w *world) {
		w.A.Offer("/mnt/big")
		w.Must(w.create(api.CreateService{Kind: "valkey", Disk: "/mnt/big"}))
		w.BackUp(w.dataOf("db"))
		w.Must(w.create(api.CreateService{Name: "copy", From: "db", Disk: "/mnt/big"}))
		w.Must(w.create(api.CreateService{Name: "plain", Kind: "valkey", Disk: cluster.DefaultDisk}))
		for name, want := range map[cluster.AppName]string{"db": "/mnt/big", "copy": "/mnt/big", "plain": ""} {
			if got := w.dataOf(name).Location.Disk; got != want {
				w.T.Errorf("%s is on disk %q, want %q", name, got, want)
			}
		}
	})
}
