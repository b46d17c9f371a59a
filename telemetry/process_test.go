package telemetry

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"paas/internal/testutil/await"
	"paas/internal/testutil/fixture"
)

// TestMain lets the test's own binary stand in for the stores.
func TestMain(m *testing.M) {
	if len(os.Args) == 2 && os.Args[1] == "stand-in" {
		fakeStores()
		return
	}
	os.Exit(m.Run())
}

// fakeStores responds with its process ID until stdin is closed, unless a day's logs are damaged.
func fakeStores() {
	if _, err := os.Stat("logs/partitions/20260102/damaged"); err == nil {
		fmt.Fprintln(os.Stderr, "panic: FATAL: cannot read logs/partitions/20260102/datadb/part: unexpected EOF")
		os.Exit(2)
	}
	_ = os.Remove(Socket)
	l, err := net.Listen("unix", Socket)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	go func() {
		_ = http.Serve(l, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, os.Getpid()) }))
	}()
	_, _ = io.Copy(io.Discard, os.Stdin)
	_ = os.WriteFile("ended", nil, 0o600)
}

func start(t *testing.T, dir string) (*Process, func()) {
	t.Helper()
	p, err := New(Config{Command: []string{os.Args[0], "stand-in"}, Dir: dir, MemoryBytes: 64 << 20, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	return p, fixture.Start(t, p.Run)
}

// awaitPID waits until the process responds with its ID.
func awaitPID(t *testing.T, p *Process) int64 {
	t.Helper()
	var pid int64
	var err error
	await.True(t, "the process responds", func() bool {
		pid, err = p.Newest(t.Context())
		return !errors.Is(err, ErrDown)
	})
	if err != nil {
		t.Fatal(err)
	}
	return pid
}

// TestProcessIsStartedAgain: in a directory whose path is longer than a socket's may be.
func TestProcessIsStartedAgain(t *testing.T) {
	dir := filepath.Join(t.TempDir(), strings.Repeat("deep/", 30))
	p, stop := start(t, dir)
	first := awaitPID(t, p)
	if err := syscall.Kill(int(first), syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	second := first
	for end := time.Now().Add(20 * time.Second); second == first && time.Now().Before(end); {
		second = awaitPID(t, p)
	}
	if second == first {
		t.Error("it was not started again")
	}
	stop()
	if _, err := os.Stat(filepath.Join(dir, "ended")); err != nil {
		t.Errorf("the process was not asked to end: %v", err)
	}
	if err := p.Write(t.Context(), bytes.NewReader(nil)); !errors.Is(err, ErrDown) {
		t.Errorf("after its end: %v", err)
	}
}

// TestDamagedLogsAreSetAside: a day's logs that end the process at each start.
func TestDamagedLogsAreSetAside(t *testing.T) {
	dir := t.TempDir()
	day := filepath.Join(dir, "logs", "partitions", "20260102")
	if err := os.MkdirAll(day, 0o700); err != nil {
		t.Fatal(err)
	}
	fixture.WriteFile(t, filepath.Join(day, "damaged"), "")
	p, stop := start(t, dir)
	defer stop()
	awaitPID(t, p)
	if _, err := os.Stat(filepath.Join(dir, "damaged-logs-20260102", "damaged")); err != nil {
		t.Error(err)
	}
}
