//go:build e2e && faults

package e2e

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"
)

// leakyServer holds 15 MiB, like a framework. After /leak?N, it takes N MiB more, at 50 MiB per second.
const leakyServer = `const kept = [Buffer.alloc(15 << 20, 1)]
let wanted = 0
setInterval(() => { if (wanted > 0) { wanted -= 10; kept.push(Buffer.alloc(10 << 20, 1)) } }, 200)
const server = require('http').createServer((req, res) => {
  wanted += Number(req.url.split('?')[1] || 0)
  res.end('ok')
}).listen(process.env.PORT)
process.on('SIGTERM', () => server.close(() => process.exit()))
`

// newSmallHost returns a server that has 2 GiB for paas, Docker and all containers, and the source of leakyServer.
func newSmallHost(t *testing.T) (f *fleet, dir string) { return newHostOfSize(t, "2G", "2G") }

// newHostOfSize is newSmallHost for a server that has total memory, of which the kernel and other services leave usable.
func newHostOfSize(t *testing.T, total, usable string) (f *fleet, dir string) {
	t.Setenv("TESTBED_MEMORY", usable)
	f, dir = newFleet(t, plan{kind: "small", servers: 1, flags: []string{"--host-memory", total}}), t.TempDir()
	f.httpsAddr = f.members[0].addr + ":443"
	f.loadImage("node:20-slim")
	f.write(dir, "Dockerfile", "FROM node:20-slim\nCOPY server.js /\nCMD [\"node\", \"/server.js\"]\n")
	f.write(dir, "server.js", leakyServer)
	return f, dir
}

// In a virtual machine with 512 MB, Linux reports 469 MiB, and 391 MiB are available next to Debian and Docker; see scripts/vm-small.
func TestFaultTheSmallestServerRunsAnAppWithItsDatabase(t *testing.T) {
	f, dir := newHostOfSize(t, "469M", "390M")
	f.loadImage("postgres:17-trixie")
	f.must(dir, "databases", "create", "postgres", "db", "--version", "17", "--plan", "tiny")
	f.must(dir, "apps", "create", "blog", "--no-remote")
	f.must(dir, "links", "add", "blog", "db")
	f.must(dir, "deploy", ".", "-a", "blog")
	visitors := f.load("https://blog.localhost/", "ok", 20)
	f.must(dir, "databases", "console", "db", "--", "-c", "create table posts as select n, md5(n::text) from generate_series(1, 500000) n")
	f.must(dir, "databases", "backup", "db")
	f.write(dir, "server.js", strings.Replace(leakyServer, "'ok'", "'ok, again'", 1))
	f.must(dir, "deploy", ".", "-a", "blog")
	f.serves("https://blog.localhost/", "again")
	t.Logf("%d requests\n%s", visitors.stop(t), f.told("nodes"))
	if events := f.told("events", "--all"); strings.Contains(events, "out of memory") || strings.Contains(events, "exited") {
		t.Errorf("a process was killed:\n%s", events)
	}
}

func TestFaultManyAppsOnASmallHost(t *testing.T) {
	f, dir := newSmallHost(t)
	f.loadImage("postgres:17-trixie")
	f.must(dir, "databases", "create", "postgres", "db", "--version", "17")
	var apps []string
	for i := range 25 {
		apps = append(apps, fmt.Sprint("app", i))
		f.must(dir, "apps", "create", apps[i], "--no-remote")
		f.must(dir, "deploy", ".", "-a", apps[i])
	}
	f.write(dir, "server.js", strings.Replace(leakyServer, "'ok'", "'ok, again'", 1))
	requests := 0
	for _, app := range apps {
		if plan := f.told("config", "set", "A=1", "--dry-run", "-a", app); strings.Contains(plan, "no node has room") {
			t.Errorf("a router would have to hold the requests:\n%s", plan)
		}
		visitors := f.load("https://"+app+".localhost/", "ok", 20)
		f.must(dir, "deploy", ".", "-a", app)
		requests += visitors.stop(t)
		f.serves("https://"+app+".localhost/", "again")
	}
	t.Logf("%d requests during the deployments\n%s", requests, f.told("nodes"))
	f.leakDuringABuild(apps[:3], apps[3:])
}

