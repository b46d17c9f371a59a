//go:build e2e && bench

package e2e

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"paas/internal/testutil/fixture"
)

// many is the number of apps on the small host, and atOnce the number of concurrent pushes.
const (
	many   = 100
	atOnce = 4
)

// TestBenchDeployMany fills a host that plans with 2 CPUs and 2 GB with static sites, and measures the cost of each. It
// fails if a site does not serve, if an update loses a request, or if the full host accepts no update.
func TestBenchDeployMany(t *testing.T) {
	h := placeHost(t)
	t.Cleanup(func() {
		began := time.Now()
		h.purge()
		t.Logf("the host and all apps removed in %v", time.Since(began).Round(time.Second))
	})
	h.flags = []string{"--build-network", "host", "--host-memory", "2G", "--host-cpus", "2"}
	h.start()
	sites := make([]*site, many)
	for i := range sites {
		sites[i] = h.site(fmt.Sprintf("site%d", i))
	}
	h.rollOut(sites[0]) // makes the base image of static sites, too
	alone := h.rollOuts(t, sites[1:4])
	began := time.Now()
	h.each(sites[4:many-3], func(s *site) error { return h.deploy(s, "v1") })
	t.Logf("%d apps more, %d at a time, in %v", many-7, atOnce, time.Since(began).Round(time.Second))
	crowded := h.rollOuts(t, sites[many-3:])
	t.Logf("first push of an app to its first 200: %s as one of 4 apps, %s as one of %d", alone, crowded, many)
	h.each(sites, func(s *site) error { return h.answers(s, "v1") })
	h.costs(t, sites)
	h.updates(sites)
	h.fullHost()
}

// site is an app with one page.
type site struct{ name, dir string }

func (s *site) url() string { return "https://" + s.name + ".localhost/" }

// site creates the app and its repository.
func (h *host) site(name string) *site {
	h.t.Helper()
	s := &site{name, filepath.Join(h.t.TempDir(), name)}
	if err := os.Mkdir(s.dir, 0o755); err != nil {
		h.t.Fatal(err)
	}
	h.mustGit(s.dir, "init", "-q", "-b", "main")
	h.must(s.dir, "apps", "create", name)
	return s
}

// deploy pushes a version of the page and checks that it is served.
func (h *host) deploy(s *site, version string) error {
	if err := os.WriteFile(filepath.Join(s.dir, "index.html"), []byte("a page of "+s.name+" "+version+"\n"), 0o644); err != nil {
		return err
	}
	for _, args := range [][]string{{"add", "-A"}, {"commit", "-q", "-m", version}, {"push", "paas", "main"}} {
		if out, code := h.git(s.dir, args...); code != 0 {
			return fmt.Errorf("%s: git %s: exit %d\n%s", s.name, args[0], code, out)
		}
	}
	return h.answers(s, version)
}

func (h *host) answers(s *site, version string) error {
	if wrong := ask(h.client, s.url(), "a page of "+s.name+" "+version+"\n"); wrong != "" {
		return fmt.Errorf("%s does not serve %s: %s", s.name, version, wrong)
	}
	return nil
}

func (h *host) rollOut(s *site) {
	h.t.Helper()
	if err := h.deploy(s, "v1"); err != nil {
		h.t.Fatal(err)
	}
}

// rollOuts deploys the sites in sequence. It returns the time per deploy and the CPU time of paas, which depends less
// on the machine's other load.
func (h *host) rollOuts(t *testing.T, sites []*site) string {
	t.Helper()
	var took []time.Duration
	before := cpuOf(t, h.cmd.Process.Pid)
	for _, s := range sites {
		began := time.Now()
		h.rollOut(s)
		took = append(took, time.Since(began).Round(10*time.Millisecond))
	}
	worked := (cpuOf(t, h.cmd.Process.Pid) - before) / time.Duration(len(sites))
	return fmt.Sprintf("%v (%v of a processor's time in paas)", percentile(took, 50), worked.Round(time.Millisecond))
}

