package stores

import (
	"context"
	"fmt"
	"hash/maphash"
	"io"
	"math"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/model/value"
	"github.com/prometheus/prometheus/storage"

	"paas/cluster/metric"
	"paas/telemetry"
)

// staleAfter is the time after its last reading at which a source counts as gone. Its series are then marked stale, so
// that sums drop a stopped replica.
const staleAfter = 3 * metric.SampleInterval

// maxClockSkew is the largest tolerated clock skew. Batches from further in the future are dropped.
const maxClockSkew = 10 * time.Minute

// sources caches the series of every recently active source, because a sample of a known series needs no labels.
type sources struct {
	mu    sync.Mutex
	seed  maphash.Seed
	known map[uint64]*source // by the hash of labels and names, which are long and numerous
	last  int64              // time of the newest batch in ms; 0 if none since the start
	// dropped is the sum over known.
	dropped int
}

// source holds the series of one sample set, in the order of its names.
type source struct {
	series []storage.SeriesRef
	last   int64 // time of the newest sample, ms
	// dropped counts the series that are noRoom. They are tried again when a lower priority than least suffices.
	dropped int
	least   priority
}

// noRoom stands for a series that was refused because the store is full.
const noRoom = storage.SeriesRef(math.MaxUint64)

// Write adds an encoded telemetry.Batch. Duplicate samples are ignored, so a batch may be sent twice.
func (s *Stores) Write(ctx context.Context, from io.Reader) error {
	s.input.mu.Lock()
	defer s.input.mu.Unlock()
	s.input.data.Reset()
	if _, err := s.input.data.ReadFrom(from); err != nil {
		return fmt.Errorf("read metrics: %w", err)
	}
	b, err := telemetry.ParseBatch(s.input.data.Bytes())
	if err != nil {
		return err
	}
	if !s.hasRoom() {
		return telemetry.ErrFull
	}
	if ahead := time.Until(time.UnixMilli(b.At)); ahead > maxClockSkew {
		s.log.Warn("dropped metrics with timestamps in the future", "ahead", ahead)
		return nil // storing it would make later batches count as too old
	}
	s.sources.mu.Lock()
	defer s.sources.mu.Unlock()
	if err := s.append(ctx, b); err != nil {
		return fmt.Errorf("write metrics: %w", err)
	}
	s.sources.last = max(s.sources.last, b.At)
	return nil
}

// append writes a batch in several commits, because the database retains the memory of its largest commit.
func (s *Stores) append(ctx context.Context, b *telemetry.PackedBatch) error {
	app, open := s.metrics.Appender(ctx), 0
	err := b.Each(func(set *telemetry.PackedSet) error {
		if open += len(set.Values); open > commitEvery {
			err := s.commit(app)
			app, open = s.metrics.Appender(ctx), len(set.Values)
			if err != nil {
				return err
			}
		}
		return s.sources.append(app, set, s.leastPriority())
	})
	if err != nil {
		return withCleanupError(err, app.Rollback())
	}
	return s.commit(app)
}

// commit commits app, and adjusts the memory limit to the number of series.
func (s *Stores) commit(app storage.Appender) error {
	if s.setMemoryLimit != nil {
		s.setMemoryLimit(s.memoryLimit())
	}
	return app.Commit()
}

// withCleanupError returns err together with also, an error from handling it, if that is not nil.
func withCleanupError(err, also error) error {
	if also != nil {
		return fmt.Errorf("%w (and then: %v)", err, also)
	}
	return err
}

func newSources() *sources { return &sources{seed: maphash.MakeSeed(), known: map[uint64]*source{}} }

// keyOf hashes a set's labels and names.
func (s *sources) keyOf(set *telemetry.PackedSet) uint64 {
	var h maphash.Hash
	h.SetSeed(s.seed)
	_, _ = h.Write(set.Labels) // never fails; the encoding delimits the labels
	_, _ = h.Write(set.Names)
	return h.Sum64()
}

// append adds the values of a set. Its new series need the priority least, which is the same for all of them, so that a
// histogram is stored whole or not at all.
func (s *sources) append(app storage.Appender, set *telemetry.PackedSet, least priority) error {
	key := s.keyOf(set)
	src := s.known[key]
	if src == nil {
		src = &source{series: make([]storage.SeriesRef, len(set.Values))}
		s.known[key] = src
	}
	if len(src.series) != len(set.Values) {
		return fmt.Errorf("a set has %d values, and had %d", len(set.Values), len(src.series))
	}
	var from metric.SampleSet // decoded only if a series is new
	dropped := 0
	for i, v := range set.Values {
		done, err := src.append(app, set.At, i, v)
		if err != nil {
			return err
		}
		if !done && (src.series[i] != noRoom || least < src.least) {
			if from.Names == nil {
				from = set.Unpack()
			}
			if src.series[i], err = appendNewSeries(app, set.At, &from, i, least); err != nil {
				return err
			}
		}
		if src.series[i] == noRoom {
			dropped++
		}
	}
	s.dropped += dropped - src.dropped
	src.dropped, src.least, src.last = dropped, least, max(src.last, set.At)
	return nil
}

