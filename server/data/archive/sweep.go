package archive

import (
	"context"
	"maps"
	"slices"
	"time"
)

// packsAndDamaged returns all files that Pieces omits.
func (s *Replicator) packsAndDamaged() Pieces {
	s.mu.Lock()
	defer s.mu.Unlock()
	all := s.packs.all()
	for _, k := range s.states {
		all = slices.AppendSeq(all, maps.Keys(k.damaged))
	}
	return all
}

// sweepTime is the time after which Sweep deletes no more, because a backup may be waiting for it.
const sweepTime = 10 * time.Second

// Sweep deletes the packs that no backup needs. It does nothing while a backup runs.
//
// A manifest may be unknown, because a former leader has just written it, or a bucket lists it late. So a pack is deleted only if
// it is still unused when every place has been listed again, at least listDelay later. The caller adds patience while a server
// that may have the only copy of a manifest is absent.
func (s *Replicator) Sweep(ctx context.Context, patience time.Duration) error {
	if err := s.Refresh(ctx); err != nil {
		return err
	}
	if _, err := s.usedPacks(ctx); err != nil { // it reads the manifests before a backup has to wait
		return err
	}
	if !s.packing.TryAcquire() {
		return nil
	}
	defer s.packing.Release()
	due, err := s.sweepable(ctx, listDelay+patience)
	if err != nil {
		return err
	}
	began := time.Now()
	return s.RemoveWhile(ctx, due, func() bool { return time.Since(began) < sweepTime })
}

// sweepable updates unused, and returns the packs that were unused for delay before the last listings. It adds the damaged
// pieces that are older than all others. The caller holds packing.
func (s *Replicator) sweepable(ctx context.Context, delay time.Duration) (due Pieces, err error) {
	listed, all := s.listedSince(), s.Pieces()
	s.mu.Lock()
	maps.DeleteFunc(s.outlines, func(p Piece, _ *outline) bool { return !slices.Contains(s.index.summarize().Fulls, p) })
	s.mu.Unlock()
	used, err := s.usedPacks(ctx)
	if err != nil {
		return nil, err
	}
	before := s.unused
	s.unused = map[Piece]time.Time{}
	for _, p := range s.packsAndDamaged() {
		if used[p] || p.Kind != Pack && (len(all) == 0 || p.Until >= all[0].Until) {
			continue
		}
		since, known := before[p]
		if !known {
			since = time.Now()
		}
		s.unused[p] = since
		if listed.Sub(since) > delay {
			due = append(due, p)
		}
	}
	return due, nil
}
