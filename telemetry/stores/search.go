package stores

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/VictoriaMetrics/VictoriaLogs/lib/logstorage"

	"paas/cluster"
)

const (
	// maxLast limits the lines that one search sorts.
	maxLast = 10_000
	// A search looks at firstSpan first. Where it has too few lines, the next
	// one is spanGrowth times as long.
	firstSpan  = time.Minute
	spanGrowth = 4
)

// search writes the lines that q chooses, the oldest first, one JSON object per row.
func (s *Stores) search(ctx context.Context, q cluster.OutputSearch, w io.Writer) error {
	from, kept := s.output, s.cfg.Keep
	if slices.Equal(q.Sources, []cluster.OutputSource{cluster.OutputAudit}) {
		from, kept = s.audit, s.cfg.KeepAudit
	}
	if oldest := time.Now().Add(-kept - 24*time.Hour); q.Since.Before(oldest) { // whole days go
		q.Since = oldest
	}
	if latest := time.Now().Add(futureTime); q.Until.IsZero() || q.Until.After(latest) {
		q.Until = latest
	}
	emit := emitter(w)
	switch {
	case computes(q.Query):
		return from.table(ctx, q, emit)
	case q.Last > 0:
		return from.newest(ctx, q, emit)
	}
	return from.all(ctx, q, emit)
}

// computes reports whether a query does more than choose lines.
func computes(query string) bool {
	if !strings.Contains(query, "|") {
		return false
	}
	_, err := logstorage.ParseFilter(query)
	return err != nil // a filter has no pipes; what is no query at all is refused later
}

// newest finds the last lines by going back in time.
func (l *lines) newest(ctx context.Context, q cluster.OutputSearch, emit func(found) error) error {
	var all []found
	limit := min(q.Last, maxLast)
	until := q.Until
	if now := time.Now(); until.After(now) {
		until = now
		ahead := q // hosts whose clocks run ahead
		ahead.Since = now
		var err error
		if all, err = l.first(ctx, ahead, true, limit); err != nil {
			return err
		}
	}
	for span := firstSpan; len(all) < limit && until.After(q.Since); span *= spanGrowth {
		part := q
		part.Until, part.Since = until, until.Add(-span)
		if part.Since.Before(q.Since) {
			part.Since = q.Since
		}
		more, err := l.first(ctx, part, true, limit-len(all))
		if err != nil {
			return err
		}
		all, until = append(more, all...), part.Since
	}
	return sendAll(all, emit)
}

// all finds every line, span by span: a span with too many lines is cut where they end.
func (l *lines) all(ctx context.Context, q cluster.OutputSearch, emit func(found) error) error {
	for span, since := firstSpan, q.Since; since.Before(q.Until); {
		part := q
		part.Since, part.Until = since, since.Add(span)
		if part.Until.After(q.Until) {
			part.Until = q.Until
		}
		all, err := l.first(ctx, part, false, maxLast)
		if err != nil {
			return err
		}
		since, span = part.Until, span*spanGrowth
		if len(all) == maxLast {
			// The last moment may go on behind the cut.
			whole := slices.IndexFunc(all, func(f found) bool { return f["_time"] == all[len(all)-1]["_time"] })
			if whole > 0 {
				all, since = all[:whole], all[whole].at()
			} else {
				since = all[0].at().Add(1) // so many lines of one moment: the others are left out
			}
			span = max(since.Sub(part.Since), time.Millisecond)
		}
		if err := sendAll(all, emit); err != nil {
			return err
		}
	}
	return nil
}

// at is the line's time.
func (f found) at() time.Time {
	t, err := time.Parse(time.RFC3339Nano, f["_time"])
	if err != nil {
		return time.Time{} // the database writes it so
	}
	return t
}

// sendAll leaves out lines that were stored twice: a host that was not told whether they had
// arrived sends them again.
func sendAll(all []found, emit func(found) error) error {
	for i, f := range all {
		if i > 0 && maps.Equal(f, all[i-1]) {
			continue
		}
		if err := emit(f); err != nil {
			return err
		}
	}
	return nil
}

// first returns at most limit lines in the order of their time: the newest or the oldest.
func (l *lines) first(ctx context.Context, q cluster.OutputSearch, newest bool, limit int) ([]found, error) {
	query, err := parsed(q)
	if err != nil {
		return nil, err
	}
	best := &selection{newest: newest, limit: limit}
	err = l.blocks(ctx, query, func(b *logstorage.DataBlock) error {
		best.take(b)
		return nil
	})
	return best.sorted(), err
}

// table answers a query that computes something, such as a count.
func (l *lines) table(ctx context.Context, q cluster.OutputSearch, emit func(found) error) error {
	query, err := parsed(q)
	if err != nil {
		return err
	}
	return l.blocks(ctx, query, func(b *logstorage.DataBlock) error {
		columns := b.GetColumns(false)
		for i := range b.RowsCount() {
			if err := emit(rowOf(columns, i)); err != nil {
				return err
			}
		}
		return nil
	})
}