func (f *fleet) leakDuringABuild(leaking, others []string) {
	t, dir := f.t, f.t.TempDir()
	var visitors []*load
	for _, app := range others {
		visitors = append(visitors, f.load("https://"+app+".localhost/", "ok", 2))
	}
	var work sync.WaitGroup
	defer work.Wait()
	work.Go(func() {
		script := "create table t (n int);\n" + strings.Repeat("\\connect\ninsert into t select generate_series(1, 5000); select pg_sleep(.1);\n", 600)
		if _, errs, code := f.run(dir, script, f.bin, "databases", "console", "db", "--", "-q", "-v", "ON_ERROR_STOP=1"); code != 0 {
			t.Errorf("a query has failed: %s", errs)
		}
	})
	f.write(dir, "Dockerfile", "FROM node:20-slim\nRUN node -e 'b = Buffer.alloc(300 << 20, 1); process.title = `busy`; setTimeout(() => {}, 9e4)'\n")
	f.must(dir, "apps", "create", "building", "--no-remote")
	work.Go(func() {
		_, errs, _ := f.paas(dir, "deploy", ".", "-a", "building")
		contains(t, "the build", errs, "ran out of memory")
	})
	f.members[0].shell("timeout 60 sh -c 'until pgrep -x busy; do sleep .5; done'")
	for _, app := range leaking {
		f.serves("https://"+app+".localhost/leak?470", "ok") // each stays below its limit
	}
	f.prints("its node ran out of memory; it used", "events")
	work.Wait()
	requests, slowest := 0, time.Duration(0)
	for _, l := range visitors {
		requests, slowest = requests+l.stop(t), max(slowest, l.percentile(100, 0))
	}
	t.Logf("%d requests during the leaks; the slowest took %s\n%s", requests, slowest, tail(f.told("events"), 8))
	for _, app := range append(others, "db") {
		if events := f.told("events", "-a", app); strings.Contains(events, "out of memory") || strings.Contains(events, "exited") {
			t.Errorf("%s was hit:\n%s", app, events)
		}
	}
}

func TestFaultALeakIsReportedAndReplaced(t *testing.T) {
	f, dir := newSmallHost(t)
	f.must(dir, "apps", "create", "blog", "--no-remote")
	f.write(dir, "paas.toml", "[process.web]\nmemory = '256M'\ncpu_limit = 0.5\nswap = '64M'\nrestart_above = '200M'\n")
	f.must(dir, "deploy", ".", "-a", "blog")
	f.members[0].shell(`docker inspect -f '{{.HostConfig.NanoCpus}} {{.HostConfig.MemorySwap}}' $(docker ps -q) | grep -x '500000000 335544320'`)
	f.prints("shrink blog, which reserves 256 MiB and uses", "scale", "web=20", "-a", "blog")
	f.prints("reservation 32M", "ps", "suggest", "-a", "blog")
	f.must(dir, "ps", "resize", "web", "--suggested", "-a", "blog")
	visitors := f.load("https://blog.localhost/", "ok", 10)
	f.serves("https://blog.localhost/leak?210", "ok")
	f.prints("memory 384M", "ps", "suggest", "-a", "blog")
	f.awaitTrue("the replica is replaced", 4*time.Minute, func() bool {
		<-time.After(time.Second)
		return strings.Contains(f.told("events", "-a", "blog"), "is being replaced, because it uses more than 200 MiB")
	})
	contains(t, "paas events", f.told("events", "-a", "blog"), "of its memory limit")
	f.members[0].shell(`timeout 60 docker wait $(docker ps -q -f name=blog | tail -1) | grep -x 0`)
	t.Logf("%d requests\n%s", visitors.stop(t), f.told("events"))
}