// append adds a value to series i, and reports whether the database still has that series.
func (src *source) append(app storage.Appender, at int64, i int, v float64) (there bool, err error) {
	if src.series[i] == 0 || src.series[i] == noRoom {
		return false, nil
	}
	ref, err := app.Append(src.series[i], labels.EmptyLabels(), at, v)
	if err == nil || isLate(err) {
		return true, nil
	}
	if ref != 0 {
		return false, err
	}
	return false, nil // it was evicted from memory
}

// appendNewSeries adds value i of r to a series that is new or not in memory. It returns 0 if the labels are invalid,
// and noRoom if the series lacks the priority least.
func appendNewSeries(app storage.Appender, at int64, r *metric.SampleSet, i int, least priority) (storage.SeriesRef, error) {
	l, err := labelsOf(r.Names[i], r.Labels)
	if err != nil || l.IsEmpty() {
		return 0, err
	}
	if _, twice := l.HasDuplicateLabelNames(); twice {
		return 0, nil // it must not keep the others from being written
	}
	if !admits(app, l, least) {
		return noRoom, nil
	}
	ref, err := app.Append(0, l, at, r.Values[i])
	if err != nil && !isLate(err) {
		return 0, err
	}
	return ref, nil
}

// labelsOf combines the common labels with the labels in a metric's name, as in `name{le="0.1"}`.
func labelsOf(name string, common []string) (labels.Labels, error) {
	metric, own, ok := metric.SplitSeries(name)
	if !ok {
		return labels.EmptyLabels(), fmt.Errorf("metric %q has invalid labels", name)
	}
	return labels.FromStrings(slices.Concat([]string{model.MetricNameLabel, metric}, common, own)...), nil
}

// sweep marks the series of silent sources as stale. Silence is relative to the newest batch: if no source reports, the
// leader is missing, not the sources.
func (s *Stores) sweep(ctx context.Context) error {
	s.sources.mu.Lock()
	defer s.sources.mu.Unlock()
	app := s.metrics.Appender(ctx)
	for _, src := range s.sources.forgetSilent() {
		for _, ref := range src.series {
			// The marker comes after the last sample, regardless of clocks.
			if _, err := app.Append(ref, labels.EmptyLabels(), src.last+staleAfter.Milliseconds(),
				math.Float64frombits(value.StaleNaN)); err != nil {
				continue // the series still ends after lookback
			}
		}
	}
	return app.Commit()
}

// forgetSilent removes the silent sources, and returns them without the series that active sources share. A source that
// adds a metric counts as a new source.
func (s *sources) forgetSilent() (silent []*source) {
	for key, src := range s.known {
		if s.last-src.last >= staleAfter.Milliseconds() {
			silent = append(silent, src)
			delete(s.known, key)
			s.dropped -= src.dropped
		}
	}
	if silent == nil {
		return nil
	}
	ended := map[storage.SeriesRef]bool{}
	for _, src := range silent {
		for _, ref := range src.series {
			ended[ref] = ref != noRoom
		}
	}
	for _, src := range s.known {
		for _, ref := range src.series {
			delete(ended, ref)
		}
	}
	for _, src := range silent {
		src.series = slices.DeleteFunc(src.series, func(ref storage.SeriesRef) bool { return !ended[ref] })
	}
	return silent
}

// hasRoom reports whether the disk has more free space than the reserve.
func (s *Stores) hasRoom() bool {
	var fs syscall.Statfs_t
	return syscall.Statfs(s.cfg.Dir, &fs) != nil || int64(fs.Bavail)*fs.Bsize >= s.cfg.ReserveBytes
}

// newest returns the time of the newest batch, including batches written before the last start.
func (s *Stores) newest() int64 {
	s.sources.mu.Lock()
	defer s.sources.mu.Unlock()
	if s.sources.last > 0 {
		return s.sources.last
	}
	if last := s.metrics.Head().MaxTime(); last != math.MinInt64 {
		return last
	}
	return 0
}
