//go:build e2e && faults

package e2e

import (
	"fmt"
	"slices"
	"syscall"
	"testing"
	"time"

	"paas/cluster"
)

// TestFaultClusterRollingUpgrade takes three servers and an agent from the released version to this one by hand, and on
// to newer builds with "paas cluster upgrade", under HTTP and database load.
func TestFaultClusterRollingUpgrade(t *testing.T) {
	f := newFleet(t, plan{kind: "rollingpair", servers: 3, agents: 1, program: releasedProgram(t, secondRelease)})
	b := newPairBed(f, "h1", "h2")
	f.deployProbe("shop", 3)
	f.deployProbe("solo", 1)
	containers := func() (all []string) {
		for _, app := range []string{"shop", "solo", "db", "on-h1", "on-h2"} {
			all = append(all, f.allContainers(app)...)
		}
		return all
	}
	scenario := func(name string, run func()) {
		b.scenario(t, name, synchronous, func(t *testing.T) {
			before := containers()
			run()
			b.stays()
			b.lostNothing()
			if after := containers(); !slices.Equal(before, after) {
				t.Errorf("containers were replaced: %v, before %v", after, before)
			}
		})
	}
	scenario("by hand", func() {
		leader := f.leader()
		followers := slices.DeleteFunc(f.servers(), func(m *member) bool { return m == leader })
		for i, m := range slices.Concat(followers, []*member{leader}, f.agents()) {
			entry := f.members[3] // without systemd, the ports of a restarting router are closed
			if i == 3 {
				entry = f.members[0]
			}
			traffic := f.through(entry).load("https://shop.localhost/", "version=", 50)
			m.installProgram()
			m.end(syscall.SIGTERM)
			m.start()
			f.await(m.name+" runs the new version", time.Minute, func() string { return lacks(m.said(), "session started") })
			f.allUp(time.Minute)
			b.awaitInSync("db")
			traffic.stop(f.t)
		}
		f.awaitFeatureLevel()
	})
	scenario("bad releases", f.refusesBadReleases)
	scenario("rolling", func() { f.upgradeUnderLoad("v9.0.1", "shop", "solo") })
	scenario("a binary that crashes", func() { f.revertsBrokenRelease("exit 1", "exited before it was healthy") })
	scenario("a binary that hangs", func() { f.revertsBrokenRelease("exec sleep 600", "was not healthy after 2m") })
	scenario("the leader is killed", func() {
		f.must(f.home, "cluster", "upgrade", "--detach", "--from", buildRelease(f.t, "v9.0.2"))
		leader := f.leader()
		f.await("the first node runs the new version", time.Minute, func() string {
			versions, _ := f.versions()
			return lacks(versions, "v9.0.2")
		})
		leader.end(syscall.SIGKILL)
		leader.start()
		b.prints("all nodes run v9.0.2", "cluster", "upgrade", "--status")
	})
}

// awaitFeatureLevel waits until all servers support the commands of this version.
func (f *fleet) awaitFeatureLevel() {
	f.t.Helper()
	f.prints(fmt.Sprint("feature level ", cluster.FeatureLevel), "events")
}

// TestFaultClusterRollingFromRelease lets the last release upgrade itself with "paas cluster upgrade". No request
// fails, and a project that it has applied keeps its data, even that inside containers.
func TestFaultClusterRollingFromRelease(t *testing.T) {
	released := releasedProgram(t, thirdRelease)
	f := newFleet(t, plan{kind: "rollingold", servers: 3, agents: 1, program: released})
	current := f.bin
	f.bin = released
	f.loadImage("busybox")
	f.deployProbe("shop", 3)
	for _, m := range f.members {
		m.end(syscall.SIGTERM)
		m.installProgram()
		m.shell(`: >"$1"`, m.log)
		m.start()
		f.await(m.name+" is back", time.Minute, func() string { return lacks(m.said(), "session started") })
		f.allUp(time.Minute)
	}
	f.deployProbe("solo", 1)
	dir := f.applyMountsProject()
	f.servicePrints("app", "echo $KEY | tee /data/f /storage/f /data/store/f | wc -c", "33")
	f.upgradeUnderLoad("v9.0.1", "shop", "solo")
	f.bin = current
	f.awaitFeatureLevel()

	out, errs, _ := f.paas(dir, "apply", "--yes")
	contains(t, "the refusal", out+errs, "paas ps stop")
	f.servicePrints("app", "cat /data/f /storage/f /data/store/f | grep -c $KEY | sed s/^/kept:/", "kept:3")
	f.must(dir, "ps", "stop", "-a", "mounts-app")
	f.must(dir, "apply", "--yes")
	f.must(dir, "ps", "start", "-a", "mounts-app")
	f.servicePrints("app", "grep -c $KEY /data/f | sed s/^/kept:/", "kept:1")
	f.checkMountsProject(dir)
}
