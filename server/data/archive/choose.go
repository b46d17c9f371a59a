package archive

import (
	"cmp"
	"slices"
	"time"

	"paas/cluster"
)

// Pieces lists an archive's pieces, ordered by Until. Its methods are pure.
type Pieces []Piece

// Span is a period in which any moment can be restored. A full backup without a log is a single moment.
type Span struct{ From, To time.Time }

// Newest returns the newest piece of a kind; the zero Piece if there is none.
func (all Pieces) Newest(kind Kind) Piece {
	for _, p := range slices.Backward(all) {
		if p.Kind == kind {
			return p
		}
	}
	return Piece{}
}

// from returns the position of the first piece whose Until is at least until.
func (all Pieces) from(until int64) int {
	i, _ := slices.BinarySearchFunc(all, until, func(p Piece, t int64) int { return cmp.Compare(p.Until, t) })
	return i
}

// logAt returns the position of the log piece that ends at until, among the first n pieces; -1 if there is none. A merged piece
// ends where its last part does. Of those, it returns the one with the oldest origin, or else the longest. origins may be nil.
func (all Pieces) logAt(until int64, n int, origins []int64) int {
	if n > 1 && all[n-1].Kind == Log && all[n-1].Until == until && all[n-2].Until != until { // nearly always
		return n - 1
	}
	best := -1
	for i := all[:n].from(until); i < n && all[i].Until == until; i++ {
		older := best >= 0 && origins != nil && origins[i] != 0 && (origins[best] == 0 || origins[i] < origins[best])
		if all[i].Kind == Log && (best < 0 || older) {
			best = i
		}
	}
	return best
}

// origins returns, for each log piece by position, the Until of the oldest full backup from which the log reaches it
// without a gap; 0 if there is none.
func (all Pieces) origins() []int64 {
	begun := map[int64]int64{}
	for _, p := range slices.Backward(all) {
		if p.Kind == Full && p.After != 0 {
			begun[p.After] = p.Until
		}
	}
	origins := make([]int64, len(all))
	for i, p := range all {
		if p.Kind != Log {
			continue
		}
		if before := all.logAt(p.After, i, origins); before >= 0 {
			origins[i] = origins[before]
		}
		if origins[i] == 0 {
			origins[i] = begun[p.After]
		}
	}
	return origins
}

// Summary holds the facts about an archive's pieces that scheduled work needs.
type Summary struct {
	// Full and Log are the newest pieces; zero if there is none.
	Full, Log Piece
	// Fulls lists all full backups.
	Fulls Pieces
	// Spans lists the times that can be restored, the oldest first.
	Spans []Span
	// Broken is true if the newest log piece continues no full backup, so that a new one is needed.
	Broken bool
	// GapEnd is the last time at which the log began again after a gap; zero if it never did.
	GapEnd time.Time
}

// Summary computes the Summary.
func (all Pieces) Summary() Summary {
	origins, logs := all.origins(), 0
	s := Summary{Full: all.Newest(Full), Spans: all.spans(origins)}
	for i, p := range all {
		if p.Kind != Log {
			s.Fulls = append(s.Fulls, p)
			continue
		}
		logs++
		if logs > 1 && p.After == 0 {
			s.GapEnd = p.Time()
		}
		s.Log, s.Broken = p, origins[i] == 0 && s.Full.After != p.Until
	}
	return s
}

// Before returns the log piece at which to branch off if a database does not continue p, because it took over without
// having received all of p. That is the piece before p, or an earlier one if a full backup may need p. It returns the
// zero Piece if there is none.
func (all Pieces) Before(p Piece) Piece {
	for {
		i := all.logAt(p.After, len(all), nil)
		if i < 0 {
			return Piece{}
		}
		p = all[i]
		during := func(f Piece) bool { return f.Kind == Full && f.After <= p.Until && p.Until < f.Until }
		if !slices.ContainsFunc(all[i:], during) {
			return p
		}
	}
}

