//go:build e2e && faults

package e2e

import (
	"strings"
	"syscall"
	"testing"
	"time"
)

// TestFaultPairOfAReleasedVersion upgrades paas under an asynchronous pair whose containers run the released
// scripts, fails over with those, and then renews them.
func TestFaultPairOfAReleasedVersion(t *testing.T) {
	f := newFleet(t, plan{kind: "pairold", servers: 3, program: releasedProgram(t, secondRelease)})
	b := newPairBed(f, "h1", "h2")
	b.scenario(t, "paas is upgraded", asynchronous, func(*testing.T) {
		for _, m := range []*member{b.standby, b.primary, b.third} {
			m.end(syscall.SIGTERM)
			m.program = f.bin
			m.start()
			b.allUp(time.Minute)
		}
		b.awaitFeatureLevel()
		b.stays()
		b.lostNothing()
	})
	b.scenario(t, "paas stops", asynchronous, func(*testing.T) {
		b.primary.end(syscall.SIGTERM)
		<-time.After(45 * time.Second)
		b.primary.start()
		b.allUp(time.Minute)
		b.stays()
		b.lostNothing()
	})
	b.scenario(t, "the primary is lost", synchronous, func(*testing.T) {
		b.primary.powerOff()
		b.failsOver()
		b.primary.powerOn()
		b.awaitInSync("db")
		b.lostNothing()
	})
	b.scenario(t, "the scripts are renewed", synchronous, func(t *testing.T) {
		contains(t, "the service", b.told("services", "info", "db"), "paas databases upgrade db")
		b.loadImage("postgres:17-trixie")
		b.must(b.home, "services", "upgrade", "db")
		if info := b.told("services", "info", "db"); strings.Contains(info, "Scripts") {
			t.Errorf("after the upgrade:\n%s", info)
		}
		b.awaitInSync("db")
		b.lostNothing()
	})
}

// TestFaultPairWithoutServers takes the control plane away from a pair.
func TestFaultPairWithoutServers(t *testing.T) {
	b := newPairBed(newFleet(t, plan{kind: "pairalone", servers: 3}), "h2", "h3")
	b.scenario(t, "more WAL than the archive's slot keeps", synchronous, func(t *testing.T) {
		for _, m := range b.members {
			m.end(syscall.SIGTERM)
		}
		b.bed.must(t, "exec", b.primary.index, "sh", "-ec", `db=$(docker ps -q --filter label=paas.app=db)
			for i in $(seq 140); do echo "insert into acks values ('filler$i'); select pg_switch_wal();"; done |
				docker exec -i "$db" psql -qU postgres -d app -v ON_ERROR_STOP=1 -f - -c checkpoint -c checkpoint >/dev/null`)
		b.commits(b.primary)
		for _, m := range b.members {
			m.start()
		}
		b.prints("point-in-time recovery of db has a gap", "alerts")
		b.stays()
		b.lostNothing()
		b.must(b.home, "services", "backup", "db", "--verify")
	})
	b.scenario(t, "the leader dies during a rotation", synchronous, func(t *testing.T) {
		old, leader, done := b.password("db"), b.leader(), make(chan struct{})
		releases := b.told("releases", "-a", "on-h2")
		go func() {
			defer close(done)
			b.paas(b.home, "services", "rotate", "db")
		}()
		b.awaitTrue("the first app is released with the new password", time.Minute, func() bool {
			return b.told("releases", "-a", "on-h2") != releases
		})
		leader.end(syscall.SIGKILL)
		leader.start()
		<-done
		b.allUp(time.Minute)
		b.prints("✓", "services", "rotate", "db")
		b.fails("authentication failed", "services", "psql", "db", "--", "postgresql://app:"+old+"@127.0.0.1/app", "-c", "select")
		b.lostNothing()
	})
	b.scenario(t, "cluster recover on the standby's host", synchronous, func(t *testing.T) {
		b.primary.powerOff()
		b.third.powerOff()
		b.standby.end(syscall.SIGTERM)
		b.bed.must(t, "exec", b.standby.index, b.bin, "cluster", "recover", "--data", b.standby.data(), "--yes")
		b.standby.start()
		b.must(b.home, "context", "use", b.standby.name)
		b.third = b.standby
		b.failsOver()
		b.lostNothing()
		b.must(b.home, "services", "standby", "db", "off")
	})
}

// TestFaultValkeyPair keeps a key through the faults that Valkey's own replication would spread.
func TestFaultValkeyPair(t *testing.T) {
	f := newFleet(t, plan{kind: "pairkv", servers: 1, agents: 2})
	f.loadImage("valkey/valkey:8")
	defer f.logsIfFailed("kv")
	f.must(f.home, "services", "create", "valkey", "kv", "--node", "h2")
	f.must(f.home, "services", "standby", "kv", "on", "--node", "h3")
	first, second := f.members[1], f.members[2]
	kv := func(command ...string) []string {
		return append([]string{"services", "console", "kv", "--", "-e"}, command...)
	}
	f.must(f.home, kv("set", "key", "kept")...)

	t.Log("the new primary is lost before the former one has rejoined")
	<-time.After(2 * time.Second) // the append-only file is synced each second
	first.powerOff()
	f.prints("OK", kv("set", "later", "lost")...)
	contains(t, "the service", f.told("services", "info", "kv"), "may be lost")
	second.powerOff()
	first.powerOn()
	f.allUp(time.Minute)
	f.prints("is now on h2", "services", "fail-over", "kv", "--accept-loss")
	f.prints("kept", kv("get", "key")...)
	second.powerOn()
	f.awaitInSync("kv")
	f.bed.must(t, "exec", second.index, "sh", "-c", `grep -rq later "$0"/diverged-*`, second.volumeDir("kv"))

	t.Log("the primary returns without its disk")
	dir := first.volumeDir("kv")
	first.powerOff()
	second.powerOff()
	f.bed.must(t, "start", first.index)
	f.bed.must(t, "exec", first.index, "sh", "-c", `mv "$0" "$0.unmounted" && mkdir "$0"`, dir)
	first.start()
	second.powerOn()
	f.prints("kept", kv("get", "key")...)
	f.must(f.home, "volumes", "accept-loss", "valkey-8-standby", "--confirm", "valkey-8-standby", "-a", "kv")
	if f.awaitInSync("kv") != second {
		t.Error("the empty volume has the primary")
	}
	f.must(f.home, "services", "fail-over", "kv")
	f.prints("kept", kv("get", "key")...)
}

// TestFaultSleepingAppWakesAfterLeaderLoss sends the first request while the servers elect a leader.
func TestFaultSleepingAppWakesAfterLeaderLoss(t *testing.T) {
	f := newFleet(t, plan{kind: "asleep", servers: 3})
	f.deployProbe("shop", 1)
	f.must(f.home, "autoscale", "set", "web", "--min", "0", "--idle", "10s", "-a", "shop")
	f.prints("asleep", "apps")
	leader, entry := f.leader(), f.through(f.followers()[0])
	leader.powerOff()
	entry.serves("https://shop.localhost/", "version=")
}
