//go:build e2e && faults

package e2e

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"paas/internal/testutil/fixture"
)

// TestFaultClusterRandomFaults injects random faults into 8 hosts with databases, under load and during rollouts, for
// PAAS_FAULT_MINUTES (default 60). PAAS_FAULT_SEED repeats the sequence of faults. The next fault begins when the
// cluster has recovered from the last.
//
// All requests enter through h8, which has no faults. It runs no replica of the app, because its router would prefer
// that replica and no request would meet a fault. h1 is never restarted, so that a leak in a server can show.
func TestFaultClusterRandomFaults(t *testing.T) {
	minutes, err := strconv.Atoi(cmp.Or(os.Getenv("PAAS_FAULT_MINUTES"), "60"))
	if err != nil || minutes < 1 {
		t.Fatal("PAAS_FAULT_MINUTES must be a positive integer")
	}
	d := newRandomDrill(t)
	defer d.logsIfFailed("db")
	entry := d.through(d.members[7])
	reads, posts := entry.load("https://shop.localhost/", "version=", 50), entry.posts("https://shop.localhost/", 10)
	writes := d.newPacedLedger("ledger", randomDrillWriteInterval)
	stopSampling := watching(5*time.Second, d.sampleMemory)
	defer stopSampling()
	for end := time.Now().Add(time.Duration(minutes) * time.Minute); time.Now().Before(end); {
		d.round()
	}
	stopSampling()

	t.Logf("RESULT faults: %d in %d minutes: %v", len(d.spans), minutes, d.faults)
	failures := map[string]int{}
	requests := d.countFailures(reads, failures) + d.countFailures(posts, failures)
	acknowledged := writes.check()
	for _, p := range writes.pens {
		for text, n := range p.refused {
			failures["API "+apiFailure(text)] += n
		}
	}
	t.Logf("RESULT requests: %d to the app, and %d acknowledged API writes", requests, acknowledged)
	reportFailures(t, failures)
	d.reportMemory(minutes)
	d.lostNothing()
	d.prints("kept", "services", "console", "kv", "--", "-e", "get", "key")
	d.settled("shop", shopReplicas, 5*time.Minute)
	d.exactly("shop", shopReplicas, time.Minute)
	d.exports(time.Minute)
	t.Logf("RESULT state: equal on all %d servers", len(d.servers()))
}

const (
	shopReplicas = 6
	// All hosts share this machine's CPUs, and paas has a higher priority than containers. At the ledger's usual rate,
	// three servers keep two cores busy, and leave the databases too little time to respond to status queries.
	randomDrillWriteInterval = 200 * time.Millisecond
)

type randomDrill struct {
	*pairBed
	random *rand.Rand
	faults map[string]int
	spans  []span // from each fault until the recovery
	memory map[string][]int64
}

func newRandomDrill(t *testing.T) *randomDrill {
	random := drillSeed(t)
	f := newFleet(t, plan{kind: "random", servers: 3, agents: 5, disk: "2G"})
	dir := f.deployProbe("shop", shopReplicas)
	f.write(dir, "paas.toml", "[process.web]\nconstraints = [\"name!=h8\"]\n")
	f.commit(dir, "Avoid the entry node")
	f.push(dir)
	f.loadImage("valkey/valkey:8")
	f.must(f.home, "services", "create", "valkey", "kv", "--node", "h4")
	f.must(f.home, "services", "standby", "kv", "on", "--node", "h5")
	f.must(f.home, "services", "console", "kv", "--", "-e", "set", "key", "kept")
	d := &randomDrill{pairBed: newPairBed(f, "h6", "h8"), random: random, faults: map[string]int{}, memory: map[string][]int64{}}
	d.since = time.Now()
	d.awaitRecovery()
	return d
}

// hostFault starts on a host, and returns the function that ends it.
type hostFault struct {
	name     string
	restarts bool // it ends the paas process
	inject   func(*member) (end func())
}

func (d *randomDrill) hostFaults() []hostFault {
	network := func(args ...string) func() {
		d.bed.must(d.t, args...)
		return func() { d.bed.must(d.t, "heal") }
	}
	shell := func(m *member, script string) { d.bed.must(d.t, "exec", m.index, "sh", "-c", script) }
	return []hostFault{
		{"kill", true, func(m *member) func() { m.end(syscall.SIGKILL); return func() { m.start() } }},
		{"power loss", true, func(m *member) func() { m.powerOff(); return m.powerOn }},
		{"partition", false, func(m *member) func() { return network("cut", m.index) }},
		{"one-way partition", false, func(m *member) func() {
			others := slices.DeleteFunc(d.servers(), func(x *member) bool { return x == m })
			return network("cut-oneway", m.index, others[d.random.IntN(len(others))].index)
		}},
		{"delay", false, func(m *member) func() { return network("delay", m.index, "100", "2") }},
		{"pause", false, func(m *member) func() {
			if ids, _ := m.docker("ps", "-q"); ids != "" {
				return m.freeze()
			}
			m.signal(syscall.SIGSTOP) // without containers there may be no cgroup to freeze
			return func() { m.signal(syscall.SIGCONT) }
		}},
		{"full disk", false, func(m *member) func() {
			shell(m, `cd "$HOST_DATA" && fallocate -l "$(df --output=avail -B1 . | tail -1)" filler; cat /dev/zero >filler2; true`)
			return func() { shell(m, `rm -f "$HOST_DATA/filler" "$HOST_DATA/filler2"`) }
		}},
		{"replica crash", false, func(m *member) func() {
			for _, id := range shortIDs(m, "shop") {
				_, _ = m.docker("kill", id) // a rollout may have removed it
			}
			return func() {}
		}},
	}
}