// blocks calls take for every part of the answer, one at a time.
func (l *lines) blocks(ctx context.Context, q *logstorage.Query, take func(*logstorage.DataBlock) error) error {
	ctx, cancel := context.WithTimeout(ctx, queryTime)
	defer cancel()
	var mu sync.Mutex
	var failed error
	qctx := logstorage.NewQueryContext(ctx, &logstorage.QueryStats{}, []logstorage.TenantID{{}}, q, false, nil)
	err := l.storage.RunQuery(qctx, func(_ uint, b *logstorage.DataBlock) { // by several goroutines
		mu.Lock()
		defer mu.Unlock()
		if failed == nil {
			failed = take(b)
		}
	})
	switch {
	case ctx.Err() != nil:
		return fmt.Errorf("the search took longer than %s: choose a shorter time, or fewer apps", queryTime)
	case err != nil:
		return err
	}
	return failed
}

// parsed is q in the database's language. What it chooses besides Query holds for all parts
// of Query, so that a search never finds lines of other apps.
func parsed(q cluster.OutputSearch) (*logstorage.Query, error) {
	text := strings.TrimSpace(q.Query)
	if text == "" {
		text = "*"
	}
	query, err := logstorage.ParseQuery(text)
	if err != nil {
		return nil, bad("the query cannot be read: %v", err)
	}
	conditions, err := conditionsOf(q)
	if err != nil {
		return nil, err
	}
	if len(conditions) > 0 {
		filter, err := logstorage.ParseFilter(strings.Join(conditions, " "))
		if err != nil {
			return nil, bad("the search cannot be read: %v", err)
		}
		query.AddExtraFilters(filter)
	}
	query.AddTimeFilter(q.Since.UnixNano(), q.Until.UnixNano()-1)
	return query, nil
}

// conditionsOf are the filters for everything but time and Query.
func conditionsOf(q cluster.OutputSearch) ([]string, error) {
	var labels, all []string
	one := func(name, value string) {
		if value != "" {
			labels = append(labels, name+"="+strconv.Quote(value))
		}
	}
	oneOf := func(name string, values []string) {
		if len(values) > 0 {
			for i := range values {
				values[i] = regexp.QuoteMeta(values[i])
			}
			labels = append(labels, name+"=~"+strconv.Quote(strings.Join(values, "|")))
		}
	}
	oneOf("app", words(q.Apps))
	oneOf("source", words(q.Sources))
	one("process", string(q.Process))
	one("instance", q.Instance)
	if len(labels) > 0 {
		all = append(all, "{"+strings.Join(labels, ",")+"}")
	}
	for app, since := range q.AppsSince { // all conditions hold: order does not matter
		if since.After(q.Since) {
			all = append(all, "!(app:="+strconv.Quote(string(app))+" _time:<"+since.UTC().Format("2006-01-02T15:04:05.000000000Z")+")")
		}
	}
	if q.Release > 0 {
		all = append(all, "release:="+strconv.Quote(q.Release.String()))
	}
	if q.Level != "" {
		levels := cluster.OutputLevels()
		i := slices.Index(levels, q.Level)
		if i < 0 {
			return nil, bad("level %q is not known: it is one of %s", q.Level, strings.Join(levels, ", "))
		}
		all = append(all, "level:in("+strings.Join(levels[i:], ",")+")")
	}
	if q.Grep != "" {
		if _, err := regexp.Compile(q.Grep); err != nil {
			return nil, badQuery{err}
		}
		all = append(all, "_msg:~"+strconv.Quote(q.Grep))
	}
	return all, nil
}

func words[T ~string](all []T) []string {
	out := make([]string, len(all))
	for i, w := range all {
		out[i] = string(w)
	}
	return out
}

// serveSearch answers with lines. An error after the first of them breaks the answer off.
func (s *Stores) serveSearch(w http.ResponseWriter, r *http.Request) {
	var q cluster.OutputSearch
	if err := json.NewDecoder(r.Body).Decode(&q); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	out := &started{Writer: w}
	err := s.search(r.Context(), q, out)
	switch {
	case err == nil:
	case out.any:
		s.log.Warn("a search broke off", "err", err)
		panic(http.ErrAbortHandler) // half an answer must not look whole
	default:
		body, status := encoded(nil, err)
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(status)
		_, _ = w.Write(body) // the one who asked may have left
	}
}

// started remembers whether an answer has begun.
type started struct {
	io.Writer
	any bool
}

// Write implements io.Writer.
func (s *started) Write(p []byte) (int, error) {
	s.any = true
	return s.Writer.Write(p)
}
