package archive

import (
	"slices"
	"time"
)

// Remainder describes the part of an archive that some places have together.
type Remainder struct {
	// Until is the last moment that can be restored; zero if there is none.
	Until time.Time
	Bytes int64
	// Unknown is set if no backup is known, but one of the places has not been listed.
	Unknown bool
}

// Without describes the archive after the loss of places. It does no I/O.
func (s *Replicator) Without(lost func(place string) bool) Remainder {
	var kept placeSet
	unlisted := false
	for _, at := range s.places() {
		if !lost(at.name) {
			s.at(at, func() { kept, unlisted = kept|at.bit, unlisted || at.listedAt.IsZero() })
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	until := s.restorableUntil(kept)
	return Remainder{Until: until, Bytes: s.bytesAt(kept), Unknown: unlisted && until.IsZero()}
}

// restorableUntil returns the end of the last span of the pieces in places. A log piece after a missing one is useless.
// The caller holds mu.
func (s *Replicator) restorableUntil(places placeSet) time.Time {
	x, first := &s.index, 0
	spans := x.summarize().Spans
	usable := func(i int) bool { return x.holdings[i].places&places != 0 && s.complete(x.pieces[i], places) }
	for first < len(x.pieces) && usable(first) {
		first++
	}
	if first < len(x.pieces) {
		held := slices.Clip(x.pieces[:first]) // usually only the newest pieces are missing, and nothing is copied
		for i := first; i < len(x.pieces); i++ {
			if usable(i) {
				held = append(held, x.pieces[i])
			}
		}
		spans = held.spans(held.origins())
	}
	if len(spans) == 0 {
		return time.Time{}
	}
	return spans[len(spans)-1].To
}
