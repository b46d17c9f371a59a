package observe

import (
	"bytes"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"time"

	"paas/cluster"
	"paas/identity"
	"paas/server/control"
)

// The error is logged again only if the drain is recreated.
func TestUnusableDrainIsLoggedOnce(t *testing.T) {
	sealer, err := identity.NewSealer(make([]byte, 32))
	if err != nil {
		t.Fatal(err)
	}
	var log bytes.Buffer
	s := newDrainService(&control.Plane{Sealer: sealer, Log: slog.New(slog.NewTextHandler(&log, nil))}, nil)
	made := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	var running sync.WaitGroup
	for i, at := range []time.Time{made, made, made, made.Add(time.Hour), made.Add(time.Hour)} {
		var d cluster.Draft
		d.PutDrain(cluster.Drain{Name: "logs", CreatedAt: at})
		s.reconcile(t.Context(), d.State(), &running)
		want := 1
		if at.After(made) {
			want = 2
		}
		if got := strings.Count(log.String(), "a drain cannot be used"); got != want {
			t.Errorf("after %d states it is logged %d times, want %d", i+1, got, want)
		}
	}
}
