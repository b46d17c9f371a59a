package cluster

import (
	"fmt"
	"math"
	"math/bits"
	"slices"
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

// SpaceLevel says how full a file system is.
type SpaceLevel uint8

const (
	SpaceAmple SpaceLevel = iota
	SpaceTight            // people are warned and caches trimmed
	SpaceFull             // nothing is built any more
)

var spaceLevelNames = []string{"ample", "tight", "full"}

func (l SpaceLevel) String() string { return enumName(spaceLevelNames, l) }

func (l SpaceLevel) MarshalText() ([]byte, error) { return []byte(l.String()), nil }

func (l *SpaceLevel) UnmarshalText(b []byte) error {
	return enumParse("space level", spaceLevelNames, l, b)
}

// Shares of a file system in percent, as df shows them.
const (
	tightPercent = 80
	fullPercent  = 90
	// calmPercent is how far usage has to fall below a limit before the level does:
	// a log that grows and is rotated must not warn every minute.
	calmPercent = 2
)

// FreeSpaceAdvice is the hint for a disk that is low on space.
const FreeSpaceAdvice = "see what uses the disk, and delete caches: paas nodes disk --free"

// Space is one file system of a node as it was last measured. It is memory of
// the leader, never part of a State.
type Space struct {
	// Path is a directory on it that matters: the data directory, the engine's root.
	Path string `json:"path"`
	// FreeBytes is what is left for everybody but root; TotalBytes is that and what is used.
	TotalBytes int64 `json:"total_bytes"`
	FreeBytes  int64 `json:"free_bytes"`
	// TotalFiles is 0 where files are not counted (btrfs).
	TotalFiles int64 `json:"total_files,omitempty"`
	FreeFiles  int64 `json:"free_files,omitempty"`
	// Level is the judgement of who has it: the host's agent, and the leader for everybody.
	Level SpaceLevel `json:"level"`
}

// Percent is the used share of bytes or of files, whichever is larger, rounded up.
func (s Space) Percent() int {
	return max(usedPercent(s.TotalBytes, s.FreeBytes), usedPercent(s.TotalFiles, s.FreeFiles))
}

// usedPercent is 0 for what is not counted. Rounded up, it never promises room that is
// not there. It is computed in integers: floating point makes 101 of some sizes.
func usedPercent(total, free int64) int {
	if total <= 0 {
		return 0
	}
	used := total - min(max(free, 0), total)
	hi, lo := bits.Mul64(uint64(used), 100)
	percent, rest := bits.Div64(hi, lo, uint64(total))
	if rest > 0 {
		percent++
	}
	return int(percent)
}

// Judge is the level of s, which had the level was before.
func (s Space) Judge(was SpaceLevel) SpaceLevel {
	used := s.Percent()
	switch {
	case used >= fullPercent, was == SpaceFull && used > fullPercent-calmPercent:
		return SpaceFull
	case used >= tightPercent, was != SpaceAmple && used > tightPercent-calmPercent:
		return SpaceTight
	}
	return SpaceAmple
}

// JudgeSpaces returns news of a host's file systems with their levels, and whether one
// is another than it was before; what was not there was ample.
func JudgeSpaces(before, news []Space) (judged []Space, changed bool) {
	judged = slices.Clone(news)
	for i, s := range judged {
		was := SpaceAmple
		if at := slices.IndexFunc(before, func(o Space) bool { return o.Path == s.Path }); at >= 0 {
			was = before[at].Level
		}
		judged[i].Level = s.Judge(was)
		changed = changed || judged[i].Level != was
	}
	return judged, changed
}

// String is for people: "91% full (1.8 of 20.0 GB free)", or in files.
func (s Space) String() string {
	if files := usedPercent(s.TotalFiles, s.FreeFiles); files > usedPercent(s.TotalBytes, s.FreeBytes) {
		return fmt.Sprintf("%d%% full (%d of %d files left)", files, s.FreeFiles, s.TotalFiles)
	}
	return fmt.Sprintf("%d%% full (%.1f of %.1f GB free)", s.Percent(), gigabytes(s.FreeBytes), gigabytes(s.TotalBytes))
}

func gigabytes(n int64) float64 { return float64(n) / (1 << 30) }

// LevelPackedMetrics is the feature level from which servers send each other metrics in the encoding of package pack.
const LevelPackedMetrics = 4
