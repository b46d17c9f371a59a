package stores

import (
	"context"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/storage"
	"github.com/prometheus/prometheus/tsdb/chunkenc"
	"github.com/prometheus/prometheus/util/annotations"

	"paas/telemetry"
)

// scope restricts the series and the time range that a request can read.
type scope struct {
	apps  *labels.Matcher  // nil: all series
	since map[string]int64 // by app: the time of its first visible sample, in Unix ms
}

// scopeOf reads the scope of a request whose form is parsed.
func scopeOf(r *http.Request) (scope, error) {
	sc := scope{since: map[string]int64{}}
	for _, value := range r.Form[telemetry.AppsSince] {
		app, text, _ := strings.Cut(value, ".")
		at, err := strconv.ParseInt(text, 10, 64)
		if err != nil {
			return sc, bad("%s %q is not an app and a time", telemetry.AppsSince, value)
		}
		sc.since[app] = at
	}
	var quoted []string
	for _, name := range r.Header.Values(telemetry.OnlyApps) {
		quoted = append(quoted, regexp.QuoteMeta(name))
	}
	if len(quoted) > 0 {
		sc.apps = labels.MustNewMatcher(labels.MatchRegexp, "app", strings.Join(quoted, "|"))
	}
	return sc, nil
}

// clip hides the samples of each app from before its time. Filtering the storage, and not the result, also covers
// range selectors, offsets and the @ modifier.
func (sc scope) clip(db storage.Queryable) storage.Queryable {
	if len(sc.since) == 0 {
		return db
	}
	return storage.QueryableFunc(func(from, to int64) (storage.Querier, error) {
		q, err := db.Querier(from, to)
		if err != nil {
			return nil, err
		}
		return &clippedQuerier{Querier: q, since: sc.since, from: from}, nil
	})
}

type clippedQuerier struct {
	storage.Querier
	since map[string]int64
	from  int64
}

// Select leaves out series that have only hidden samples.
func (q *clippedQuerier) Select(ctx context.Context, sorted bool, hints *storage.SelectHints, m ...*labels.Matcher) storage.SeriesSet {
	return &clippedSet{SeriesSet: q.Querier.Select(ctx, sorted, hints, m...), querier: q}
}

// LabelNames reads the series, because the index does not know which of them are hidden.
func (q *clippedQuerier) LabelNames(
	ctx context.Context, _ *storage.LabelHints, m ...*labels.Matcher,
) ([]string, annotations.Annotations, error) {
	return q.collect(ctx, m, func(l labels.Label) string { return l.Name })
}

// LabelValues is like LabelNames.
func (q *clippedQuerier) LabelValues(
	ctx context.Context, name string, _ *storage.LabelHints, m ...*labels.Matcher,
) ([]string, annotations.Annotations, error) {
	return q.collect(ctx, m, func(l labels.Label) string {
		if l.Name != name {
			return ""
		}
		return l.Value
	})
}

// collect returns the words other than "" that pick finds in the labels of visible series.
func (q *clippedQuerier) collect(
	ctx context.Context, m []*labels.Matcher, pick func(labels.Label) string,
) ([]string, annotations.Annotations, error) {
	if len(m) == 0 {
		m = []*labels.Matcher{labels.MustNewMatcher(labels.MatchNotEqual, "__name__", "")}
	}
	words, set := map[string]bool{}, q.Select(ctx, false, nil, m...)
	for set.Next() {
		set.At().Labels().Range(func(l labels.Label) { words[pick(l)] = true })
	}
	delete(words, "")
	return slices.Sorted(maps.Keys(words)), set.Warnings(), set.Err()
}

type clippedSet struct {
	storage.SeriesSet
	querier *clippedQuerier
	current storage.Series
}

// Next moves to the next series with a visible sample.
func (s *clippedSet) Next() bool {
	for s.SeriesSet.Next() {
		s.current = s.SeriesSet.At()
		since, limited := s.querier.since[s.current.Labels().Get("app")]
		if !limited || since <= s.querier.from {
			return true
		}
		s.current = clippedSeries{s.current, since}
		if it := s.current.Iterator(nil); it.Next() != chunkenc.ValNone || it.Err() != nil {
			return true
		}
	}
	return false
}

func (s *clippedSet) At() storage.Series { return s.current }

type clippedSeries struct {
	storage.Series
	since int64
}

// Iterator starts at the first visible sample.
func (s clippedSeries) Iterator(chunkenc.Iterator) chunkenc.Iterator {
	return &clippedIterator{Iterator: s.Series.Iterator(nil), since: s.since}
}

type clippedIterator struct {
	chunkenc.Iterator
	since   int64
	started bool
}

// Next skips hidden samples.
func (it *clippedIterator) Next() chunkenc.ValueType {
	if !it.started {
		return it.Seek(it.since)
	}
	return it.Iterator.Next()
}

// unixMillis keeps go vet from taking Seek, which Prometheus defines, for a wrong io.Seeker.
type unixMillis = int64

// Seek never stops at a hidden sample.
func (it *clippedIterator) Seek(t unixMillis) chunkenc.ValueType {
	it.started = true
	return it.Iterator.Seek(max(t, it.since))
}
