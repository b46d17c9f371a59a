package scale

import (
	"fmt"
	"strconv"
	"time"

	"paas/cluster"
	"paas/cluster/metric"
)

// Usage returns what node i of Settled reports each second. Every app has requests on every router.
func Usage(s Size, i int) *cluster.Usage {
	u := &cluster.Usage{For: time.Second, CPUPercent: 30, MemoryPercent: 50}
	for n := i; n < s.Replicas(); n += int(s) {
		u.Replicas = append(u.Replicas, cluster.ReplicaUsage{ID: AllocationID(n), CPUMilli: 40, MemoryBytes: 100 << 20})
	}
	for app := 0; i < Routers && app < s.Apps(); app++ {
		u.Traffic = append(u.Traffic,
			cluster.Traffic{App: AppName(app), Requests: 10, InFlight: 1, Latencies: cluster.Latencies{6: 10}})
	}
	return u
}

// ReplicaLabels returns the labels of the metrics of replica n.
func ReplicaLabels(n int) []string {
	process, slot := "web", n%ReplicasPerApp+1
	if slot > WebPerApp {
		process, slot = "worker", slot-WebPerApp
	}
	return []string{
		"app", string(AppName(n / ReplicasPerApp)), "process", process, "instance", fmt.Sprint(process, ".", slot), "release", "v1",
	}
}

// Samples returns what node i of Settled reports each metric.SampleInterval.
func Samples(s Size, i int) []metric.SampleSet {
	all := []metric.SampleSet{
		sampleSet(nil, metric.NodeCPU, metric.NodeCPUs, metric.NodeMemoryUsed,
			metric.NodeMemorySize, metric.NodeDiskRead, metric.NodeDiskWritten,
			metric.NodeNetworkReceived, metric.NodeNetworkSent),
		sampleSet([]string{"path", "/var/lib/paas"}, metric.NodeDiskFree, metric.NodeDiskSize),
	}
	for n := i; n < s.Replicas(); n += int(s) {
		set := sampleSet(ReplicaLabels(n), metric.InstanceCPU, metric.InstanceMemory,
			metric.InstanceMemoryLimit, metric.InstanceThrottled, metric.InstanceDiskRead,
			metric.InstanceDiskWritten, metric.InstanceNetworkReceived, metric.InstanceNetworkSent)
		set.Add(metric.InstanceOOMKills, 0)
		set.Born = Created().UnixNano()
		all = append(all, set)
	}
	for app := 0; i < Routers && app < s.Apps(); app++ {
		all = append(all, routerSamples(app))
	}
	return all
}

func routerSamples(app int) metric.SampleSet {
	const durations = metric.RouterDurations
	set := sampleSet([]string{"app", string(AppName(app))}, metric.RouterActive, metric.RouterReceived,
		metric.RouterSent, metric.RouterRequests+`{code_class="2xx"}`, durations+"_sum", durations+"_count")
	set.Born = Created().UnixNano()
	set.Add(metric.RouterRequests+`{code_class="5xx"}`, 0)
	for b := 0; b < len(cluster.Latencies{}); b += 2 {
		set.Add(durations+`_bucket{le="`+strconv.FormatFloat(cluster.LatencyBound(b).Seconds(), 'g', 6, 64)+`"}`, 123_456)
	}
	set.Add(durations+`_bucket{le="+Inf"}`, 123_456)
	return set
}

// sampleSet returns a set whose first value is a fraction, as a time in seconds is.
func sampleSet(labels []string, names ...string) metric.SampleSet {
	set := metric.SampleSet{Labels: labels}
	for _, name := range names {
		set.Add(name, 123_456_789)
	}
	set.Values[0] = 1234.5
	return set
}
