//go:build e2e && faults

package e2e

import (
	"bytes"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/internal/testutil/await"
)

// TestFaultClusterWritesOutlastTheLeader sends a change that must not be repeated to a follower, just after the leader
// was lost. The follower has a connection to it by then. A cut is as silent as a loss of power, and quicker to make.
func TestFaultClusterWritesOutlastTheLeader(t *testing.T) {
	f := newFleet(t, plan{kind: "writes", servers: 3})
	f.must(f.home, "apps", "create", "counter", "--no-remote")
	faults := map[string]func(*member) (repair func()){
		"cut off": func(m *member) func() { f.bed.must(t, "cut", m.index); return func() { f.bed.must(t, "heal") } },
		"kill":    func(m *member) func() { m.end(syscall.SIGKILL); return func() { m.start() } },
		"pause":   func(m *member) func() { m.pause(); return func() { m.signal(syscall.SIGCONT) } },
	}
	sent := 0
	trials := []string{"cut off", "kill", "cut off", "pause", "cut off", "cut off", "cut off"}
	for i, name := range slices.Concat(trials, trials) {
		if i >= len(trials) {
			f.slowDown()
		}
		lead, via := f.leader(), f.api(f.followers()[0])
		addOne := func() {
			t.Helper()
			in := api.Scale{Changes: []api.ScaleChange{{Type: "worker", Quantity: 1, Relative: true}}}
			if err := via.call(t.Context(), http.MethodPost, "/v1/apps/counter/scale", in, nil); err != nil {
				t.Fatalf("%s: %v", name, err)
			}
			sent++
		}
		addOne()
		repair := faults[name](lead)
		began := time.Now()
		addOne()
		took := time.Since(began).Round(10 * time.Millisecond)
		t.Logf("RESULT %s (lossy: %t): the write took %s", name, i >= len(trials), took)
		if took >= 5*time.Second {
			t.Errorf("%s: the follower has waited for the old leader", name)
		}
		repair()
		if name != "kill" {
			// A leader that returns within seconds has only paused, and lengthens its timeouts. The next trial needs a cluster
			// without that history.
			lead.end(syscall.SIGKILL)
			lead.start()
		}
		f.exports(time.Minute)
		f.allUp(time.Minute)
		f.await("each write counts once", 10*time.Second, func() string {
			var app cluster.App
			f.anyServer(http.MethodGet, "/v1/apps/counter", nil, &app)
			if app.Formation["worker"] != sent {
				return fmt.Sprintf("%d writes have led to %v", sent, app.Formation)
			}
			return ""
		})
	}
}

// pause returns when all threads of the process have stopped. Until then, it could commit a request and never respond.
func (m *member) pause() {
	m.signal(syscall.SIGSTOP)
	await.True(m.f.t, "all threads have stopped", func() bool {
		threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/status", m.pid)) // the pattern is valid
		return !slices.ContainsFunc(threads, func(path string) bool {
			status, err := os.ReadFile(path)
			return err == nil && !bytes.Contains(status, []byte("State:\tT"))
		})
	})
}
