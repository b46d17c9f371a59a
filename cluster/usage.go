package cluster

import (
	"math"
	"time"
)

// Usage holds a host's load since its last report, a second or two ago. It is kept in the leader's memory, never in
// Raft.
type Usage struct {
	// For is the length of the measured interval.
	For time.Duration `json:"for_ns"`
	// CPUPercent and MemoryPercent cover the whole machine.
	CPUPercent    float64 `json:"cpu_percent"`
	MemoryPercent float64 `json:"memory_percent"`
	// Replicas lists the replicas that run on the host.
	Replicas []ReplicaUsage `json:"replicas,omitempty"`
	// Traffic counts the requests that the host's router forwarded, wherever their replicas run.
	Traffic []Traffic `json:"traffic,omitempty"`
	// Canaries are cumulative since each canary began, so a lost report loses no data.
	Canaries []Comparison `json:"canaries,omitempty"`
	// Called lists the apps that scale to zero and to which this host's containers had a connection through a link.
	Called []AppName `json:"called,omitempty"`
}

// ReplicaUsage holds the resource usage of one replica.
type ReplicaUsage struct {
	ID          AllocationID `json:"id"`
	CPUMilli    int64        `json:"cpu_milli"`    // mean, in thousandths of a core
	MemoryBytes int64        `json:"memory_bytes"` // without file pages that the kernel can drop
}

// Traffic counts the requests that one router forwarded to an app's web replicas.
type Traffic struct {
	App       AppName   `json:"app"`
	Requests  uint64    `json:"requests"`  // received during the interval
	InFlight  int       `json:"in_flight"` // at the end of the interval
	Latencies Latencies `json:"latencies"` // of responses that began during the interval
}

// latencyBuckets is the number of buckets. They range from half a millisecond to a minute, in steps of a factor of 1.4.
const latencyBuckets = 36

// Latencies is a histogram of the time until a response began. Bucket i counts times up to LatencyBound(i); the last
// bucket also counts all longer times.
type Latencies [latencyBuckets]uint64

// LatencyBound returns the upper end of bucket i.
func LatencyBound(i int) time.Duration {
	return time.Duration(float64(500*time.Microsecond) * math.Pow(math.Sqrt2, float64(i)))
}

// LatencyBucket returns the bucket that counts d.
func LatencyBucket(d time.Duration) int {
	if d <= 500*time.Microsecond {
		return 0
	}
	return min(int(math.Ceil(2*math.Log2(float64(d)/float64(500*time.Microsecond))-1e-9)), latencyBuckets-1)
}

// Add adds o's counts to l.
func (l *Latencies) Add(o *Latencies) {
	for i, n := range o {
		l[i] += n
	}
}

// Quantile returns the upper bound of the bucket that holds quantile q, or 0 if l is empty.
func (l *Latencies) Quantile(q float64) time.Duration {
	var all, sum uint64
	for _, n := range l {
		all += n
	}
	for i, n := range l {
		if sum += n; n > 0 && float64(sum) >= q*float64(all) {
			return LatencyBound(i)
		}
	}
	return 0
}
