//go:build e2e && faults

package e2e

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"paas/cluster"
	"paas/internal/testutil/fixture"
)

// pairBed is a cluster of three hosts with a Postgres pair named db, and apps that commit to it.
type pairBed struct {
	*fleet
	since time.Time // the start of the running scenario
	// primary, standby and third are the hosts by their roles at that time.
	primary, standby, third *member
}

// newPairBed puts the pair on h2 and h3, and a committer on each of hosts.
func newPairBed(f *fleet, hosts ...string) *pairBed {
	f.loadImage("postgres:17-trixie")
	f.must(f.home, "services", "create", "postgres", "db", "--node", "h2", "--plan", "tiny")
	f.sql("db", "create table acks (id text primary key)")
	f.must(f.home, "services", "standby", "db", "on", "--sync", "--node", "h3")
	dir := f.t.TempDir()
	build := exec.Command("go", "build", "-trimpath", "-ldflags", "-s -w", "-o", filepath.Join(dir, "committer"), "./committer")
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	fixture.Run(f.t, build)
	f.write(dir, "Dockerfile", "FROM scratch\nCOPY committer /committer\n")
	f.write(dir, "Procfile", "worker: /committer\n")
	for _, host := range hosts { // its volume keeps it on the host, and keeps its notes through a power loss
		app := "on-" + host
		f.must(dir, "apps", "create", app, "--no-remote")
		f.must(dir, "volumes", "create", "data", "--node", host, "-a", app)
		f.must(dir, "volumes", "attach", "data", "/data", "--process", "worker", "-a", app)
		f.must(dir, "link", app, "db")
		f.must(dir, "deploy", ".", "-a", app)
		f.must(dir, "scale", "worker=1", "-a", app)
	}
	return &pairBed{fleet: f}
}

// scenario runs a subtest on a pair that is in step, and ends with one.
func (b *pairBed) scenario(t *testing.T, name string, sync bool, run func(*testing.T)) {
	failed := t.Failed()
	t.Run(name, func(t *testing.T) {
		if failed {
			t.Skip("an earlier scenario has left the cluster in an unknown state")
		}
		outer := b.t
		b.t = t
		defer func() { b.t = outer }()
		defer b.logsIfFailed("db")
		b.must(b.home, "services", "standby", "db", "on", fmt.Sprintf("--sync=%t", sync))
		b.findRoles()
		b.since = time.Now()
		b.commits(nil)
		run(t)
	})
}

// findRoles waits until the standby is in step, and makes the CLI talk to a server that has no database if there is one.
func (b *pairBed) findRoles() {
	b.t.Helper()
	b.primary, b.third = b.awaitInSync("db"), b.members[0]
	if b.standby = b.members[1]; b.standby == b.primary {
		b.standby = b.members[2]
	}
	b.must(b.home, "context", "use", b.third.name)
}

func (b *pairBed) pair() *cluster.Pair {
	b.t.Helper()
	var info struct{ Pair *cluster.Pair }
	b.into(&info, b.home, "services", "info", "db", "--json")
	return info.Pair
}

// commit is a row that the database has acknowledged.
type commit struct {
	row, timeline string
	start, end    int64 // Unix milliseconds
}

// acks returns the commits of a host's app since a time, or with nil those of all.
func (b *pairBed) acks(m *member, since time.Time) (all []commit) {
	name := "h*"
	if m != nil {
		name = m.name
	}
	files, _ := filepath.Glob("/var/lib/testbed-" + b.bed.id + "/" + name + "/docker/volumes/*-on-h*/_data/acks") // the pattern is valid
	for _, file := range files {
		text := fixture.ReadFile(b.t, file)
		for line := range strings.Lines(string(text)) {
			var a commit
			if _, err := fmt.Sscanln(line, &a.row, &a.start, &a.end, &a.timeline); err == nil && a.start >= since.UnixMilli() {
				all = append(all, a)
			}
		}
	}
	slices.SortFunc(all, func(x, y commit) int { return cmp.Compare(x.end, y.end) })
	return all
}

// commits waits for a new commit of a host's app, or with nil of any.
func (b *pairBed) commits(m *member) {
	b.t.Helper()
	began := time.Now()
	b.awaitTrue("a write commits", 3*time.Minute, func() bool { return len(b.acks(m, began)) != 0 })
}

// failsOver waits until the standby has taken over and commits.
func (b *pairBed) failsOver() {
	b.t.Helper()
	b.await("the standby takes over", 3*time.Minute, func() string {
		<-time.After(500 * time.Millisecond)
		out, errs, _ := b.paas(b.home, "services", "info", "db")
		return lacks(out+errs, "postgres-17 on node "+b.standby.name)
	})
	b.commits(b.third)
}

