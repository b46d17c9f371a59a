package sizing

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/cluster/metric"
)

// A Suggestion is a size for the replicas of one process type.
type Suggestion struct {
	Type cluster.ProcessType `json:"type"`
	// Hours counts the hours of the last week with measurements. In 9 of 10, no replica used more than TypicalBytes.
	Hours        int   `json:"hours"`
	TypicalBytes int64 `json:"typical_bytes"`
	PeakBytes    int64 `json:"peak_bytes"`
	// Change is zero if the size fits.
	Change api.AdjustProcess `json:"change,omitzero"`
}

// Fits reports whether there is nothing to change.
func (s Suggestion) Fits() bool { return s.Change == api.AdjustProcess{} }

// String describes the change, as in "memory 384M, reservation 240M".
func (s Suggestion) String() string {
	return cmp.Or(strings.Join(s.Change.Settings().DescribeSizes(), ", "), "no change")
}

// Suggest returns a suggestion for each process type with measurements, by name.
func Suggest(ctx context.Context, metrics api.MetricsService, list *api.ProcessList) ([]Suggestion, error) {
	end := time.Now().Truncate(metric.SampleInterval)
	series, err := metrics.Metrics(ctx, api.MetricsQuery{App: list.App, Start: end.Add(-(7*24 - 1) * time.Hour), End: end, Step: time.Hour,
		Query: "max by (process) (max_over_time(" + metric.InstanceMemoryResident + "[1h]))"})
	all := []Suggestion{}
	for _, s := range series {
		t := cluster.ProcessType(s.Labels["process"])
		if p, exists := list.Processes[t]; exists && len(s.Points) > 0 {
			var peaks []int64
			for _, point := range s.Points {
				peaks = append(peaks, int64(point.Value))
			}
			all = append(all, suggest(t, p.Process, peaks))
		}
	}
	slices.SortFunc(all, func(a, b Suggestion) int { return cmp.Compare(a.Type, b.Type) })
	return all, err
}

// suggest takes the peak of each hour. It never lowers a limit: that frees no room, and runtimes size their heaps by it.
func suggest(t cluster.ProcessType, p cluster.Process, peaks []int64) Suggestion {
	slices.Sort(peaks)
	s := Suggestion{Type: t, Hours: len(peaks), TypicalBytes: peaks[len(peaks)*9/10], PeakBytes: peaks[len(peaks)-1]}
	reserved, wanted := cmp.Or(p.ReservedBytes, p.MemoryBytes), roundUp(s.TypicalBytes*6/5, 16<<20)
	if s.PeakBytes > p.MemoryBytes*4/5 {
		s.Change.MemoryBytes = roundUp(s.PeakBytes*3/2, 64<<20)
	}
	if s.Change.MemoryBytes != 0 || reserved < s.TypicalBytes || reserved > max(wanted*3/2, cluster.ElasticReservedBytes) {
		s.Change.ReservedBytes = min(wanted, cmp.Or(s.Change.MemoryBytes, p.MemoryBytes))
	}
	return s
}

func roundUp(n, step int64) int64 { return max(1, (n+step-1)/step) * step }
