package pressure

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"paas/agent/engine"
	"paas/api/mesh"
	"paas/cluster"
)

func write(t *testing.T, path string, parts ...any) {
	t.Helper()
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, fmt.Append(nil, parts...), 0o600)); err != nil {
		t.Error(err)
	}
}

func TestBuildsGoFirstAndReservedMemoryStays(t *testing.T) {
	small := cluster.Process{MemoryBytes: 512 << 20, ReservedBytes: 32 << 20}
	all := []struct {
		name string
		mib  int
		Workload
	}{
		{"paasbuilds.slice", 40, Workload{}},
		{"starting.scope", 250, Workload{Assignment: mesh.Assignment{Process: small}, Starting: true}},
		{"leak.scope", 400, Workload{Assignment: mesh.Assignment{Process: small}}},
		{"console.scope", 100, Workload{Assignment: mesh.Assignment{Process: small}, OneOff: true}},
		{"volume.scope", 500, Workload{Assignment: mesh.Assignment{Process: small, Mounts: []cluster.Mount{{}}}}},
		{"idle.scope", 40, Workload{Assignment: mesh.Assignment{Process: small}}},
		{"reserved.scope", 900, Workload{Assignment: mesh.Assignment{Process: cluster.Process{MemoryBytes: 1 << 30}}}},
		{"database.scope", 500, Workload{Assignment: mesh.Assignment{Process: small, Database: true}}},
	}
	synctest.Test(t, func(t *testing.T) {
		g, root, killed := New(slog.New(slog.DiscardHandler)), t.TempDir(), make(chan int, len(all))
		setAvailable := func(mib int) { write(t, root+"/meminfo", "MemTotal: 2097152 kB\nMemAvailable: ", mib<<10, " kB\n") }
		g.proc, g.groupOf = root, func(c engine.Container) (engine.MemoryGroup, bool) {
			return engine.MemoryGroup{Dir: filepath.Join(root, c.ID), Unified: true}, true
		}
		g.kill = func(pid int) error {
			write(t, filepath.Join(root, all[pid-100].name, "cgroup.procs"))
			setAvailable(500)
			killed <- pid - 100
			return nil
		}
		write(t, root+"/cgroup.procs")
		watches := map[string]*Watch{}
		for i, c := range all {
			write(t, filepath.Join(root, c.name, "cgroup.procs"), "0\n", 100+i, "\n")
			write(t, filepath.Join(root, c.name, "memory.stat"), "anon ", c.mib<<20, "\nfile 999999999\n")
			if i > 0 {
				watches[c.name] = g.Watch(engine.Container{ID: c.name}, func() Workload { return c.Workload })
			}
		}
		go func() { _ = g.Run(t.Context()) }()
		for i := range 6 {
			setAvailable(50)
			<-time.After(10 * time.Second)
			synctest.Wait()
			if len(killed) != min(i+1, 5) {
				t.Fatalf("shortage %d has led to %d kills", i+1, len(killed))
			}
		}
		if got := []int{<-killed, <-killed, <-killed, <-killed, <-killed}; !slices.Equal(got, []int{0, 1, 2, 3, 4}) {
			t.Errorf("the order is %v", got)
		}
		if why := watches["leak.scope"].Eviction(); !strings.HasSuffix(why, "it used 400 MiB and reserves 32 MiB") {
			t.Errorf("the reason is %q", why)
		}
	})
}

func TestAHostWithSwapIsExhaustedOnlyWhenItStalls(t *testing.T) {
	for _, c := range []struct {
		available, swap, stalledMillis int
		want                           bool
	}{{50, 0, 0, true}, {150, 0, 0, false}, {150, 0, 1000, true}, {50, 1024, 100, false}, {50, 1024, 1000, true}, {900, 0, 2000, false}} {
		synctest.Test(t, func(t *testing.T) {
			proc, stalls := t.TempDir(), stallMeter{}
			write(t, proc+"/meminfo", "MemTotal: 2097152 kB\nMemAvailable: ", c.available<<10, " kB\nSwapFree: ", c.swap<<10, " kB\n")
			stalls.read(proc)
			<-time.After(stallWindow)
			write(t, proc+"/pressure/memory", "some avg10=0.00 total=9999999\nfull avg10=0.00 total=", c.stalledMillis*1000, "\n")
			if got := readHost(proc, nil).exhausted(stalls.read(proc)); got != c.want {
				t.Errorf("%+v: got %t", c, got)
			}
		})
	}
}
