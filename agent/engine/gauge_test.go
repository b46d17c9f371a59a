package engine

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"paas/internal/testutil/fixture"
)

// TestGauge reads files as the kernel lays them out for each kind of control group.
func TestGauge(t *testing.T) {
	for name, c := range map[string]struct {
		cgroup string
		files  map[string]string
	}{
		"v2, systemd driver": {"0::/system.slice/docker-abc.scope\n", map[string]string{
			"system.slice/docker-abc.scope/cpu.stat":       "usage_usec 2500000\nuser_usec 1\n",
			"system.slice/docker-abc.scope/memory.current": "12000000\n",
			"system.slice/docker-abc.scope/memory.stat":    "anon 5\ninactive_file 2000000\n",
		}},
		"v1, with an empty unified hierarchy beside it": {"7:memory:/docker/abc\n4:cpu,cpuacct:/docker/abc\n1:name=systemd:/docker/abc\n0::/docker/abc\n", map[string]string{
			"cpuacct/docker/abc/cpuacct.usage":        "2500000000\n",
			"memory/docker/abc/memory.usage_in_bytes": "12000000\n",
			"memory/docker/abc/memory.stat":           "inactive_file 1\ntotal_inactive_file 2000000\n",
		}},
	} {
		proc, root := t.TempDir(), t.TempDir()
		write(t, filepath.Join(proc, "17", "cgroup"), c.cgroup)
		for file, text := range c.files {
			write(t, filepath.Join(root, file), text)
		}
		g, err := gaugeIn(proc, root, 17)
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		if got, err := g.Read(); err != nil || got != (Counters{CPU: 2500 * time.Millisecond, MemoryBytes: 10000000}) {
			t.Errorf("%s: %+v, %v", name, got, err)
		}
		if err := os.RemoveAll(root); err != nil {
			t.Fatal(err)
		}
		if _, err := g.Read(); err == nil {
			t.Errorf("%s: a container that ended is still measured", name)
		}
	}
	if _, err := gaugeIn(t.TempDir(), t.TempDir(), 17); err == nil {
		t.Error("a process that is gone has control groups")
	}
}

func write(t *testing.T, path, text string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	fixture.WriteFile(t, path, text)
}

// The volume dm-0 is on the mirror md0, which is on partitions of sda and sdb. sdc is a plain disk.
func TestStackedDisksCountOnce(t *testing.T) {
	sys := t.TempDir()
	for dir, device := range map[string]string{"sda": "8:0", "sda/sda2": "8:2", "sdb": "8:16", "sdb/sdb2": "8:18",
		"sdc": "8:32", "md0": "9:0", "dm-0": "253:0"} {
		write(t, filepath.Join(sys, dir, "dev"), device+"\n")
	}
	write(t, filepath.Join(sys, "sda/sda2/partition"), "2\n")
	write(t, filepath.Join(sys, "sdb/sdb2/partition"), "2\n")
	for link, to := range map[string]string{"block/253:0": "dm-0", "block/9:0": "md0", "dm-0/slaves/md0": "md0",
		"md0/slaves/sda2": "sda/sda2", "md0/slaves/sdb2": "sdb/sdb2"} {
		link = filepath.Join(sys, link)
		if err := errors.Join(os.MkdirAll(filepath.Dir(link), 0o755), os.Symlink(filepath.Join(sys, to), link)); err != nil {
			t.Fatal(err)
		}
	}
	v1, v2 := "", ""
	for device, n := range map[string]int{"253:0": 100, "9:0": 100, "8:0": 100, "8:16": 100, "8:32": 7} {
		v1 += fmt.Sprintf("%s Read %d\n%[1]s Write %[3]d\n%[1]s Total 1\n", device, n, 2*n)
		v2 += fmt.Sprintf("%s rbytes=%d wbytes=%d rios=1 wios=1\n", device, n, 2*n)
	}
	for _, all := range []diskIO{diskV1([]byte(v1 + "Total 9\n")), diskUnified([]byte(v2))} {
		if read, written := sumDisks(filepath.Join(sys, "block"), all); read != 107 || written != 214 {
			t.Errorf("%d read and %d written, want 107 and 214", read, written)
		}
	}
}