// audit compares the scenario's acknowledged commits with the rows. It returns how many are lost, and how many a
// former primary acknowledged after its successor's first one.
func (b *pairBed) audit() (lost, late int) {
	b.t.Helper()
	b.commits(nil)
	acks := b.acks(nil, b.since)
	rows := strings.Fields(b.sql("db", "select id from acks"))
	slices.Sort(rows)
	first, pause := map[string]int64{}, int64(0)
	for i, a := range acks {
		first[a.timeline] = cmp.Or(first[a.timeline], a.end)
		pause = max(pause, a.end-acks[max(0, i-1)].end)
		if _, found := slices.BinarySearch(rows, a.row); !found {
			lost++
		}
		for timeline, end := range first {
			if timeline > a.timeline && end < a.start {
				late++
			}
		}
	}
	b.t.Logf("%d of %d acknowledged commits lost, %d acknowledged by a former primary, longest pause %v",
		lost, len(acks), late, time.Duration(pause)*time.Millisecond)
	return lost, late
}

func (b *pairBed) lostNothing() {
	b.t.Helper()
	if lost, late := b.audit(); lost+late > 0 {
		b.t.Errorf("%d commits are lost, and %d were acknowledged by a former primary", lost, late)
	}
}

// reportsLoss requires the count of the last failover to cover the lost commits. It also includes commits whose
// acknowledgement reached no client, and those of autovacuum and the WAL archive.
func (b *pairBed) reportsLoss() {
	b.t.Helper()
	b.prints(`"counted": true`, "services", "info", "db", "--json")
	lost, _ := b.audit()
	reported := int(b.pair().Failover.LostCommits)
	b.t.Logf("paas reports %d lost commits", reported)
	if reported < lost || reported > lost+15+lost/20 {
		b.t.Errorf("paas reports %d lost commits, clients miss %d", reported, lost)
	}
}

// acknowledgedNothingLate requires that the former primary acknowledged no commit after its successor's first one.
func (b *pairBed) acknowledgedNothingLate() {
	b.t.Helper()
	b.reportsLoss()
	if _, late := b.audit(); late > 0 {
		b.t.Errorf("the former primary acknowledged %d commits", late)
	}
}

// stays requires that no failover has happened.
func (b *pairBed) stays() {
	b.t.Helper()
	if now := b.awaitInSync("db"); now != b.primary || b.acks(nil, b.since)[0].timeline != b.newestAck().timeline {
		b.t.Errorf("the primary has changed; it is on %s, and was on %s", now.name, b.primary.name)
	}
}

func (b *pairBed) newestAck() commit {
	all := b.acks(nil, b.since)
	return all[len(all)-1]
}

// freeze pauses paas and the containers of a host, as a hypervisor does. The host's clock continues.
func (m *member) freeze() (thaw func()) {
	set := func(v1, v2 string) {
		group := "testbed-" + m.f.bed.id + "/" + m.name
		err := os.WriteFile("/sys/fs/cgroup/freezer/"+group+"/freezer.state", []byte(v1), 0o644)
		if os.IsNotExist(err) {
			err = os.WriteFile("/sys/fs/cgroup/"+group+"/cgroup.freeze", []byte(v2), 0o644)
		}
		if err != nil {
			m.f.t.Error(err)
		}
	}
	m.signal(syscall.SIGSTOP)
	carriers := m.carriers()
	signal := func(s syscall.Signal) {
		for _, pid := range carriers {
			_ = syscall.Kill(pid, s) // a carrier ends with its last connection
		}
	}
	signal(syscall.SIGSTOP)
	set("FROZEN", "1")
	return func() {
		set("THAWED", "0")
		signal(syscall.SIGCONT)
		m.signal(syscall.SIGCONT)
	}
}

// carriers returns the processes that carry the links of a host, including those of earlier runs of paas.
func (m *member) carriers() (pids []int) {
	network, err := os.Readlink(fmt.Sprintf("/proc/%d/ns/net", m.pid))
	if err != nil {
		m.f.t.Fatal(err)
	}
	processes, _ := filepath.Glob("/proc/[0-9]*") // the pattern is valid
	for _, dir := range processes {
		command, _ := os.ReadFile(dir + "/cmdline") // the process may have ended
		if ns, _ := os.Readlink(dir + "/ns/net"); ns == network && string(command) == "paas\x00carry-links\x00" {
			pid, _ := strconv.Atoi(filepath.Base(dir))
			pids = append(pids, pid)
		}
	}
	return pids
}
