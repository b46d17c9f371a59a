package metrics

import (
	"bytes"
	"fmt"
	"maps"
	"os"
	goruntime "runtime"
	"slices"
	"strconv"
	"strings"

	"paas/agent/engine"
	"paas/api/mesh"
	"paas/cluster"
	"paas/cluster/metric"
)

const (
	// userHz converts ticks of /proc/stat to seconds. It is the same on every Linux.
	userHz = 100
	// sectorBytes is the unit of /proc/diskstats, whatever the disk's own is.
	sectorBytes = 512
)

// read samples the metrics of the host, its replicas and the other sources. The server adds the node label.
func (m *Meter) read() []metric.SampleSet {
	all := []metric.SampleSet{m.hostReading("/proc")}
	all = append(all, m.diskReadings()...)
	for _, id := range slices.Sorted(maps.Keys(m.gauges)) { // the leader does less work for sets that keep their order
		if r, ok := m.replicaReading(id, m.gauges[id]); ok {
			all = append(all, r)
		}
	}
	for _, source := range m.config.Sources {
		all = append(all, source()...)
	}
	return all
}

// hostReading reads the kernel's counters of the whole machine.
func (m *Meter) hostReading(proc string) metric.SampleSet {
	var r metric.SampleSet
	r.Add(metric.NodeCPU, float64(m.host.busy)/userHz)
	r.Add(metric.NodeCPUs, float64(goruntime.NumCPU()))
	if free, all, err := ReadMemory(proc + "/meminfo"); err == nil {
		r.Add(metric.NodeMemoryUsed, float64(all-free))
		r.Add(metric.NodeMemorySize, float64(all))
	}
	for _, resource := range []string{"cpu", "memory", "io"} {
		if waited, ok := pressure(proc + "/pressure/" + resource); ok {
			r.Add(metric.NodePressure+`{resource="`+resource+`"}`, waited)
		}
	}
	if text, err := os.ReadFile(proc + "/diskstats"); err == nil {
		read, written := diskBytes(text)
		r.Add(metric.NodeDiskRead, read)
		r.Add(metric.NodeDiskWritten, written)
	}
	if text, err := os.ReadFile(proc + "/net/dev"); err == nil {
		received, sent := engine.NetworkBytes(text, isExternal)
		r.Add(metric.NodeNetworkReceived, float64(received))
		r.Add(metric.NodeNetworkSent, float64(sent))
	}
	return r
}

// isExternal reports whether a network interface leads out of the host. Container interfaces are excluded, because
// their traffic also passes the host's interface.
func isExternal(name string) bool {
	for _, inside := range []string{"lo", "veth", "docker", "br-", "paas"} {
		if strings.HasPrefix(name, inside) {
			return false
		}
	}
	return true
}

// diskReadings returns the usage of the file systems that the node depends on.
func (m *Meter) diskReadings() []metric.SampleSet {
	if m.config.Spaces == nil {
		return nil
	}
	var all []metric.SampleSet
	for _, s := range m.config.Spaces() {
		r := metric.SampleSet{Labels: []string{"path", s.Path}}
		r.Add(metric.NodeDiskFree, float64(s.FreeBytes))
		r.Add(metric.NodeDiskSize, float64(s.TotalBytes))
		if s.TotalFiles > 0 {
			r.Add(metric.NodeInodesFree, float64(s.FreeFiles))
			r.Add(metric.NodeInodes, float64(s.TotalFiles))
		}
		all = append(all, r)
	}
	return all
}

// replicaReading returns the metrics of a replica, or false if it is no longer assigned to this node.
func (m *Meter) replicaReading(id cluster.AllocationID, g *trackedGauge) (metric.SampleSet, bool) {
	if m.config.Assignment == nil {
		return metric.SampleSet{}, false
	}
	a, ok := m.config.Assignment(id)
	if !ok {
		return metric.SampleSet{}, false
	}
	r := metric.SampleSet{Labels: ReplicaLabels(&a), Born: a.Born}
	r.Add(metric.InstanceCPU, g.last.CPU.Seconds())
	r.Add(metric.InstanceMemory, float64(g.last.MemoryBytes))
	d := g.Details()
	r.Add(metric.InstanceMemoryResident, float64(d.ResidentBytes))
	if d.LimitBytes > 0 {
		r.Add(metric.InstanceMemoryLimit, float64(d.LimitBytes))
	}
	r.Add(metric.InstanceThrottled, d.Throttled.Seconds())
	r.Add(metric.InstanceOOMKills, float64(d.OOMKills))
	r.Add(metric.InstanceDiskRead, float64(d.DiskReadBytes))
	r.Add(metric.InstanceDiskWritten, float64(d.DiskWrittenBytes))
	r.Add(metric.InstanceNetworkReceived, float64(d.ReceivedBytes))
	r.Add(metric.InstanceNetworkSent, float64(d.SentBytes))
	return r, true
}

// ReplicaLabels returns the label pairs that identify a replica in metrics and logs.
func ReplicaLabels(a *mesh.Assignment) []string {
	return []string{"app", string(a.App), "process", string(a.Type), "instance", a.Instance(), "release", a.Release.String()}
}

// ReadMemory returns the available and the total memory in bytes, from a file in the format of /proc/meminfo. A value
// that cannot be read is 0.
func ReadMemory(path string) (available, total int64, err error) {
	text, err := os.ReadFile(path)
	field := func(name string) int64 {
		var kib int64
		_, after, _ := strings.Cut(string(text), name+":")
		if _, missing := fmt.Sscan(after, &kib); missing != nil && err == nil {
			err = fmt.Errorf("%s not found in %s", name, path)
		}
		return kib << 10
	}
	available, total = field("MemAvailable"), field("MemTotal")
	return available, total, err
}

// pressure returns the seconds in which at least one task waited for a resource. ok is false on kernels without PSI.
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

// diskBytes sums the bytes that whole disks have read and written. Partitions and stacked devices would count twice.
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

// wholeDisk reports whether name is a whole disk, like sda, vda, xvda, nvme0n1 or mmcblk0.
func wholeDisk(name string) bool {
	switch {
	case strings.HasPrefix(name, "nvme"), strings.HasPrefix(name, "mmcblk"):
		return !strings.Contains(name, "p")
	case strings.HasPrefix(name, "sd"), strings.HasPrefix(name, "vd"), strings.HasPrefix(name, "xvd"), strings.HasPrefix(name, "hd"):
		return !strings.ContainsAny(name, "0123456789")
	}
	return false
}
