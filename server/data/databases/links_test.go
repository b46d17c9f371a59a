package databases

import (
	"testing"

	"paas/api"
	"paas/cluster"
	"paas/server/data/datatest"
	"paas/services"
)

func linking(in api.CreateLink) func(*world) error {
	return func(w *world) error { return w.link(in) }
}

func TestALinkSetsItsVariablesAndCreatesItsDatabases(t *testing.T) {
	withWorld(t, func(w *world) {
		w.addLinkedDatabase()
		w.wantVariable("DATABASE_URL", w.urlOf("db"))
		w.wantVariable("QUEUE_DATABASE_URL", w.urlOf("db")+"_queue")
		if got := w.servers.get("db").additions; got != 1 {
			w.T.Errorf("the databases were added %d times", got)
		}
	})
}

func TestARepeatedLinkMakesNoReleaseButCreatesADroppedDatabase(t *testing.T) {
	withWorld(t, func(w *world) {
		w.addLinkedDatabase()
		before := w.App("blog").Latest
		w.Must(w.link(api.CreateLink{To: "db", Databases: []string{"queue"}}))
		if got := w.App("blog").Latest; got != before {
			w.T.Errorf("it has made release %s", got)
		}
		if got := w.servers.get("db").additions; got != 2 {
			w.T.Errorf("the databases were added %d times", got)
		}
	})
}

func TestALinkKeepsAnEditedVariableWhenItGetsAnotherDatabase(t *testing.T) {
	withWorld(t, func(w *world) {
		w.addLinkedDatabase()
		edited := w.urlOf("db") + "?pool=3"
		w.setVariable("DATABASE_URL", cluster.Redacted(edited))
		w.Must(w.link(api.CreateLink{To: "db", Databases: []string{"cable"}}))
		w.wantVariable("DATABASE_URL", edited)
		w.wantVariable("CABLE_DATABASE_URL", w.urlOf("db")+"_cable")
	})
}

func TestAReplacedLinkTakesAllItsVariablesAlong(t *testing.T) {
	withWorld(t, func(w *world) {
		w.addLinkedDatabase()
		w.Must(w.create(api.CreateService{Name: "copy"}))
		w.Must(w.link(api.CreateLink{To: "copy", Replace: true}))
		w.wantVariable("DATABASE_URL", w.urlOf("copy"))
		w.wantVariable("QUEUE_DATABASE_URL", w.urlOf("copy")+"_queue")
		if w.servers.get("copy").additions == 0 {
			w.T.Error("the new database lacks queue")
		}
	})
}

func TestAnUnlinkRemovesOnlyTheVariablesThatLeadToItsDatabase(t *testing.T) {
	withWorld(t, func(w *world) {
		w.addLinkedDatabase()
		w.setVariable("DATABASE_URL", "postgres://db.example.org/app")
		w.Must(datatest.ErrorOf(w.links.Unlink(w.Context(), "blog", "db")))
		w.wantVariable("DATABASE_URL", "postgres://db.example.org/app")
		w.wantVariable("QUEUE_DATABASE_URL", "")
	})
}

func TestARefusedLinkChangesNothing(t *testing.T) {
	queue, conflict := []string{"queue"}, cluster.KindConflict
	cache := func(w *world) { w.Must(w.create(api.CreateService{Name: "cache", Kind: "valkey"})) }
	testRefusals(t, (*world).addDatabase, map[string]refusal{
		"unknown database":           {nil, linking(api.CreateLink{To: "other"}), cluster.KindNotFound, "other"},
		"named databases of a cache": {cache, linking(api.CreateLink{To: "cache", Databases: queue}), cluster.KindInvalid, "no named databases"},
		"pool of a cache":            {cache, linking(api.CreateLink{To: "cache", Pool: new(true)}), cluster.KindInvalid, "not a Postgres database"},
		"pool not installed":         {nil, linking(api.CreateLink{To: "db", Pool: new(true)}), conflict, "--extensions pgbouncer"},
		"database cannot be created": {func(w *world) { w.servers.setFaults(faults{failing: services.AddDatabases}) },
			linking(api.CreateLink{To: "db", Databases: queue}), conflict, "the link was not changed"},
		"wrong direction": {nil, func(w *world) error {
			return datatest.ErrorOf(w.links.Link(w.Context(), "db", api.CreateLink{To: "blog", Databases: queue}))
		}, conflict, "paas links add blog db --databases queue"},
	})
}

func TestALinkThatTheStoreRefusesCreatesNoDatabase(t *testing.T) {
	withWorld(t, func(w *world) {
		w.addDatabase()
		w.setVariable("DATABASE_URL", "postgres://db.example.org/app")
		w.WantRefusal(func() error { return w.link(api.CreateLink{To: "db", Databases: []string{"queue"}}) }, cluster.KindConflict, "DATABASE_URL")
		if w.servers.get("db").additions != 0 {
			w.T.Error("the database queue was created")
		}
	})
}
