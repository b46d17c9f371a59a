package archive

import (
	"context"
	"maps"
	"slices"
	"time"
)

// Remove deletes pieces from all places. The packs of a full backup stay until Sweep.
func (s *Replicator) Remove(ctx context.Context, pieces Pieces) error {
	return s.everywhere(func(at place) error {
		for _, p := range pieces {
			if err := s.removeFrom(ctx, at, p); err != nil {
				return err
			}
		}
		return nil
	})
}

func (s *Replicator) removeFrom(ctx context.Context, at place, p Piece) error {
	_, there := s.has(at, p)
	if s.at(at, func() { there = there || at.damaged[p] }); there && at.role != roleFormer {
		ctx, cancel := withTransferTimeout(ctx, 0)
		defer cancel()
		if err := at.Remove(ctx, s.config.ID, p); err != nil {
			return err
		}
	}
	s.at(at, func() {
		s.indexOf(p).remove(at.bit, p)
		delete(at.damaged, p)
	})
	return nil
}

// RemoveAll deletes the whole archive, the packs last.
func (s *Replicator) RemoveAll(ctx context.Context) error {
	if err := s.Remove(ctx, s.Pieces()); err != nil {
		return err
	}
	return s.Remove(ctx, s.packsAndDamaged())
}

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
	for began := time.Now(); err == nil && len(due) > 0 && time.Since(began) < sweepTime; due = due[1:] {
		err = s.Remove(ctx, due[:1])
	}
	return err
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
		if s.unused[p] = since; listed.Sub(since) > delay {
			due = append(due, p)
		}
	}
	return due, nil
}
