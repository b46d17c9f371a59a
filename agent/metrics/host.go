package metrics

import (
	"bytes"
	"os"
	goruntime "runtime"
	"strconv"
	"strings"

	"paas/agent/engine"
	"paas/api/mesh"
	"paas/cluster"
)

const (
	// userHz converts ticks of /proc/stat to seconds. It is the same on every Linux.
	userHz = 100
	// sectorBytes is the unit of /proc/diskstats, whatever the disk's own is.
	sectorBytes = 512
)

// read measures everything that is kept for people: the host, its replicas, and what its
// router sent to apps. The server adds which node that was.
func (m *Meter) read() []cluster.Reading {
	all := []cluster.Reading{m.hostReading("/proc")}
	all = append(all, m.diskReadings()...)
	for id, g := range m.gauges {
		if r, ok := m.replicaReading(id, g); ok {
			all = append(all, r)
		}
	}
	for _, source := range m.config.Sources {
		all = append(all, source()...)
	}
	return all
}

// hostReading reads the kernel's counters of the whole machine.
func (m *Meter) hostReading(proc string) cluster.Reading {
	var r cluster.Reading
	r.Add(cluster.MetricNodeCPU, float64(m.host.busy)/userHz)
	r.Add(cluster.MetricNodeCPUs, float64(goruntime.NumCPU()))
	if free, all := memoryOf(proc + "/meminfo"); all > 0 {
		r.Add(cluster.MetricNodeMemoryUsed, all-free)
		r.Add(cluster.MetricNodeMemorySize, all)
	}
	for _, resource := range []string{"cpu", "memory", "io"} {
		if waited, ok := pressure(proc + "/pressure/" + resource); ok {
			r.Add(cluster.MetricNodePressure+`{resource="`+resource+`"}`, waited)
		}
	}
	if text, err := os.ReadFile(proc + "/diskstats"); err == nil {
		read, written := diskBytes(text)
		r.Add(cluster.MetricNodeDiskRead, read)
		r.Add(cluster.MetricNodeDiskWritten, written)
	}
	if text, err := os.ReadFile(proc + "/net/dev"); err == nil {
		received, sent := engine.NetworkBytes(text, leadsOut)
		r.Add(cluster.MetricNodeNetworkReceived, float64(received))
		r.Add(cluster.MetricNodeNetworkSent, float64(sent))
	}
	return r
}

// leadsOut reports whether a network interface leads out of the host: not to itself, and
// not to containers, whose bytes pass the host's own interface, too.
func leadsOut(name string) bool {
	for _, inside := range []string{"lo", "veth", "docker", "br-", "paas"} {
		if strings.HasPrefix(name, inside) {
			return false
		}
	}
	return true
}

// diskReadings are the file systems that the node depends on.
func (m *Meter) diskReadings() []cluster.Reading {
	if m.config.Spaces == nil {
		return nil
	}
	var all []cluster.Reading
	for _, s := range m.config.Spaces() {
		r := cluster.Reading{Labels: []string{"path", s.Path}}
		r.Add(cluster.MetricNodeDiskFree, float64(s.FreeBytes))
		r.Add(cluster.MetricNodeDiskSize, float64(s.TotalBytes))
		all = append(all, r)
	}
	return all
}

// replicaReading is false for a replica that this node has no task for any more.
func (m *Meter) replicaReading(id cluster.AllocationID, g *measured) (cluster.Reading, bool) {
	if m.config.Assignment == nil {
		return cluster.Reading{}, false
	}
	a, ok := m.config.Assignment(id)
	if !ok {
		return cluster.Reading{}, false
	}
	r := cluster.Reading{Labels: ReplicaLabels(&a), Born: a.Born}
	r.Add(cluster.MetricInstanceCPU, g.last.CPU.Seconds())
	r.Add(cluster.MetricInstanceMemory, float64(g.last.MemoryBytes))
	d := g.Details()
	if d.LimitBytes > 0 {
		r.Add(cluster.MetricInstanceMemoryLimit, float64(d.LimitBytes))
	}
	r.Add(cluster.MetricInstanceThrottled, d.Throttled.Seconds())
	r.Add(cluster.MetricInstanceOOMKills, float64(d.OOMKills))
	r.Add(cluster.MetricInstanceDiskRead, float64(d.DiskReadBytes))
	r.Add(cluster.MetricInstanceDiskWritten, float64(d.DiskWrittenBytes))
	r.Add(cluster.MetricInstanceNetworkReceived, float64(d.ReceivedBytes))
	r.Add(cluster.MetricInstanceNetworkSent, float64(d.SentBytes))
	return r, true
}

// ReplicaLabels returns the label pairs that identify a replica in metrics and logs.
func ReplicaLabels(a *mesh.Assignment) []string {
	return []string{"app", string(a.App), "process", string(a.Type), "instance", a.Instance(), "release", a.Release.String()}
}

// memoryOf reads how much memory there is, and how much of it programs can have.
func memoryOf(path string) (free, all float64) {
	text, err := os.ReadFile(path)
	if err != nil {
		return 0, 0
	}
	kib := map[string]float64{}
	for line := range strings.Lines(string(text)) {
		if f := strings.Fields(line); len(f) >= 2 {
			kib[f[0]], _ = strconv.ParseFloat(f[1], 64) // the kernel writes numbers only
		}
	}
	return 1024 * kib["MemAvailable:"], 1024 * kib["MemTotal:"]
}

// pressure reads the seconds in which at least one program waited for a resource. Old
// kernels, and some that are built without, do not count them.
func pressure(path string) (waited float64, ok bool) {
	text, err := os.ReadFile(path)
	if err != nil {
		return 0, false
	}
	line, _, _ := bytes.Cut(text, []byte("\n")) // some avg10=0.00 avg60=0.00 avg300=0.00 total=12345
	_, total, ok := bytes.Cut(line, []byte("total="))
	if !ok {
		return 0, false
	}
	µs, err := strconv.ParseFloat(string(total), 64)
	return µs / 1e6, err == nil
}

// diskBytes sums up what whole disks read and wrote: partitions and what lies on other
// disks would count twice.
func diskBytes(text []byte) (read, written float64) {
	for line := range bytes.Lines(text) { // 8 0 sda reads merged sectors ms writes merged sectors …
		f := bytes.Fields(line)
		if len(f) < 10 || !wholeDisk(string(f[2])) {
			continue
		}
		r, _ := strconv.ParseFloat(string(f[5]), 64) // the kernel writes numbers only
		w, _ := strconv.ParseFloat(string(f[9]), 64)
		read, written = read+sectorBytes*r, written+sectorBytes*w
	}
	return read, written
}

// wholeDisk knows the names of disks: sda, vda, xvda, nvme0n1, mmcblk0.
func wholeDisk(name string) bool {
	switch {
	case strings.HasPrefix(name, "nvme"), strings.HasPrefix(name, "mmcblk"):
		return !strings.Contains(name, "p")
	case strings.HasPrefix(name, "sd"), strings.HasPrefix(name, "vd"), strings.HasPrefix(name, "xvd"), strings.HasPrefix(name, "hd"):
		return !strings.ContainsAny(name, "0123456789")
	}
	return false
}
