package datarefs

import (
	"fmt"
	"testing"

	"paas/cluster"
)

// withLinks returns the Resolver of an app whose link to old was replaced by one to db. The database gone was destroyed.
func withLinks() *Resolver {
	app := &cluster.App{Name: "blog", Links: []cluster.Link{{To: "old", Host: "old.internal"},
		{To: "db", Host: "db.internal", Variable: "DATABASE_URL", Databases: []string{"queue"}}}}
	d := new(cluster.State).Draft(1)
	d.PutApp(cluster.App{Name: "old", Service: &cluster.Service{}})
	d.PutApp(cluster.App{Name: "db", Service: &cluster.Service{}})
	d.PutVolume(cluster.Volume{ID: "vol-1", App: "gone"})
	d.PutRelease(cluster.Release{App: "blog", Version: 2, Origin: &cluster.Origin{Generated: map[string]string{"SECRET": "secret"}}})
	return &Resolver{st: d.State(), app: app, hosts: map[string]cluster.AppName{"old.internal": "old", "db.internal": "db"},
		aliases: map[string]cluster.AppName{"postgres": "db"}, passwords: map[string]cluster.AppName{"hunter2": "db"}}
}

func TestARollbackKeepsTheVariablesThatChooseData(t *testing.T) {
	const db, old = "postgres://app:hunter2@db.internal/app", "postgres://app:x@old.internal/app"
	for _, c := range []struct {
		key       string
		now, then cluster.Redacted
		kept      bool
	}{
		{"DATABASE_URL", db, old, true},
		{"DATABASE_URL", db, "", true},
		{"DATABASE_URL", db, "postgres://db.example.com/app", true},
		{"DATABASE_URL", "", old, true},
		{"QUEUE_DATABASE_URL", db + "_queue", "", true},
		{"DATABASE_URL", db + "?pool=0", db, false},
		{"DATABASE_URL", "", db, false},
		{"DB_HOST", "db.internal", "old.internal", true},
		{"DB_HOST", "postgres:5432", "other", true},
		{"DB_PASSWORD", "hunter2", "x", true},
		{"COPY", "", old, true},
		{"COPY", "", "redis://gone.internal", true},
		{"COPY", "", db, false},
		{"COPY", db, "", false},
		{"DRIVER", "postgres", "pgx", false},
		{"VAULT", "vault.internal", "keys.internal", false},
		{"SECRET", "random", "", true},
		{"SECRET", "random", "earlier", false},
	} {
		if reason := withLinks().reasonToKeep(c.key, c.now, c.then); (reason != "") != c.kept {
			t.Errorf("%s from %q to %q: the reason to keep it is %q", c.key, c.now.Reveal(), c.then.Reveal(), reason)
		}
	}
}

func TestOnlyAReplacementOfDataIsAMove(t *testing.T) {
	for _, c := range []struct {
		before, after uses
		want          string
	}{
		{uses{"/a": "x"}, uses{"/a": "x", "/b": "y"}, "[]"},
		{uses{"/a": "x", "/b": "y"}, uses{"/a": "x"}, "[]"},
		{uses{"/a": "x"}, uses{"/b": "x"}, "[]"},
		{uses{"/a": "x"}, uses{"/a": "y"}, "[/a of blog moves from x to y]"},
		{uses{"/a": "x"}, uses{"/b": "y"}, "[/a of blog moves from x to y at /b]"},
		{uses{"/a": "x", "/b": "y"}, uses{"/a": "y", "/b": "x"}, "[/a of blog moves from x to y /b of blog moves from y to x]"},
		{uses{"HOST": "x"}, uses{"HOST": ""}, "[HOST of blog moves from x to another database]"},
		{uses{"URL": unmanagedDatabase + "host"}, uses{"URL": "x"}, "[URL of blog moves from an unmanaged database to x]"},
	} {
		if got := fmt.Sprint(compare("blog", c.before, c.after)); got != c.want {
			t.Errorf("%v to %v: got %s, want %s", c.before, c.after, got, c.want)
		}
	}
}
