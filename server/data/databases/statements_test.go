package databases

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"

	"paas/cluster"
	"paas/server/control"
	"paas/server/control/controltest"
	"paas/server/deploy"
	"paas/store/command"
)

func TestABlockerIsDescribedWithItsCertainty(t *testing.T) {
	const waits = "a statement in db waits for a lock, and "
	for line, want := range map[string]string{
		"71 certain 125 idle in transaction\n": waits + "is blocked by session 71 (idle in transaction, open for 2m5s)",
		"9\tpossible\t3\tactive\n":             waits + "may be blocked by session 9 (active, open for 3s)",
		"71 certain 125\n":                     "",
		"WARNING: no such table\n":             "",
	} {
		if _, got := describeBlocker("db", line); got != want {
			t.Errorf("%q: got %q, want %q", line, got, want)
		}
	}
}

func TestBlockersNamesADatabaseThatDoesNotRespond(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, by := controltest.New(t), control.Platform()
		url, err := p.Sealer.Seal([]byte("url"), "test")
		if err != nil {
			t.Fatal(err)
		}
		controltest.Propose(t, p, command.CreateApp{By: by, Name: "blog"},
			command.CreateService{By: by, Name: "db", Path: "/data", Service: cluster.Service{Kind: "postgres", Version: "17", Port: 5432}},
			command.CreateService{By: by, Name: "cache", Path: "/data", Service: cluster.Service{Kind: "valkey", Version: "8", Port: 6379}},
			command.LinkApp{By: by, App: "blog", To: "db", Variable: "DATABASE_URL", URL: url},
			command.LinkApp{By: by, App: "blog", To: "cache", Variable: "REDIS_URL", URL: url})
		m := New(p, Config{Deployer: &deploy.Deployer{Plane: p}})
		ctx, cancel := context.WithCancel(t.Context())
		if got := m.Blockers(ctx, "blog"); len(got) != 1 || !strings.HasPrefix(got["db"], "db does not respond") {
			t.Errorf("got %q", got)
		}
		cancel()
		if got := m.Blockers(ctx, "blog"); len(got) != 0 {
			t.Errorf("after the command has ended: %q", got)
		}
	})
}
