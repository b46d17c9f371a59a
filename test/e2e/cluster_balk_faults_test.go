//go:build e2e && faults

package e2e

import (
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"
)

// TestFaultClusterSilentEngine stops the engine of the only host of a zone without
// ending it: the host is up, what runs there runs on, and nothing new starts.
func TestFaultClusterSilentEngine(t *testing.T) {
	f := newFleet(t, plan{servers: 3})
	dir := f.deployProbe("shop", 3)
	m := f.followers()[0]
	m.stopEngine(t)
	began := time.Now()
	scaled := f.told("scale", "web=6", "--timeout", "3m", "-a", "shop")
	within(t, "six replicas, none of the new ones on the silent host", time.Since(began), 75*time.Second)
	for _, out := range []string{scaled, f.told("status", "-a", "shop")} {
		t.Logf("\n%s", out)
		contains(t, "the output", out, "node "+m.name+" was too slow", "tries the node again in 1")
	}
	began = time.Now()
	f.must(dir, "config", "set", "GREETING=hello")
	within(t, "a new release beside the silent host", time.Since(began), 100*time.Second)
	out := f.must(dir, "ps")
	t.Logf("\n%s", out)
	for line := range strings.Lines(out) {
		if strings.Contains(line, m.name) && strings.Contains(line, "healthy") && strings.Contains(line, " v2 ") {
			t.Errorf("a replica of the new release runs on %s: %s", m.name, line)
		}
	}
}

// TestFaultStartWithAFrozenEngine restarts a server and an agent whose engines accept connections but do not respond.
// Their routers must serve the containers that still run.
func TestFaultStartWithAFrozenEngine(t *testing.T) {
	f := newFleet(t, plan{servers: 1, agents: 1})
	dir := f.deployProbe("shop", 2)
	before := f.allContainers("shop")
	var thaws []func()
	for _, m := range f.members {
		thaws = append(thaws, m.stopEngine(t))
		m.end(syscall.SIGTERM)
	}
	for _, m := range f.members {
		m.start()
	}
	for _, m := range f.members {
		f.await("the router of "+m.name+" serves", time.Minute, func() string {
			if !m.running() {
				t.Fatalf("%s has exited:\n%s", m.name, m.said())
			}
			if whoAnswers(f.through(m).client, "shop") == "" {
				return "no replica responds"
			}
			return ""
		})
		contains(t, "the log of "+m.name, m.said(), "Docker is not responding: running apps are still served")
	}
	f.serving("shop", 2, nil, 30*time.Second)
	t.Logf("\n%s", f.told("nodes"))
	for _, thaw := range thaws {
		thaw()
	}
	f.healthy("shop", 2, time.Minute)
	if after := f.allContainers("shop"); !slices.Equal(after, before) {
		t.Errorf("the containers were %v, and are now %v", before, after)
	}
	f.must(dir, "config", "set", "GREETING=hello")
}

// stopEngine stops the host's dockerd until thaw is called or the test ends.
func (m *member) stopEngine(t *testing.T) (thaw func()) {
	t.Helper()
	full := m.f.bed.command("exec", m.index, "cat", "/run/docker.pid")
	out, _, code := m.f.run(m.f.home, "", full[0], full[1:]...)
	pid := strings.TrimSpace(out)
	if code != 0 || pid == "" {
		t.Fatalf("no dockerd runs on %s", m.name)
	}
	m.f.bed.must(t, "exec", m.index, "kill", "-STOP", pid)
	thaw = func() { m.f.bed.must(t, "exec", m.index, "kill", "-CONT", pid) }
	t.Cleanup(thaw)
	return thaw
}
