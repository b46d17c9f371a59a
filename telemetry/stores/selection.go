package stores

import (
	"cmp"
	"container/heap"
	"slices"

	"github.com/VictoriaMetrics/VictoriaLogs/lib/logstorage"
)

// selection keeps the newest or the oldest lines of a result. The database's own sorting would need memory for all
// lines.
type selection struct {
	newest bool
	limit  int
	rows   rows // a heap with the next line to evict on top
}

// row is a line with its time in ns.
type row struct {
	at int64
	logRow
}

// take adds the lines of a block.
func (s *selection) take(b *logstorage.DataBlock) {
	times, ok := b.GetTimestamps(nil)
	if !ok {
		return
	}
	s.rows.newest = s.newest
	columns := b.GetColumns(false)
	for i, at := range times {
		full := len(s.rows.all) == s.limit
		if full && (s.newest && at < s.rows.all[0].at || !s.newest && at > s.rows.all[0].at) {
			continue
		}
		r := row{at, rowOf(columns, i)}
		if !full {
			heap.Push(&s.rows, r)
		} else if s.rows.evictsBefore(s.rows.all[0], r) {
			s.rows.all[0] = r
			heap.Fix(&s.rows, 0)
		}
	}
}

// sorted returns the lines, the oldest first.
func (s *selection) sorted() []logRow {
	slices.SortFunc(s.rows.all, compare)
	out := make([]logRow, len(s.rows.all))
	for i, r := range s.rows.all {
		out[i] = r.logRow
	}
	return out
}

// compare orders lines by time, and breaks ties deterministically.
func compare(a, b row) int {
	return cmp.Or(cmp.Compare(a.at, b.at), cmp.Compare(a.logRow["app"], b.logRow["app"]),
		cmp.Compare(a.logRow["instance"], b.logRow["instance"]), cmp.Compare(a.logRow["_msg"], b.logRow["_msg"]))
}

// rows is a heap of log lines.
type rows struct {
	all    []row
	newest bool
}

// evictsBefore reports whether a is evicted before b.
func (r *rows) evictsBefore(a, b row) bool {
	if r.newest {
		return compare(a, b) < 0
	}
	return compare(a, b) > 0
}

func (r *rows) Len() int { return len(r.all) }

func (r *rows) Less(i, j int) bool { return r.evictsBefore(r.all[i], r.all[j]) }

func (r *rows) Swap(i, j int) { r.all[i], r.all[j] = r.all[j], r.all[i] }

func (r *rows) Push(x any) { r.all = append(r.all, x.(row)) }

func (r *rows) Pop() any {
	last := r.all[len(r.all)-1]
	r.all = r.all[:len(r.all)-1]
	return last
}
