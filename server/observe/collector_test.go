package observe

import (
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"paas/server/control"
	"paas/telemetry"
)

// The local stores are unavailable for so long that the buffer overflows.
func TestLinesWithoutRoomAreCopiedLater(t *testing.T) {
	kept := make(chan int64, 2)
	m := collectorWith(t, func(w http.ResponseWriter, r *http.Request) {
		n, _ := io.Copy(io.Discard, r.Body) // a partial read fails the size check
		kept <- n
		w.WriteHeader(http.StatusNoContent)
	})
	m.bufferLines(make([]byte, maxBufferedBytes))
	m.bufferLines([]byte("no room"))
	for range 2 {
		if err := m.flush(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	if n := <-kept; n != maxBufferedBytes || len(kept) != 0 {
		t.Errorf("the stores got %d bytes, and %d more requests", n, len(kept))
	}
	if len(m.gaps) != 1 || m.gaps[0].missing != kindAll || m.gaps[0].from >= m.gaps[0].to {
		t.Errorf("gaps %+v, want one with lines", m.gaps)
	}
}

// Another server holds the lines while the disk is full.
func TestLinesAreCopiedOnceTheDiskHasRoom(t *testing.T) {
	var full atomic.Bool
	m := collectorWith(t, func(w http.ResponseWriter, _ *http.Request) {
		if full.Load() {
			http.Error(w, telemetry.ErrFull.Error(), http.StatusInsufficientStorage)
			return
		}
		w.WriteHeader(http.StatusNoContent)
	})
	give := func() int {
		answer := httptest.NewRecorder()
		m.serveLines(answer, httptest.NewRequest(http.MethodPost, "/measurements/lines", strings.NewReader("lines")))
		return answer.Code
	}
	hand := func() {
		t.Helper()
		if err := m.flush(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	if code := give(); code != http.StatusNoContent {
		t.Fatalf("with room: status %d", code)
	}
	hand()
	if len(m.gaps) != 0 {
		t.Fatalf("nothing is missing, but gaps are %+v", m.gaps)
	}
	full.Store(true)
	if code := give(); code != http.StatusServiceUnavailable || len(m.buffered) != 0 {
		t.Errorf("without room: status %d, and %d parcels wait in memory", code, len(m.buffered))
	}
	full.Store(false)
	hand()
	if len(m.gaps) != 1 || m.gaps[0].missing != kindAll || m.gaps[0].from >= m.gaps[0].to {
		t.Errorf("gaps %+v, want one with lines", m.gaps)
	}

	m.gaps, m.droppingSince = nil, time.Now().Add(-3*fillLimit).UnixMilli()
	hand()
	if text, err := os.ReadFile(historyFile(m.dir)); err != nil || len(m.gaps) != 1 {
		t.Errorf("after days without room: history %s, %v; gaps %+v", text, err, m.gaps)
	}
}

// collectorWith returns a collector whose stores are served by serve.
func collectorWith(t *testing.T, serve http.HandlerFunc) *collector {
	t.Helper()
	dir := t.TempDir()
	if err := os.Mkdir(filepath.Join(dir, "metrics"), 0o700); err != nil { // it has no history to copy
		t.Fatal(err)
	}
	stores, err := telemetry.New(telemetry.Config{Dir: dir, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	socket, err := net.Listen("unix", filepath.Join(dir, telemetry.Socket))
	if err != nil {
		t.Fatal(err)
	}
	srv := &http.Server{Handler: serve}
	go srv.Serve(socket)
	t.Cleanup(func() { _, _ = srv.Close(), stores.Close() })
	return newCollector(t, &control.Plane{Log: slog.New(slog.DiscardHandler)}, Config{Dir: dir, Stores: stores})
}

func newCollector(t *testing.T, p *control.Plane, c Config) *collector {
	t.Helper()
	o, err := New(p, c)
	if err != nil {
		t.Fatal(err)
	}
	return o.collector
}