// each calls do for all sites, a few at a time.
func (h *host) each(sites []*site, do func(*site) error) {
	h.t.Helper()
	next := make(chan *site)
	errs := make([]error, atOnce)
	var work sync.WaitGroup
	for i := range errs {
		work.Go(func() {
			for s := range next {
				errs[i] = errors.Join(errs[i], do(s))
			}
		})
	}
	for _, s := range sites {
		next <- s
	}
	close(next)
	work.Wait()
	if err := errors.Join(errs...); err != nil {
		h.t.Fatal(err)
	}
}

// updates pushes a new version of every site while a sample of them is under load.
func (h *host) updates(sites []*site) {
	h.t.Helper()
	var sample []*load
	for i := 0; i < len(sites); i += 10 {
		l := h.load(sites[i].url(), "a page of "+sites[i].name, 2)
		defer l.stop(h.t)
		sample = append(sample, l)
	}
	began := time.Now()
	h.each(sites, func(s *site) error { return h.deploy(s, "v2") })
	asked := 0
	for _, l := range sample {
		asked += l.count()
	}
	h.t.Logf("%d updates, %d at a time, in %v, while %d of the apps were asked %d times",
		len(sites), atOnce, time.Since(began).Round(time.Second), len(sample), asked)
}

// fullHost updates an app of two replicas that takes the rest of the host's memory.
func (h *host) fullHost() {
	h.t.Helper()
	s := h.site("large")
	h.write(s.dir, "paas.toml", "[process.web]\nmemory = \"96M\"\n")
	h.rollOut(s)
	h.must(s.dir, "scale", "web=2")
	var nodes []struct {
		Memory   int64 `json:"memory_bytes"`
		Reserved int64 `json:"reserved_bytes"`
	}
	h.into(&nodes, h.home, "nodes")
	if len(nodes) != 1 || nodes[0].Memory-nodes[0].Reserved >= 96<<20 {
		h.t.Fatalf("the host is not full: %+v", nodes)
	}
	l := h.load(s.url(), "a page of large", 20)
	defer l.stop(h.t)
	h.write(s.dir, "index.html", "a page of large v2\n")
	h.commit(s.dir, "v2")
	out := h.push(s.dir)
	contains(h.t, "the update on a full host", out, "no room for another replica: stopping web.")
	h.serves(s.url(), "a page of large v2")
	h.t.Logf("an update on the full host (%d of %d MiB reserved):\n%s", nodes[0].Reserved>>20, nodes[0].Memory>>20, tail(out, 20))
}

// costs logs the resource use of the idle sites and host.
func (h *host) costs(t *testing.T, sites []*site) {
	t.Helper()
	var shims, inits, servers []int
	all := h.firstProcesses()
	if len(all) != len(sites) {
		t.Fatalf("%d apps have %d containers", len(sites), len(all))
	}
	for _, first := range all {
		shims = append(shims, parentOf(t, first))
		server := first
		if below := childrenOf(t, first); len(below) == 1 { // its parent is the engine's init
			inits, server = append(inits, first), below[0]
		}
		servers = append(servers, server)
	}
	paas := []int{h.cmd.Process.Pid}
	groups := []struct {
		name string
		pids []int
	}{{"paas", paas}, {"engine", engineProcesses(t)}, {"containerd-shim", shims}, {"sites", slices.Concat(inits, servers)}}
	before := make([]time.Duration, len(groups))
	began := time.Now()
	for i, g := range groups {
		before[i] = cpuOfAll(t, g.pids)
	}
	<-time.After(30 * time.Second) // the measurement's duration
	for i, g := range groups {
		used := cpuOfAll(t, g.pids) - before[i]
		t.Logf("idle with %d apps: %s: %.2f %% of a processor", len(sites), g.name,
			100*used.Seconds()/time.Since(began).Seconds())
	}
	for _, g := range []struct {
		name string
		pids []int
	}{{"static server", servers}, {"containerd-shim", shims}, {"docker-init", inits}, {"paas", paas}} {
		t.Logf("private memory of %s: %s", g.name, anonymousMemory(t, g.pids))
	}
}

