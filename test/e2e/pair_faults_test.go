//go:build e2e && faults

package e2e

import (
	"strings"
	"syscall"
	"testing"
	"time"
)

const synchronous, asynchronous = true, false

func TestFaultPairOnServers(t *testing.T) { pairScenarios(t, plan{kind: "pairs", servers: 3}) }
func TestFaultPairOnAgents(t *testing.T) {
	pairScenarios(t, plan{kind: "paira", servers: 1, agents: 2})
}

func pairScenarios(t *testing.T, p plan) {
	b := newPairBed(newFleet(t, p), "h1", "h2", "h3")
	b.scenario(t, "sync primary cut off, clients cancel", synchronous, b.isolated(b.lostNothing))
	b.scenario(t, "sync primary paused", synchronous, b.paused(b.lostNothing))
	b.scenario(t, "sync standby lost", synchronous, b.standbyLost)
	b.scenario(t, "primary cut from the third host", synchronous, b.cutFromThird)
	b.scenario(t, "drain", synchronous, b.drained)
	b.scenario(t, "async paas stopped", asynchronous, b.paasStopped)
	b.scenario(t, "async primary cut off", asynchronous, b.isolated(b.reportsLoss))
	for range 3 { // the database and its supervisor race
		b.scenario(t, "async primary paused", asynchronous, b.paused(b.acknowledgedNothingLate))
	}
	b.scenario(t, "async brief pause", asynchronous, b.briefPause)
	b.scenario(t, "failover paused", asynchronous, b.failoverPaused)
	b.scenario(t, "second loss", synchronous, b.secondLoss)
	b.scenario(t, "pair parted, then primary lost", synchronous, b.partedThenLost)
	b.scenario(t, "empty volume", synchronous, b.emptyVolume)
	b.scenario(t, "starved hosts", synchronous, b.starved)
}

func (b *pairBed) isolated(check func()) func(*testing.T) {
	return func(t *testing.T) {
		b.bed.must(t, "cut", b.primary.index)
		b.failsOver()
		b.bed.must(t, "heal")
		b.awaitInSync("db")
		check()
		b.prints("db failed over to its standby", "alerts")
	}
}

func (b *pairBed) paused(check func()) func(*testing.T) {
	return func(*testing.T) {
		func() {
			defer b.primary.freeze()()
			b.failsOver()
		}()
		b.awaitInSync("db")
		check()
	}
}

// briefPause is long enough for responses to be held, and too short for a failover.
func (b *pairBed) briefPause(*testing.T) {
	thaw := b.primary.freeze()
	<-time.After(1500 * time.Millisecond)
	thaw()
	b.commits(b.primary)
	b.stays()
	b.lostNothing()
}

func (b *pairBed) standbyLost(*testing.T) {
	b.standby.powerOff()
	b.prints(`"alone"`, "services", "info", "db", "--json")
	b.commits(b.third)
	b.standby.powerOn()
	b.stays()
	b.lostNothing()
}

// cutFromThird parts the primary from the leader if that is the third host. The standby renews the lease then.
func (b *pairBed) cutFromThird(t *testing.T) {
	b.bed.must(t, "cut", b.primary.index, b.third.index)
	<-time.After(45 * time.Second)
	b.commits(b.standby)
	if len(b.acks(b.third, time.Now().Add(-5*time.Second))) == 0 { // no failover has helped its app
		b.linkIsDown(b.third)
	}
	b.bed.must(t, "heal")
	b.awaitInSync("db")
	b.lostNothing()
}

func (b *pairBed) linkIsDown(m *member) {
	b.t.Helper()
	b.prints("on-"+m.name+" on node "+m.name+" cannot connect to db", "alerts")
}

func (b *pairBed) drained(t *testing.T) {
	b.fails("paas databases fail-over db", "nodes", "remove", b.primary.name, "--yes")
	b.fails("paas databases standby db off; paas volumes destroy postgres-17-standby", "nodes", "drain", b.primary.name, "--watch")
	b.failsOver()
	b.must(b.home, "nodes", "uncordon", b.primary.name)
	b.lostNothing()
}

func (b *pairBed) paasStopped(*testing.T) {
	b.primary.end(syscall.SIGTERM)
	b.failsOver()
	b.primary.start()
	b.awaitInSync("db")
	b.lostNothing()
}

func (b *pairBed) failoverPaused(*testing.T) {
	b.must(b.home, "services", "fail-over", "db", "--pause")
	b.primary.powerOff()
	b.prints("its node is down", "services", "info", "db")
	<-time.After(10 * time.Second)
	b.primary.powerOn()
	b.commits(b.third)
	b.stays()
	b.must(b.home, "services", "fail-over", "db", "--resume")
	b.lostNothing()
}

