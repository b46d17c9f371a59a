package logdrain

import (
	"strings"
	"time"

	"paas/cluster"
	"paas/cluster/logline"
	"paas/cluster/metric"
)

const (
	// staleNaN is the value that ends a series in Prometheus. staleText stands for it in a Line, because no number
	// in text form has these bits.
	staleNaN  uint64 = 0x7ff0000000000002
	staleText        = "stale"
	// staleAfter is the time without a sample after which a series has ended, as in the servers' own store.
	staleAfter = 3 * metric.SampleInterval
)

// Staleness finds the series that have ended. Remote write requires a marker for each, without which a receiver counts
// a stopped replica for 5 more minutes. The zero value is ready; it is not safe for concurrent use.
type Staleness struct {
	sources       map[string]*sourceSeries // by labels
	newest, swept time.Time
}

type sourceSeries struct {
	labels []string
	last   map[string]time.Time // by series name
}

// Observe notes the series of r, which was sampled at the given time.
func (s *Staleness) Observe(r *metric.SampleSet, at time.Time) {
	// After a pause, another leader may have continued the series, or their next samples are about to arrive.
	if s.sources == nil || at.Sub(s.newest) >= staleAfter {
		s.sources = map[string]*sourceSeries{}
	}
	s.newest = cluster.Later(s.newest, at)
	key := strings.Join(r.Labels, "\x00")
	source := s.sources[key]
	if source == nil {
		source = &sourceSeries{labels: r.Labels, last: map[string]time.Time{}}
		s.sources[key] = source
	}
	for _, name := range r.Names {
		source.last[name] = at
	}
}

// Markers returns the stale markers for the series that have ended since the last call.
func (s *Staleness) Markers() (lines []Line) {
	if s.newest.Sub(s.swept) < metric.SampleInterval/2 {
		return nil
	}
	s.swept = s.newest
	for key, source := range s.sources { // map order does not matter
		line := Line{Labels: source.labels, Entry: logline.Entry{At: s.newest.UnixNano()}}
		for name, last := range source.last {
			if s.newest.Sub(last) >= staleAfter {
				line.Fields = append(line.Fields, name, staleText)
				delete(source.last, name)
			}
		}
		if len(line.Fields) > 0 {
			lines = append(lines, line)
		}
		if len(source.last) == 0 {
			delete(s.sources, key)
		}
	}
	return lines
}
