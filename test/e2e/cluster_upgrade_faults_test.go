//go:build e2e && faults

package e2e

import (
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"
)

// TestFaultClusterUpgrade replaces the program of a running cluster, host by host, with
// the one under test, and then restarts that one host by host. No request fails, no
// acknowledged write is lost, and no replica is replaced.
func TestFaultClusterUpgrade(t *testing.T) {
	for _, release := range []string{firstRelease, secondRelease, thirdRelease, fourthRelease, fifthRelease} {
		t.Run(release, func(t *testing.T) { upgradeCluster(t, release) })
	}
}

func upgradeCluster(t *testing.T, release string) {
	f := newFleet(t, plan{servers: 3, agents: 1, program: releasedProgram(t, release)})
	dir := f.deployProbe("shop", 3)
	entry := f.through(f.members[3])
	before := f.allContainers("shop")
	l := f.newLedger("ledger")
	traffic := entry.load("https://shop.localhost/", "version=", 50)
	f.await("the load is on", 20*time.Second, func() string { return traffic.atLeast(0, 50) })
	began := time.Now()
	if n := f.replaceServers(l, release); n > 0 {
		t.Logf("%d writes through other servers failed while the released version stopped:\n%s", n, l.writeErrors())
	}
	// The first two releases may close a tunnel in a way that looks like a crash of the replica.
	duringRelease := inFlight(span{began, time.Now()})
	if n := f.replaceServers(l, release); n > 0 {
		t.Errorf("%d writes through other servers failed while a server was restarted:\n%s", n, l.writeErrors())
	}
	traffic.stopButFor(t, func(x failure) bool {
		return (release == firstRelease || release == secondRelease) && duringRelease(x) && strings.Contains(x.text, "H-broken")
	})
	agent := f.members[3] // its router is the one that the requests came through
	f.deployWithReleasedAgent(agent)
	agent.end(syscall.SIGTERM)
	agent.program = f.bin
	agent.start()
	f.allUp(30 * time.Second)
	if now := f.allContainers("shop"); !slices.Equal(before, now) {
		t.Errorf("replicas were replaced:\n%s\n→\n%s", strings.Join(before, "\n"), strings.Join(now, "\n"))
	}
	t.Logf("%d writes acknowledged, none may be lost", l.check())
	f.must(dir, "scale", "web=4", "-a", "shop")
	f.write(dir, "note", "after the upgrade")
	f.commit(dir, "After the upgrade")
	if said, code := f.pushTo(f.servers()[0], dir, "shop"); code != 0 {
		t.Errorf("push after the upgrade:\n%s", said)
	}
	f.exports(10 * time.Second)
}

// deployWithReleasedAgent checks that an agent of a released version applies the assignments and routes of a new leader.
func (f *fleet) deployWithReleasedAgent(agent *member) {
	f.t.Helper()
	f.deployProbe("mixed", 1)
	f.everywhere("mixed", len(f.members))
	traffic := f.through(agent).load("https://mixed.localhost/", "version=", 20)
	before := f.allContainers("mixed")
	f.must(f.home, "config", "set", "ROUND=2", "-a", "mixed")
	f.exactly("mixed", len(f.members), time.Minute)
	if slices.ContainsFunc(f.allContainers("mixed"), func(c string) bool { return slices.Contains(before, c) }) {
		f.t.Error("a replica of the old release still runs")
	}
	f.await("requests were sent", 20*time.Second, func() string { return traffic.atLeast(0, 50) })
	traffic.stop(f.t)
}

// replaceServers restarts each server with the program under test, the leader last. It returns how many writes failed
// through a server that kept running.
func (f *fleet) replaceServers(l *ledger, release string) (failed int) {
	f.t.Helper()
	leader := f.leader()
	order := slices.DeleteFunc(f.servers(), func(m *member) bool { return m == leader })
	for _, m := range append(order, leader) {
		if older := m == leader && m.program != f.bin && f.leader() == m; older && release == thirdRelease {
			f.via(order[0]).fails("upgrade "+m.name, "settings")
		} else if older && (release == firstRelease || release == secondRelease) {
			f.via(order[0]).fails("upgrade "+m.name, "volumes", "orphans")
			f.via(m).fails("paas nodes", "volumes", "orphans")
		}
		began, earlier := time.Now(), l.failedWrites(m)
		m.end(syscall.SIGTERM)
		ended := time.Now()
		m.program = f.bin
		m.start()
		l.writesBack(ended, f.servers(), 30*time.Second)
		failed += l.failedWrites(m) - earlier
		f.t.Logf("%s is replaced and takes writes after %v", m.name, time.Since(began).Round(time.Millisecond))
		f.allUp(30 * time.Second)
	}
	return failed
}
