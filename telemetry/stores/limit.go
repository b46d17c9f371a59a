package stores

import (
	"strings"

	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/storage"

	"paas/cluster/metric"
	"paas/telemetry"
)

// priority ranks series for a store that is nearly full. The numerous ones are refused first, so that the series on
// which most alerts depend still find room.
type priority uint8

const (
	priorityDetail  priority = iota // of replicas, and histogram buckets
	priorityApp                     // other series of apps
	priorityCluster                 // of nodes, servers and certificates
	priorityAlways                  // the few that show whether metrics work
)

func priorityOf(l labels.Labels) priority {
	name := l.Get(model.MetricNameLabel)
	switch {
	case l.Has("instance") || l.Has(model.BucketLabel):
		return priorityDetail
	case l.Has("app"):
		return priorityApp
	case name == metric.Servers || strings.HasPrefix(name, metric.StoreSeries):
		return priorityAlways
	}
	return priorityCluster
}

// maxSeries returns the number of series that fit in memory.
func (c *Config) maxSeries() int64 {
	return max(c.MaxMemoryBytes, c.MemoryBytes) / telemetry.SeriesBytes
}

// leastPriority returns the priority that a new series needs now.
func (s *Stores) leastPriority() priority {
	switch percent := 100 * int64(s.metrics.Head().NumSeries()) / s.cfg.maxSeries(); {
	case percent < 80:
		return priorityDetail
	case percent < 95:
		return priorityApp
	case percent < 100:
		return priorityCluster
	}
	return priorityAlways
}

// admits reports whether a series has at least the given priority, or is in memory already.
func admits(app storage.Appender, l labels.Labels, least priority) bool {
	if least == priorityDetail || priorityOf(l) >= least {
		return true
	}
	known, ok := app.(storage.GetRef)
	if !ok {
		return false
	}
	ref, _ := known.GetRef(l, l.Hash())
	return ref != 0
}

// memoryLimit returns the soft memory limit for the present number of series.
func (s *Stores) memoryLimit() int64 {
	needed := s.cfg.MemoryBytes/2 + int64(s.metrics.Head().NumSeries())*telemetry.SeriesBytes
	return max(min(needed, s.cfg.MaxMemoryBytes), s.cfg.MemoryBytes)
}

// capacity returns how full the metrics store is.
func (s *Stores) capacity() telemetry.Capacity {
	s.sources.mu.Lock()
	defer s.sources.mu.Unlock()
	return telemetry.Capacity{
		Series: int64(s.metrics.Head().NumSeries()), Limit: s.cfg.maxSeries(), Dropped: int64(s.sources.dropped),
	}
}
