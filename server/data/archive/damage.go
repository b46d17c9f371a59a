package archive

import (
	"context"
	"maps"
	"slices"
)

// intact reports whether one of places has a pack that is not known to be damaged. The caller holds mu.
func (s *Replicator) intact(pack Piece, places placeSet) bool {
	_, ok := s.packs.has(places, pack)
	return ok && !s.suspects[pack]
}

// complete reports whether places have all packs of a piece, as far as those are known. The caller holds mu.
func (s *Replicator) complete(p Piece, places placeSet) bool {
	return !p.Chunked || s.outlines[p] == nil ||
		!slices.ContainsFunc(s.outlines[p].packs, func(pack Piece) bool { return !s.intact(pack, places) })
}

// Damaged reports whether a full backup is known to need a pack that is damaged or missing in all places. It does no I/O.
func (s *Replicator) Damaged(p Piece) bool {
	s.mu.Lock()
	complete := s.complete(p, allPlaces)
	s.mu.Unlock()
	return !complete && !s.listedSince().IsZero()
}

// maxDamagedPacks limits DamagedPacks to the newest ones.
const maxDamagedPacks = 500

// mayBeDamaged reports whether Config.DamagedPacks may have omitted a pack.
func (s *Replicator) mayBeDamaged(pack Piece) bool {
	if len(s.config.DamagedPacks) < maxDamagedPacks {
		return false
	}
	oldest, _ := parsePackName(s.config.DamagedPacks[0])
	return pack.Until <= oldest.Until
}

// DamagedPacks returns the value of Config.DamagedPacks for the next leader, the newest last.
func (s *Replicator) DamagedPacks() (names []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	damaged := maps.Clone(s.suspects)
	for _, k := range s.states {
		maps.Copy(damaged, k.damaged)
	}
	for _, p := range slices.SortedFunc(maps.Keys(damaged), comparePieces) {
		if p.Kind == Pack && !s.intact(p, allPlaces) {
			names = append(names, p.Name())
		}
	}
	return names[max(0, len(names)-maxDamagedPacks):]
}

// reconsiderDamage turns the packs without an intact copy into suspects, because a user may have put them back.
func (s *Replicator) reconsiderDamage() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, k := range s.states {
		for p := range k.damaged {
			if p.Kind == Pack && !s.intact(p, allPlaces) {
				s.suspects[p], k.stale = true, true
				delete(k.damaged, p)
			}
		}
	}
}

// ReadSuspects learns which copies of Config.DamagedPacks are damaged. Their faults were reported before. A pack
// counts as damaged until all places have been read.
func (s *Replicator) ReadSuspects(ctx context.Context) {
	s.mu.Lock()
	suspects := slices.SortedFunc(maps.Keys(s.suspects), comparePieces)
	s.mu.Unlock()
	for _, p := range suspects {
		err := s.everywhere(func(at place) error {
			if err := s.list(ctx, at); err != nil && at.role != roleFormer {
				return err
			}
			if err := s.verifyAt(ctx, at, Pieces{p}); !isLost(err) {
				return err
			}
			return nil
		})
		if err != nil {
			return
		}
		s.mu.Lock()
		delete(s.suspects, p)
		s.mu.Unlock()
	}
}

// CheckPacks reads the manifest of a full backup, and fails with ErrNoIntactCopy if one of its packs is missing or truncated.
// It downloads no data.
func (s *Replicator) CheckPacks(ctx context.Context, full Piece) error {
	if !full.Chunked {
		return nil
	}
	m, err := s.readManifest(ctx, full)
	if err != nil {
		return err
	}
	for _, pack := range m.Packs {
		p, _ := parseName(pack.Name) // readPack refuses any other name
		s.mu.Lock()
		size, listed := s.packs.has(allPlaces, p)
		s.mu.Unlock()
		if listed && size == pack.Bytes {
			continue
		}
		// The listing may be older than the pack.
		if err := s.readPack(ctx, pack.Name, pack.Bytes-1, make([]byte, 1), func() error { return nil }); err != nil {
			return err
		}
	}
	return nil
}
