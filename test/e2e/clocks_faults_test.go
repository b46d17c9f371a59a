//go:build e2e && faults && amd64

package e2e

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"paas/internal/testutil/fixture"
)

const day = 24 * time.Hour

// clockBed is a pairBed on whose hosts the wall clocks of paas and Postgres can be set (testdata/clock and
// testdata/clock.c). Docker and the other containers keep the machine's clock, and so do the notes of the committers.
type clockBed struct {
	*pairBed
	dir   string        // has a file with the offset of each host
	ahead time.Duration // how far the console is ahead of the machine; the hosts' skews are relative to it
}

func newClockBed(t *testing.T) *clockBed {
	dir := t.TempDir()
	program, library := filepath.Join(dir, "paas"), filepath.Join(dir, "clock.so")
	for _, c := range [][]string{
		{"go", "build", "-trimpath", "-ldflags", "-s -w -checklinkname=0 -X main.offsets=" + dir, "-o", program,
			"./testdata/clock"},
		{"gcc", "-shared", "-fPIC", "-o", library, "testdata/clock.c"},
	} {
		build := exec.Command(c[0], c[1:]...)
		build.Env = append(os.Environ(), "CGO_ENABLED=0")
		fixture.Run(t, build)
	}
	t.Setenv("PAAS_BINARY", program)
	b := &clockBed{pairBed: newPairBed(newFleet(t, plan{kind: "clocks", servers: 3, agents: 1}), "h1"), dir: dir}
	b.write(dir, "ld.so.preload", "/clock.so\n")
	b.leader().shell(`docker create --name clock postgres:17-trixie; docker cp "$1/clock.so" clock:/
		docker cp "$1/ld.so.preload" clock:/etc/; docker commit clock postgres:17-trixie`, dir)
	b.must(b.home, "services", "upgrade", "db")
	b.findRoles()
	return b
}

// setClocks puts the console ahead of the machine, and each host by its skew ahead of the console.
func (b *clockBed) setClocks(ahead time.Duration, skews map[*member]time.Duration) {
	b.t.Helper()
	seconds := func(m *member) string { return strconv.Itoa(int((ahead + skews[m]).Seconds())) }
	b.ahead = ahead
	b.setConsole(ahead)
	for _, m := range b.members {
		b.write(b.dir, m.name, seconds(m))
	}
	for _, m := range []*member{b.primary, b.standby} {
		m.shell(`cd "$1"; echo "$2" >clock-offset.new; mv clock-offset.new clock-offset`, m.volumeDir("db"), seconds(m))
	}
	b.await("the primary has its new clock", time.Minute, func() string {
		said, _, _ := b.paas(b.home, "services", "psql", "db", "--", "-Atc", "select extract(epoch from now())::bigint")
		epoch, _ := strconv.ParseInt(strings.TrimSpace(said), 10, 64)
		if b.now().Add(skews[b.primary]).Sub(time.Unix(epoch, 0)).Abs() > 30*time.Second {
			return "it prints " + said
		}
		return ""
	})
}

func (b *clockBed) setConsole(ahead time.Duration) {
	name, err := os.Hostname()
	if err != nil {
		b.t.Fatal(err)
	}
	b.write(b.dir, name, strconv.Itoa(int(ahead.Seconds())))
}

func (b *clockBed) now() time.Time { return time.Now().Add(b.ahead) }

// restores requires that a restore of db has the row want, and lacks the row unwanted.
func (b *clockBed) restores(want, unwanted string, flags ...string) {
	b.t.Helper()
	// On the agent, it does not share a host with the volumes of db.
	b.must(b.home, append([]string{"services", "restore", "db", want, "--node", "h4"}, flags...)...)
	if got := b.sql(want, fmt.Sprintf("select id from acks where id in ('%s', '%s')", want, unwanted)); got != want {
		b.t.Errorf("the restore has the rows %q, want only %q", got, want)
	}
	b.must(b.home, "services", "destroy", want, "--confirm", want)
}

