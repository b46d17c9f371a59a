package telemetry

import (
	"bytes"
	"context"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"paas/internal/testutil/await"
)

// The stand-in is killed as long as it has a write-ahead log to replay.
func TestProcessThatRunsOutOfMemoryRestartsSmaller(t *testing.T) {
	dir := t.TempDir()
	if err := os.MkdirAll(filepath.Join(dir, "metrics", "wal"), 0o700); err != nil {
		t.Fatal(err)
	}
	script := `test -d metrics/wal && kill -9 $$; echo $GOMEMLIMIT > limit; exec cat`
	p, err := New(Config{Command: []string{"sh", "-c", script}, Dir: dir, MemoryBytes: 1 << 30, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	var kills atomic.Uint64
	p.oomKills = func() uint64 { return kills.Add(1) }
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error)
	go func() { done <- p.Run(ctx) }()
	defer func() { cancel(); <-done }()
	await.True(t, "the process runs with half of the memory", func() bool {
		limit, _ := os.ReadFile(filepath.Join(dir, "limit"))
		return strings.TrimSpace(string(limit)) == strconv.Itoa(1<<29)
	})
	if kept, _ := filepath.Glob(filepath.Join(dir, "metrics", Damaged+"wal-*")); len(kept) != 1 {
		t.Errorf("set aside %v, want the write-ahead log", kept)
	}
}

func TestRareKillsAndSmallStoresKeepTheLimit(t *testing.T) {
	for name, c := range map[string]struct {
		series int64
		apart  time.Duration
	}{"small store": {5000, time.Second}, "rare kills": {1_000_000, 2 * oomWindow}} {
		p := &Process{cfg: Config{Dir: t.TempDir()}, log: slog.New(slog.DiscardHandler), memoryBytes: 4 << 30}
		p.recordCapacity(Capacity{Series: c.series})
		for i := range 3 {
			p.shrink(time.Unix(1000, 0).Add(time.Duration(i) * c.apart))
		}
		if p.memoryBytes != 4<<30 {
			t.Errorf("%s: the limit became %d", name, p.memoryBytes)
		}
	}
}

func TestFullStoreIsLoggedOnce(t *testing.T) {
	var log bytes.Buffer
	p := &Process{log: slog.New(slog.NewTextHandler(&log, nil))}
	for _, dropped := range []int64{0, 5, 7, 0, 0} {
		want, h := Capacity{Series: 90, Limit: 100, Dropped: dropped}, http.Header{}
		want.SetHeader(h)
		got, ok := CapacityOf(h)
		if !ok || got != want {
			t.Fatalf("header %v has %+v, want %+v", h, got, want)
		}
		p.recordCapacity(got)
	}
	if got := log.String(); strings.Count(got, "\n") != 2 || !strings.Contains(got, "remote write") || !strings.Contains(got, "has room") {
		t.Errorf("logged:\n%s", got)
	}
}