// firstProcesses returns the host PIDs of the first process in each container of the host's apps.
func (h *host) firstProcesses() (out []int) {
	h.t.Helper()
	ids, _, _ := h.run(h.home, "", "docker", "ps", "-q", "--filter", "label=paas.allocation", "--filter",
		"label=paas.cluster="+h.cluster())
	pids, errs, _ := h.run(h.home, "", "docker",
		append([]string{"inspect", "--format", "{{.State.Pid}}"}, strings.Fields(ids)...)...)
	for _, f := range strings.Fields(pids) {
		pid, err := strconv.Atoi(f)
		if err != nil || pid == 0 {
			h.t.Fatalf("process %q of a container: %s", f, errs)
		}
		out = append(out, pid)
	}
	return out
}

func readProc(t testing.TB, pid int, name string) string {
	t.Helper()
	data := fixture.ReadFile(t, fmt.Sprintf("/proc/%d/%s", pid, name))
	return string(data)
}

func parentOf(t testing.TB, pid int) int {
	t.Helper()
	return field(t, readProc(t, pid, "status"), "PPid:")
}

// childrenOf returns the running processes that any thread of pid started.
func childrenOf(t testing.TB, pid int) (out []int) {
	t.Helper()
	lists, err := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/children", pid))
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range lists {
		text, _ := os.ReadFile(name) // the thread may have ended
		for _, f := range strings.Fields(string(text)) {
			child, err := strconv.Atoi(f)
			if err != nil {
				t.Fatal(err)
			}
			out = append(out, child)
		}
	}
	return out
}

// engineProcesses returns dockerd and its containerd, which either dockerd or the system starts.
func engineProcesses(t testing.TB) []int {
	t.Helper()
	text := fixture.ReadFile(t, "/run/docker.pid")
	dockerd, err := strconv.Atoi(strings.TrimSpace(string(text)))
	if err != nil {
		t.Fatal(err)
	}
	out := []int{dockerd}
	for _, parent := range []int{dockerd, 1} {
		for _, pid := range childrenOf(t, parent) {
			// A child may have ended since.
			comm, err := os.ReadFile(fmt.Sprintf("/proc/%d/comm", pid))
			if err == nil && strings.TrimSpace(string(comm)) == "containerd" {
				return append(out, pid)
			}
		}
	}
	return out
}

// field returns the number after name in a file of /proc.
func field(t testing.TB, text, name string) int {
	t.Helper()
	for line := range strings.Lines(text) {
		if f := strings.Fields(line); len(f) >= 2 && f[0] == name {
			n, err := strconv.Atoi(f[1])
			if err != nil {
				t.Fatal(err)
			}
			return n
		}
	}
	t.Fatalf("no %s in:\n%s", name, text)
	return 0
}

func cpuOfAll(t *testing.T, pids []int) (sum time.Duration) {
	t.Helper()
	for _, pid := range pids {
		sum += cpuOf(t, pid)
	}
	return sum
}

// anonymousMemory formats the anonymous memory of processes.
func anonymousMemory(t testing.TB, pids []int) string {
	t.Helper()
	if len(pids) == 0 {
		return "there is none"
	}
	var all []int
	sum := 0
	for _, pid := range pids {
		all = append(all, field(t, readProc(t, pid, "smaps_rollup"), "Anonymous:"))
		sum += all[len(all)-1]
	}
	slices.Sort(all)
	return fmt.Sprintf("median %.2f MB, largest %.2f MB, all %d together %d MB",
		float64(all[len(all)/2])/1024, float64(all[len(all)-1])/1024, len(all), sum>>10)
}