// secondLoss loses the new primary before the former one has rejoined.
func (b *pairBed) secondLoss(t *testing.T) {
	b.primary.powerOff()
	b.failsOver()
	between := b.newestAck().row
	b.standby.powerOff()
	b.primary.powerOn()
	b.allUp(time.Minute)
	b.prints("--accept-loss", "services", "fail-over", "db")
	b.fails("paas databases fail-over db --accept-loss", "services", "standby", "db", "off")
	contains(t, "the forced failover", b.told("services", "fail-over", "db", "--accept-loss"), "may be lost")
	b.commits(b.third)
	b.standby.powerOn()
	b.awaitInSync("db")
	b.reportsLoss()
	b.bed.must(t, "exec", b.standby.index, "sh", "-c", `grep -rqF "$1" "$0"/17/diverged-*`, b.standby.volumeDir("db"), between)
	b.must(b.home, "services", "backup", "db", "--verify")
}

// partedThenLost loses the primary when its standby has been ordered to copy it, and removes the standby by mistake.
func (b *pairBed) partedThenLost(t *testing.T) {
	before := b.sql("db", "select max(id) from acks")
	cut := time.Now()
	b.bed.must(t, "cut", b.primary.index, b.standby.index)
	b.await("a new copy is ordered", 4*time.Minute, func() string {
		<-time.After(2 * time.Second)
		out, _, _ := b.paas(b.home, "events", "-a", "db")
		return lacks(linesAfter(out, cut), "is copying all data again")
	})
	log := linesAfter(b.must(b.home, "logs", "-a", "db", "-n", "1000"), cut)
	if n := strings.Count(log, `"synchronous_standby_names" changed`); n != 1 {
		t.Errorf("the replication mode changed %d times, want once:\n%s", n, log)
	}
	b.linkIsDown(b.standby)
	b.lostNothing()
	b.primary.powerOff()
	b.bed.must(t, "heal", b.standby.index)
	b.allUp(time.Minute)
	contains(t, "the removal", b.told("services", "standby", "db", "off", "--accept-loss"), "fail-over db --accept-loss")
	b.must(b.home, "services", "fail-over", "db", "--accept-loss")
	contains(t, "the standby's data", b.sql("db", "select id from acks"), before)
	b.primary.powerOn()
	b.awaitInSync("db")
	b.reportsLoss()
}

// linesAfter returns the lines of out that start with a timestamp after t.
func linesAfter(out string, t time.Time) (after string) {
	for line := range strings.Lines(out) {
		stamp, _, _ := strings.Cut(line, "Z")
		if at, err := time.Parse(time.RFC3339, stamp+"Z"); err == nil && at.After(t) {
			after += line
		}
	}
	return after
}

// emptyVolume boots the primary's host first after a power loss, without its disk.
func (b *pairBed) emptyVolume(t *testing.T) {
	dir := b.primary.volumeDir("db")
	b.bed.must(t, "kill", b.primary.index, b.standby.index)
	b.bed.must(t, "start", b.primary.index, b.standby.index)
	b.primary.pid, b.standby.pid = 0, 0
	b.bed.must(t, "exec", b.primary.index, "sh", "-c", `mv "$0" "$0.unmounted" && mkdir "$0"`, dir)
	b.primary.start()
	<-time.After(15 * time.Second)
	b.standby.start()
	b.failsOver()
	b.lostNothing()
	b.prints("of db is missing or empty", "alerts")
	b.bed.must(t, "exec", b.primary.index, "sh", "-c", `rmdir "$0" && mv "$0.unmounted" "$0"`, dir)
	b.awaitInSync("db")
}

// starved lets the primary's host run for 1 s of every 4 s.
func (b *pairBed) starved(t *testing.T) {
	for began := time.Now(); time.Since(began) < 100*time.Second; {
		thaw := b.primary.freeze()
		<-time.After(3 * time.Second)
		thaw()
		ran := time.Now()
		<-time.After(time.Second)
		if time.Since(began) > 40*time.Second && len(b.acks(nil, ran.Add(-8*time.Second))) == 0 {
			t.Errorf("no commit in two turns of the host, after %v", time.Since(began).Round(time.Second))
		}
	}
	contains(t, "the service", b.told("services", "info", "db"), "because the hosts are slow")
	b.stays()
	b.lostNothing()
}
