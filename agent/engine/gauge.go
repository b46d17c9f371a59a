package engine

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

// Counters are the kernel's basic counters for one container.
type Counters struct {
	CPU         time.Duration // CPU time since it started
	MemoryBytes int64         // excluding inactive file pages
}

// Gauge reads the counters of one container from its cgroups.
type Gauge struct {
	cpu, memory string // cgroup directories
	quota, io   string // likewise, for Details
	network     string // path of its net/dev file
	devices     string // the directory of block devices by number
	unified     bool   // cgroup v2
}

// NewGauge finds the cgroups of the container whose main process is pid. This works with every cgroup driver of Docker.
func NewGauge(pid int) (*Gauge, error) { return gaugeIn("/proc", "/sys/fs/cgroup", pid) }

func gaugeIn(proc, root string, pid int) (*Gauge, error) {
	text, err := os.ReadFile(filepath.Join(proc, strconv.Itoa(pid), "cgroup"))
	if err != nil {
		return nil, fmt.Errorf("find the cgroups of process %d: %w", pid, err)
	}
	g := &Gauge{network: filepath.Join(proc, strconv.Itoa(pid), "net", "dev"), devices: "/sys/dev/block"}
	var unified string
	for line := range strings.Lines(string(text)) { // "4:cpu,cpuacct:/docker/ID" or "0::/docker/ID"
		f := strings.SplitN(strings.TrimSpace(line), ":", 3)
		if len(f) != 3 {
			continue
		}
		if f[1] == "" {
			unified = f[2]
		}
		for controller := range strings.SplitSeq(f[1], ",") {
			switch dir := filepath.Join(root, controller, f[2]); controller {
			case "cpuacct":
				g.cpu = dir
			case "memory":
				g.memory = dir
			case "cpu":
				g.quota = dir
			case "blkio":
				g.io = dir
			}
		}
	}
	if g.memory == "" {
		dir := filepath.Join(root, unified)
		g.cpu, g.memory, g.quota, g.io, g.unified = dir, dir, dir, dir, true
	}
	if g.cpu == "" || unified == "" && g.unified {
		return nil, fmt.Errorf("process %d is not in a cgroup with resource accounting", pid)
	}
	return g, nil
}

// Read returns the current counters. It fails if the container has exited.
func (g *Gauge) Read() (Counters, error) {
	if g.unified {
		stat, err := os.ReadFile(filepath.Join(g.cpu, "cpu.stat"))
		if err != nil {
			return Counters{}, err
		}
		return Counters{
			CPU:         time.Duration(field(stat, "usage_usec")) * time.Microsecond,
			MemoryBytes: g.workingSet("memory.current", "inactive_file"),
		}, nil
	}
	used, err := os.ReadFile(filepath.Join(g.cpu, "cpuacct.usage"))
	if err != nil {
		return Counters{}, err
	}
	return Counters{CPU: time.Duration(number(used)), MemoryBytes: g.workingSet("memory.usage_in_bytes", "total_inactive_file")}, nil
}

// workingSet returns the usage in the named file, minus the memory.stat entry droppable.
func (g *Gauge) workingSet(name, droppable string) int64 {
	used, err := os.ReadFile(filepath.Join(g.memory, name))
	if err != nil {
		return 0 // it has just exited, and the next Read fails
	}
	stat, err := os.ReadFile(filepath.Join(g.memory, "memory.stat"))
	if err != nil {
		return 0
	}
	return max(0, number(used)-field(stat, droppable))
}

// field returns the number for a key in a file of "key value" lines.
func field(text []byte, name string) int64 {
	for line := range bytes.Lines(text) {
		if key, value, ok := bytes.Cut(line, []byte(" ")); ok && string(key) == name {
			return number(value)
		}
	}
	return 0
}

// number parses a decimal number from a kernel file.
func number(text []byte) int64 {
	n, _ := strconv.ParseInt(string(bytes.TrimSpace(text)), 10, 64) // the kernel writes numbers only
	return n
}
