package server

import (
	"context"
	"log/slog"
	"testing"
	"time"

	"paas/cluster"
	"paas/internal/testutil/await"
	"paas/internal/testutil/fixture"
	"paas/server/control"
	"paas/server/control/controltest"
	"paas/server/deploy"
	"paas/server/fleet"
	"paas/store"
)

// A leader whose first writes are not taken must not give up: nobody may ever
// tell it again that it leads.
func TestLeaderPreparesUntilItsWritesAreTaken(t *testing.T) {
	log := &fixture.Log{}
	state, err := store.Open(store.Config{Dir: t.TempDir(), Node: controltest.NodeID})
	if err != nil {
		t.Fatal(err)
	}
	c := control.New(control.Config{Store: state, Self: controltest.NodeID, Log: slog.New(slog.NewTextHandler(log, nil))})
	nodes := fleet.New(c, fleet.Config{})
	if err := c.Store.Bootstrap(); err != nil {
		t.Fatal(err)
	}
	ran := make(chan struct{})
	l := &leader{Plane: c, deployer: deploy.New(c, deploy.Config{Fleet: nodes}), fleet: nodes, layout: layout{t.TempDir()},
		trust: &trust{settings: cluster.Settings{ID: "00000000000000cc", Domain: "localhost"}},
		loops: []control.Loop{{Name: "work", Run: func(ctx context.Context) error { close(ran); <-ctx.Done(); return nil }}}}
	ctx, cancel := context.WithCancel(t.Context())
	served, stopped := make(chan error, 1), make(chan error, 1)
	go func() { served <- l.serve(ctx) }()
	await.Text(t, log, "failed to start the leader's tasks") // nobody takes writes
	go func() { stopped <- c.Store.Run(ctx) }()
	select {
	case <-ran:
	case <-time.After(time.Minute):
		t.Error("the leader's work never began")
	}
	cancel()
	if err := <-served; err != nil {
		t.Error(err)
	}
	if err := <-stopped; err != nil {
		t.Error(err)
	}
}