func (all Pieces) spans(origins []int64) []Span {
	var spans []Span
	for i, p := range all {
		from := origins[i]
		if p.Kind == Full && p.After == 0 {
			from = p.Until
		}
		if from == 0 || from > p.Until {
			continue
		}
		s := Span{time.UnixMilli(from).UTC(), p.Time()}
		for len(spans) > 0 && !spans[len(spans)-1].To.Before(s.From) {
			if before := spans[len(spans)-1].From; before.Before(s.From) {
				s.From = before
			}
			spans = spans[:len(spans)-1]
		}
		spans = append(spans, s)
	}
	return spans
}

// For returns a full backup and the log pieces that lead from it to a moment; nil if there are none. Of backups
// without a log it returns the newest one that is not newer than the moment. The last piece may be a merged one that
// reaches further than needed; see Replicator.Trim.
func (all Pieces) For(moment time.Time) Pieces {
	at, origins := moment.UnixMilli(), all.origins()
	fulls := map[int64]Piece{}
	for _, p := range all {
		if p.Kind == Full && p.Until <= at {
			fulls[p.After] = p
		}
	}
	for i, p := range all {
		if from := origins[i]; p.Kind != Log || p.Until < at || from == 0 || from > at {
			continue
		}
		chain := Pieces{p}
		for fulls[p.After].Until == 0 {
			i = all.logAt(p.After, i, origins)
			p = all[i]
			chain = append(chain, p)
		}
		chain = append(chain, fulls[p.After])
		slices.Reverse(chain)
		return chain
	}
	if alone, ok := fulls[0]; ok {
		return Pieces{alone}
	}
	return nil
}

// bypass reports whether the log branched off before a full backup. That branch needs an earlier one.
func (all Pieces) bypass(full Piece) bool {
	return slices.ContainsFunc(all, func(p Piece) bool {
		return p.Kind == Log && p.After != 0 && p.After < full.After && p.Until > full.After
	})
}

const day = 24 * time.Hour

// Expired returns the pieces that no restore to a moment since horizon needs. Backups without a log that are more than
// a day older than the newest one are thinned to the first of each day, except for those that are marked as a
// RestorePoint or dated at one of points. The backup at the moment proven is kept.
func (all Pieces) Expired(horizon, proven time.Time, points ...time.Time) Pieces {
	horizon = cluster.Earlier(horizon, proven)
	var oldest, previous Piece
	for _, p := range all {
		if p.Kind == Full && !p.Time().After(horizon) && !all.bypass(p) {
			oldest = p
		}
	}
	var expired Pieces
	thinBefore := all.Newest(Full).Time().Add(-day)
	for _, p := range all {
		sameDay := previous.Until != 0 && p.Time().Truncate(day).Equal(previous.Time().Truncate(day))
		kept := p.Cursor == RestorePoint || p.Time().Equal(proven) || slices.ContainsFunc(points, p.Time().Equal)
		switch {
		case p.Kind == Log && p.Until < oldest.After, p.Kind == Full && p.Until < oldest.Until,
			p.Kind == Full && p.After == 0 && sameDay && p.Time().Before(thinBefore) && !kept:
			expired = append(expired, p)
		case p.Kind == Full:
			previous = p
		}
	}
	return expired
}

// Horizon returns the beginning of the retention period of a scheduled archive. Only days with a full backup count, so
// that a clock that jumps ahead does not expire all backups.
func (all Pieces) Horizon(now time.Time, kept time.Duration) time.Time {
	days := map[time.Time]bool{}
	for _, p := range slices.Backward(all) {
		if p.Kind != Full {
			continue
		}
		days[p.Time().Truncate(day)] = true
		if len(days) > int(kept/day) && now.Sub(p.Time()) >= kept {
			return p.Time()
		}
	}
	return time.Time{}
}

// LastUntil returns the time of the last piece that is not after moment; zero if there is none. Within a merged piece,
// it returns the moment itself.
func (all Pieces) LastUntil(moment time.Time) time.Time {
	for _, p := range slices.Backward(all) {
		if p.Merged && p.After < moment.UnixMilli() && p.Time().After(moment) {
			return moment
		}
		if !p.Time().After(moment) {
			return p.Time()
		}
	}
	return time.Time{}
}