func (b *clockBed) insert(row string) { b.sql("db", "insert into acks values ('"+row+"')") }

// restoresToAMoment restores to a second by the clock of the primary, which has the given skew.
func (b *clockBed) restoresToAMoment(name string, skew time.Duration) {
	b.t.Helper()
	b.insert(name)
	nextSecond()
	moment := b.now().Add(skew).Format(time.RFC3339)
	b.insert(name + "-later")
	b.setConsole(b.ahead + skew) // the CLI refuses a time in its own future
	defer b.setConsole(b.ahead)
	b.restores(name, name+"-later", "--to", moment)
}

// files lists the backups of a kind, "full" or "log", that a server has of a service.
func (b *clockBed) files(m *member, service, kind string) []string {
	b.t.Helper()
	var info struct{ Backups []struct{ ID string } }
	b.into(&info, b.home, "services", "info", service)
	files, _ := filepath.Glob(m.data() + "/backups/" + info.Backups[0].ID + "/*_" + kind + "_*") // the pattern is valid
	return files
}

// TestFaultClocks lets the clocks of hosts differ, and then lets a month pass.
func TestFaultClocks(t *testing.T) {
	b := newClockBed(t)
	b.must(b.home, "services", "backup", "db")
	b.scenario(t, "minutes apart", synchronous, b.failsOverBackwards("minutes", 3*time.Minute, func() {
		b.bed.must(b.t, "cut", b.primary.index)
		b.failsOver()
		b.bed.must(b.t, "heal")
	}))
	b.scenario(t, "an hour apart", synchronous, b.failsOverBackwards("hour", time.Hour, func() {
		defer b.primary.freeze()()
		b.failsOver()
	}))
	b.scenario(t, "clocks jump and the leader changes", synchronous, b.jumps)
	b.scenario(t, "Valkey is hours behind the leader", synchronous, b.valkeyBehind)
	b.scenario(t, "a month passes", synchronous, b.month)
}

// failsOverBackwards fails over from a primary that is ahead by skew to a standby that is as much behind.
func (b *clockBed) failsOverBackwards(name string, skew time.Duration, fault func()) func(*testing.T) {
	return func(t *testing.T) {
		b.setClocks(b.ahead, map[*member]time.Duration{b.primary: skew, b.standby: -skew})
		b.restoresToAMoment(name+"-ahead", skew)
		b.stays()
		fault()
		b.awaitInSync("db")
		b.lostNothing()

		saved := len(b.files(b.third, "db", "log"))
		b.awaitTrue("WAL archiving continues", time.Minute, func() bool {
			return len(b.files(b.third, "db", "log")) >= saved+2
		})
		b.insert(name + "-behind")
		b.restores(name+"-behind", "")
		b.must(b.home, "services", "backup", "db")
		b.must(b.home, "services", "backup", "db", "--verify")
		if events := b.told("events", "-a", "db", "-n", "500"); strings.Contains(events, "has a gap") {
			t.Errorf("the failover left a gap:\n%s", events)
		}
	}
}

// jumps requires that no lease ends, neither the primary's nor a node's, and that the next leader can fail over.
func (b *clockBed) jumps(t *testing.T) {
	downs := func() (n int) {
		for _, m := range b.servers() {
			n += strings.Count(m.said(), "node is down")
		}
		return n
	}
	before := downs()
	for _, skew := range []time.Duration{time.Hour, -time.Hour} {
		b.setClocks(b.ahead, map[*member]time.Duration{b.primary: skew, b.standby: skew / 2, b.third: -skew})
		<-time.After(15 * time.Second)
		b.commits(b.third)
	}
	if downs() > before {
		t.Error("a node counted as down")
	}
	for _, m := range []*member{b.leader(), b.third} { // the third issues its certificate by a clock that is ahead
		m.end(syscall.SIGKILL)
		m.start()
		b.allUp(time.Minute)
	}
	b.stays()
	b.primary.powerOff()
	b.failsOver()
	b.primary.powerOn()
	b.awaitInSync("db")
	b.lostNothing()
}

