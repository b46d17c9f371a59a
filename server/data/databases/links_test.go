package databases

import (
	"errors"
	"slices"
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

func TestTheFixesOfARefusedLinkKeepItsFlags(t *testing.T) {
	withWorld(t, func(w *world) {
		w.addDatabase()
		w.setVariable("DATABASE_URL", "postgres://db.example.org/app")
		for _, test := range []struct {
			app     cluster.AppName
			request api.CreateLink
			want    []string
		}{
			{"blog", api.CreateLink{To: "db"},
				[]string{"paas links add blog db --as NAME", "paas links add blog db --as DATABASE_URL --replace"}},
			{"blog", api.CreateLink{To: "db", Variable: "DATABASE_URL", Databases: []string{"queue", "cache"}, Pool: new(false)}, []string{
				"paas links add blog db --as NAME --databases queue,cache --pool=false",
				"paas links add blog db --as DATABASE_URL --replace --databases queue,cache --pool=false"}},
			{"db", api.CreateLink{To: "blog", Variable: "MAIN_URL", Replace: true}, []string{"paas links add blog db --as MAIN_URL --replace"}},
			{"db", api.CreateLink{To: "blog", Databases: []string{"queue"}, Pool: new(true)},
				[]string{"paas links add blog db --databases queue --pool"}},
		} {
			_, err := w.links.Link(w.Context(), test.app, test.request)
			var commands []string
			if refusal, ok := errors.AsType[*cluster.Error](err); ok {
				for _, fix := range refusal.AllFixes() {
					commands = append(commands, fix.Command)
				}
			}
			if !slices.Equal(commands, test.want) {
				w.T.Errorf("%+v fails with %v and the fixes %q, want %q", test.request, err, commands, test.want)
			}
		}
	})
}
