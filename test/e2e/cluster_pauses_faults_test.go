//go:build e2e && faults

package e2e

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"paas/api/mesh"
)

const (
	// pauseTime and pauseEvery imitate the pauses of a cheap virtual machine.
	pauseTime  = 500 * time.Millisecond
	pauseEvery = 3 * time.Second
)

// TestFaultClusterPauses: three servers on hosts that pause for half a second every three
// seconds, as cheap virtual machines do.
func TestFaultClusterPauses(t *testing.T) {
	f := newFleet(t, plan{servers: 3, agents: 1})
	f.deployProbe("shop", 3)
	f.pausingServers(f.through(f.members[3]), time.Minute, drillTime(3*time.Minute)) // the servers adapt at their own pace
	f.healthy("shop", 3, 30*time.Second)
	f.exports(10 * time.Second)
}

// TestFaultClusterPausedOnlyServer pauses a server that stays the leader, for longer than the leases of its agents.
func TestFaultClusterPausedOnlyServer(t *testing.T) {
	f := newFleet(t, plan{servers: 1, agents: 2})
	f.deployProbe("shop", 3)
	before, server := f.allContainers("shop"), f.leader()
	for _, pause := range []time.Duration{5 * time.Second, 12 * time.Second, 40 * time.Second} {
		server.signal(syscall.SIGSTOP)
		<-time.After(pause)
		server.signal(syscall.SIGCONT)
		<-time.After(3 * mesh.NodeLease)
		if n := strings.Count(server.said(), "node is down"); n > 0 {
			t.Fatalf("%d nodes were declared down after a pause of %v", n, pause)
		}
	}
	if now := f.allContainers("shop"); !slices.Equal(before, now) {
		t.Errorf("replicas moved:\n%s\n→\n%s", strings.Join(before, "\n"), strings.Join(now, "\n"))
	}
}

// pauses repeatedly stops the process of each member in turn, until the returned function is called.
func (f *fleet) pauses(all []*member) (end func()) {
	ctx, cancel := context.WithCancel(context.Background())
	sleep := func(d time.Duration) {
		select {
		case <-time.After(d):
		case <-ctx.Done():
		}
	}
	var work sync.WaitGroup
	for i, m := range all {
		work.Go(func() {
			sleep(time.Duration(i) * pauseEvery / time.Duration(len(all)))
			for ctx.Err() == nil {
				if err := syscall.Kill(m.pid, syscall.SIGSTOP); err != nil {
					f.t.Errorf("pause %s: %v", m.name, err)
					return
				}
				sleep(pauseTime)
				_ = syscall.Kill(m.pid, syscall.SIGCONT) // it was there a moment ago
				sleep(pauseEvery - pauseTime)
			}
		})
	}
	return func() { cancel(); work.Wait() }
}

// leaderChanges counts how often a server became the leader.
func (f *fleet) leaderChanges() (n int) {
	for _, m := range f.servers() {
		n += strings.Count(m.said(), "became the leader")
	}
	return n
}

// pausingServers pauses all servers for a while under writes and requests. The leader may change at first, until the
// servers have adapted their timeouts, and a write may fail then. No replica moves, and no request fails.
func (f *fleet) pausingServers(entry *host, settles, lasts time.Duration) {
	t := f.t
	t.Helper()
	before := f.allContainers("shop")
	l := f.newLedger("pauses")
	traffic := entry.load("https://shop.localhost/", "version=", 50)
	f.await("the load is on", 20*time.Second, func() string { return traffic.atLeast(0, 50) })
	wait := func(what string, d time.Duration) {
		at := time.Now()
		f.await(what, d+time.Minute, func() string { return map[bool]string{true: "not yet"}[time.Since(at) < d] })
	}
	began, lead := time.Now(), f.leaderChanges()
	end := f.pauses(f.servers())
	wait("the servers know that they are slow", settles)
	settled, first, refused := time.Now(), f.leaderChanges()-lead, l.failedWrites()
	wait("the pauses go on", lasts)
	later, minutes := f.leaderChanges()-lead-first, time.Since(settled).Minutes()
	refusedLater := l.failedWrites() - refused
	end()
	text, _ := os.ReadFile("/proc/loadavg")
	t.Logf("pauses of %v every %v on %d servers, load %.5s: the lead changed %d times in the first %.0f s, then %d times in %.1f min; %d and %d writes failed",
		pauseTime, pauseEvery, len(f.servers()), text, first, settled.Sub(began).Seconds(), later, minutes, refused, refusedLater)
	if float64(later) > max(1, 2*minutes)*patience {
		t.Errorf("the lead changed %d times in %.1f min, want at most 2 a minute", later, minutes)
	}
	if refused+refusedLater > 0 {
		t.Logf("writes failed:\n%s", l.writeErrors())
	}
	if refusedLater > 0 {
		t.Errorf("%d writes failed although the servers knew that they are slow", refusedLater)
	}
	if now := f.allContainers("shop"); !slices.Equal(before, now) {
		t.Errorf("replicas moved:\n%s\n→\n%s", strings.Join(before, "\n"), strings.Join(now, "\n"))
	}
	n := traffic.stop(t)
	f.allUp(20 * time.Second)
	t.Logf("%d writes acknowledged, none may be lost; %d requests", l.check(), n)
}

// failedWrites counts the unacknowledged writes, other than those sent through except.
func (l *ledger) failedWrites(except ...*member) (n int) {
	for _, p := range l.pens {
		if slices.Contains(except, p.m) {
			continue
		}
		p.mu.Lock()
		for _, times := range p.refused {
			n += times
		}
		p.mu.Unlock()
	}
	return n
}

// writeErrors returns the errors of these writes, by server.
func (l *ledger) writeErrors() string {
	var all []string
	for _, p := range l.pens {
		if text := p.excuses(); text != "" {
			all = append(all, fmt.Sprintf("through %s: %s", p.m.name, text))
		}
	}
	return strings.Join(all, "\n")
}