// valkeyBehind requires one hourly backup. Valkey's container has the machine's clock.
func (b *clockBed) valkeyBehind(t *testing.T) {
	b.setClocks(2*time.Hour, nil)
	b.loadImage("valkey/valkey:8")
	b.must(b.home, "services", "create", "valkey", "kv", "--plan", "tiny", "--node", b.leader().name)
	b.prints(`"from"`, "services", "backups", "kv", "--json")
	<-time.After(25 * time.Second)
	if files := b.files(b.leader(), "kv", "full"); len(files) != 1 {
		t.Errorf("it has these backups: %v", files)
	}
	b.must(b.home, "services", "destroy", "kv", "--confirm", "kv")
}

// month advances to day 22, when the certificates of hosts are due, and to day 31, when the first ones have expired.
func (b *clockBed) month(t *testing.T) {
	firstDay := b.now().Format(time.RFC3339)
	b.deployProbe("shop", 1)
	first := append(b.files(b.third, "db", "full"), b.files(b.third, "db", "log")...)
	b.goToDay(22)
	for _, m := range b.members {
		b.await(m.name+" renews its certificate", 2*time.Minute, func() string { return lacks(m.said(), "certificate renewed") })
	}
	b.insert("day-22")
	nextSecond()
	moment := b.now().Format(time.RFC3339)
	b.insert("day-22-later")
	for n := time.Duration(25); n <= 31; n++ { // retention counts the days that have a backup
		b.goToDay(n)
	}

	for _, m := range b.members { // new connections need the renewed certificates
		m.end(syscall.SIGTERM)
		m.start()
		b.await("all nodes are up", time.Minute, func() string { // allUp would verify certificates by the machine's clock
			if out, errs, _ := b.paas(b.home, "nodes"); strings.Count(strings.ReplaceAll(out, "\t", " "), " up ") != len(b.members) {
				return "it prints " + out + errs
			}
			return ""
		})
	}
	b.await("the first day's backups expire on all servers", 2*time.Minute, func() string {
		for _, m := range b.servers() {
			for _, file := range first {
				if _, err := os.Stat(strings.Replace(file, b.third.data(), m.data(), 1)); err == nil {
					return m.name + " has " + filepath.Base(file)
				}
			}
		}
		return ""
	})
	b.fails("no backup covers", "services", "restore", "db", "expired", "--to", firstDay)
	b.restores("day-22", "day-22-later", "--to", moment)
	b.restoresToAMoment("day-31", 0)
	router := b.through(b.agents()[0])
	router.client.Transport.(*http.Transport).TLSClientConfig.Time = b.now
	b.await("the app serves", time.Minute, func() string { return ask(router.client, "https://shop.localhost/", "version=") })
	b.awaitInSync("db")
	b.lostNothing()
}

// goToDay sets all clocks, and waits for the scheduled full backup and restore test.
func (b *clockBed) goToDay(n time.Duration) {
	b.t.Helper()
	before := b.files(b.third, "db", "full") // some of them expire, so counting would miss the new one
	b.setClocks(n*day, nil)
	b.await("a full backup is made, and one is rehearsed", 3*time.Minute, func() string {
		<-time.After(time.Second)
		var info struct {
			Backups []struct {
				Rehearsal struct {
					At     time.Time
					Failed bool
				}
			}
		}
		b.into(&info, b.home, "services", "info", "db")
		last := info.Backups[0].Rehearsal
		made := len(slices.DeleteFunc(b.files(b.third, "db", "full"), func(f string) bool { return slices.Contains(before, f) }))
		if made == 0 || last.Failed || b.now().Sub(last.At) >= 7*day {
			return fmt.Sprintf("%d new backups; the last rehearsal is %+v", made, last)
		}
		return ""
	})
}
