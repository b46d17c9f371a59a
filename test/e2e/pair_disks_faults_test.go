//go:build e2e && faults

package e2e

import (
	"testing"
	"time"
)

// TestFaultPairDisks gives each database host a small file system for its volumes.
func TestFaultPairDisks(t *testing.T) {
	f := newFleet(t, plan{kind: "disks", servers: 3})
	for _, m := range f.members[1:] {
		f.bed.must(t, "exec", m.index, "sh", "-ec",
			`cd "$HOST_DATA"; truncate -s 900M volumes.img; mkfs.ext4 -qF -m0 volumes.img; mount -o loop volumes.img ../docker/volumes`)
	}
	b := newPairBed(f, "h1")
	hang := func(m *member) (end func()) {
		dir := m.home + "/../docker/volumes"
		b.bed.must(b.t, "exec", m.index, "fsfreeze", "-f", dir)
		return func() { b.bed.must(b.t, "exec", m.index, "fsfreeze", "-u", dir) }
	}
	for _, sync := range []bool{synchronous, asynchronous} {
		b.scenario(t, "primary hangs", sync, func(*testing.T) {
			func() {
				defer hang(b.primary)()
				b.failsOver()
			}()
			b.awaitInSync("db")
			b.lostNothing()
			contains(b.t, "the events", b.told("events", "-a", "db"), "the primary's disk is hung")
		})
	}
	b.scenario(t, "standby hangs", synchronous, func(*testing.T) {
		func() {
			defer hang(b.standby)()
			b.prints(`"alone"`, "services", "info", "db", "--json")
			b.commits(b.third)
		}()
		b.stays()
		b.lostNothing()
	})
	b.scenario(t, "primary full", asynchronous, func(t *testing.T) {
		filler := b.primary.home + "/../docker/volumes/filler"
		b.bed.must(t, "exec", b.primary.index, "sh", "-c", `fallocate -l 2G "$0"; cat /dev/zero >>"$0"; true`, filler)
		began := time.Now()
		b.failsOver()
		within(t, "the failover", time.Since(began), 90*time.Second)
		b.bed.must(t, "exec", b.primary.index, "rm", filler)
		b.awaitInSync("db")
		b.lostNothing()
	})
	for service, image := range map[string]string{"valkey": "valkey/valkey:8", "mariadb": "mariadb:11.8"} {
		b.scenario(t, service+" without a standby hangs", asynchronous, func(t *testing.T) {
			b.loadImage(image)
			b.must(b.home, "services", "create", service, service, "--node", b.standby.name)
			func() {
				defer hang(b.standby)()
				b.prints("its disk hangs", "services", "info", service)
				b.prints(service+" is not committing writes", "alerts")
			}()
			b.prints("healthy", "services", "info", service)
		})
	}
}