// round injects one fault, and waits for the recovery.
func (d *randomDrill) round() {
	all := d.hostFaults()
	fault, m := all[d.random.IntN(len(all))], d.members[d.random.IntN(7)]
	if fault.restarts && m == d.members[0] {
		m = d.members[1+d.random.IntN(2)]
	}
	length := time.Duration(2+d.random.IntN(28)) * time.Second
	if d.random.IntN(2) == 0 {
		d.startRollout()
	}
	d.t.Logf("%s %s of %s for %v; %s leads", time.Now().Format(time.TimeOnly), fault.name, m.name, length, d.leader().name)
	began := time.Now()
	end := fault.inject(m)
	<-time.After(length)
	end()
	d.awaitRecovery()
	d.faults[fault.name]++
	d.spans = append(d.spans, span{began, time.Now()})
	<-time.After(time.Duration(d.random.IntN(10)) * time.Second)
}

// startRollout restarts shop, and does not wait for the new replicas.
func (d *randomDrill) startRollout() {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	if err := d.api(d.leader()).call(ctx, http.MethodPost, "/v1/apps/shop/restart", struct{}{}, nil); err != nil {
		d.t.Errorf("restart shop: %v", err)
	}
}

func (d *randomDrill) awaitRecovery() {
	d.allUp(2 * time.Minute)
	d.awaitInSync("db")
	d.awaitInSync("kv")
	d.commits(d.members[7])
	d.await("shop is healthy", 5*time.Minute, func() string {
		list, err := d.replicas("shop")
		if err != nil || len(wellOf(list)) < shopReplicas {
			return fmt.Sprint(lines(list), err)
		}
		if len(shortIDs(d.members[7], "shop")) > 0 {
			return "a replica runs on the entry node"
		}
		return ""
	})
}

// expectedFailures are the error codes that a fault may cause. The manual must list each that occurs.
var expectedFailures = []string{
	"app H-broken", "app H-connect", "app H-no-replica", "app H-timeout",
	"API unreachable", "API no_answer", "API broken", "API leader_lost", "API outcome_unknown", "API no_leader",
	"API not_leader", "API not_read", "API starting", "API shutting_down", "API log_write",
}

// countFailures stops a load, counts its failures by error code, and returns the number of requests. A request may fail
// only between a fault and the recovery.
func (d *randomDrill) countFailures(l *load, failures map[string]int) int {
	requests := l.stopButFor(d.t, inFlight(d.spans...))
	code, how := regexp.MustCompile(`code (H-[a-z-]+)`), regexp.MustCompile(`^.*?after [0-9.]+m?s: `)
	for _, f := range l.failed {
		if found := code.FindStringSubmatch(f.text); found != nil {
			failures["app "+found[1]]++
		} else {
			failures["app "+how.ReplaceAllString(f.text, "")]++
		}
	}
	return requests
}

// apiFailure returns the code of an error. For a network error, that is the code that the CLI would show.
func apiFailure(text string) string {
	switch found := regexp.MustCompile(`"code": ?"([a-z_.]+)"`).FindStringSubmatch(text); {
	case found != nil:
		return found[1]
	case strings.Contains(text, errNothingSent.Error()):
		return "unreachable"
	case strings.Contains(text, context.DeadlineExceeded.Error()):
		return "no_answer"
	case regexp.MustCompile(`EOF|connection reset|broken pipe|closed idle connection`).MatchString(text):
		return "broken"
	}
	return text
}

func reportFailures(t *testing.T, failures map[string]int) {
	manual := fixture.ReadFile(t, "../../docs/reference/error-codes.md")
	for _, kind := range slices.Sorted(maps.Keys(failures)) {
		_, code, _ := strings.Cut(kind, " ")
		if slices.Contains(expectedFailures, kind) && strings.Contains(string(manual), "`"+code+"`") {
			t.Logf("RESULT failed requests: %6d %s", failures[kind], kind)
		} else {
			t.Errorf("RESULT failed requests: %6d of an undocumented kind: %s", failures[kind], kind)
		}
	}
}

// sampleMemory records the private memory of each paas process that is running.
func (d *randomDrill) sampleMemory() string {
	anonymous := regexp.MustCompile(`RssAnon:\s+(\d+) kB`)
	for _, m := range d.members {
		status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", m.pid)) // a fault may have ended it
		if found := anonymous.FindSubmatch(status); found != nil {
			kib, _ := strconv.ParseInt(string(found[1]), 10, 64)
			d.memory[m.name] = append(d.memory[m.name], kib<<10)
		}
	}
	return ""
}

// reportMemory compares each host's median memory in the last quarter of the run with that in the second quarter. In
// the first quarter, and in all of a short run, caches and the Raft log are still filling.
func (d *randomDrill) reportMemory(minutes int) {
	for _, m := range d.members {
		var quarters [4]int64
		for i, all := 0, d.memory[m.name]; i < len(quarters); i++ {
			part := slices.Sorted(slices.Values(all[i*len(all)/4 : (i+1)*len(all)/4]))
			quarters[i] = part[len(part)/2] >> 20
		}
		line := fmt.Sprintf("RESULT memory of %s (%s), MiB by quarter: %v", m.name, m.role, quarters)
		switch limit := quarters[1]*5/4 + 8; {
		case minutes < 20:
			d.t.Log(line + "; the run is too short to judge")
		case quarters[3] > limit:
			d.t.Errorf("%s; above the limit of %d", line, limit)
		default:
			d.t.Log(line + "; flat")
		}
	}
}
