package archive

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"paas/server/data/archive/chunk"
)

// replicateTime is the time after which Replicate starts no more copies, so that a lagging place does not delay the
// others.
const replicateTime = 10 * time.Second

// replicatePieces is the most log pieces that one Replicate copies to a place.
const replicatePieces = 5000

// Replicate copies full backups or log pieces to the places that lack them, the newest first. more is true if it ran out of time.
func (s *Replicator) Replicate(ctx context.Context, kind Kind) (more bool, err error) {
	err = s.everywhere(func(at place) error {
		err := s.list(ctx, at)
		if at.role == roleFormer {
			return nil // Copies reports a failed listing
		}
		var missing []file
		var unread error
		if err == nil && kind == Full {
			missing, unread = s.missingOf(ctx, at, s.Summary().Fulls)
		} else if err == nil {
			missing = s.missingLogs(at)
		}
		for began := time.Now(); err == nil && len(missing) > 0 && time.Since(began) <= replicateTime; missing = missing[1:] {
			err = s.copyTo(ctx, at, missing[0].Piece)
		}
		s.at(at, func() { at.failures[kind], more = cmp.Or(err, unread), more || err == nil && len(missing) > 0 })
		return cmp.Or(err, unread)
	})
	return more, err
}

// Distribute copies one full backup to all places, however long that takes. It succeeds only if the backup is complete.
func (s *Replicator) Distribute(ctx context.Context, p Piece, meter chunk.Meter) error {
	var total int64
	for _, at := range s.places() {
		missing, _ := s.missingOf(ctx, at, Pieces{p}) // the copy below reports it
		for _, f := range missing {
			total += f.size
		}
	}
	meter.Expect(total)
	err := s.everywhere(func(at place) (err error) {
		if at.role == roleFormer {
			return nil
		}
		var missing []file
		if err = s.list(ctx, at); err == nil {
			missing, err = s.missingOf(ctx, at, Pieces{p})
		}
		for ; err == nil && len(missing) > 0; missing = missing[1:] {
			err = s.copyTo(ctx, at, missing[0].Piece)
			meter.Add(missing[0].size)
		}
		s.at(at, func() { at.failures[Full] = err })
		return err
	})
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, ok := s.index.has(allPlaces, p); err == nil && (!ok || !s.complete(p, allPlaces)) {
		return errors.New("a part of it was damaged or lost; the next backup stores that again")
	}
	return err
}

func (s *Replicator) missingLogs(at place) (missing []file) {
	policy := s.policyFor(at)
	s.at(at, func() {
		for _, p := range s.index.missing(at.bit, Log, replicatePieces, policy) {
			missing = append(missing, file{Piece: p})
		}
	})
	return missing
}

// missingOf returns the files of full backups that a place should get, those of the newest first. A manifest follows its packs,
// and stays behind if one of them is lost, so a bucket never offers an incomplete backup. An error concerns only one backup.
func (s *Replicator) missingOf(ctx context.Context, at place, fulls Pieces) (missing []file, failure error) {
	if at.role == roleFormer {
		return nil, nil
	}
	policy, added := s.policyFor(at), map[Piece]bool{}
	add := func(p Piece) {
		if h := s.indexOf(p).find(p); h.places != 0 && h.places&at.bit == 0 && !policy.optional(p, h.places) && !added[p] {
			missing, added[p] = append(missing, file{p, h.size}), true
		}
	}
	for _, p := range slices.Backward(fulls) {
		o, err := s.outlineOf(ctx, p)
		if err != nil {
			failure = err
			continue
		}
		s.at(at, func() {
			for _, pack := range o.packs {
				add(pack)
			}
			if _, there := s.index.has(at.bit, p); !there && s.complete(p, allPlaces) {
				add(p)
			}
		})
	}
	return missing, failure
}

// copyTo copies a piece, unless the place has got it meanwhile.
func (s *Replicator) copyTo(ctx context.Context, at place, p Piece) error {
	if p.Kind != Log {
		if err := at.copying.Acquire(ctx); err != nil {
			return err
		}
		defer at.copying.Release()
	}
	if _, ok := s.has(at, p); ok {
		return nil
	}
	if at.role < roleOffsite && s.isAt(p, roleFormer) && !s.isAt(p, roleOwn, roleServer) && s.config.Folder.SpareBytes() < 0 {
		return errors.New("the disk has no room for the backups in the former bucket") // new backups need the rest
	}
	file, size, err := s.open(ctx, p)
	if err != nil {
		return err
	}
	defer file.Close()
	ctx, cancel := withTransferTimeout(ctx, size)
	defer cancel()
	defer context.AfterFunc(ctx, func() { _ = file.Close() })() // the source may hang, too
	if err := at.Put(ctx, s.config.ID, p, file, size); err != nil {
		return err
	}
	s.stored(at, p, size)
	return nil
}

// Copy describes the part of an archive that one place has.
type Copy struct {
	Place string
	Bytes int64
	// Partial is set if the archive exceeds the place's cache, and Former if the place gets no more pieces.
	Partial, Former bool
	// Failure is the error of the last attempt to complete the copy.
	Failure error
}

// Copies describes all places, ordered by name.
func (s *Replicator) Copies() []Copy {
	var copies []Copy
	for _, at := range s.places() {
		c := Copy{Place: at.name, Partial: s.policyFor(at).offsite != 0, Former: at.role == roleFormer}
		s.at(at, func() { c.Bytes, c.Failure = s.bytesAt(at.bit), at.failure() })
		copies = append(copies, c)
	}
	slices.SortFunc(copies, func(a, b Copy) int { return cmp.Compare(a.Place, b.Place) })
	return copies
}

func (k *placeState) failure() error {
	return cmp.Or(k.failures[""], k.failures[Full], k.failures[Log])
}

// Needs reports whether a Former place has the only copy of a part of a backup. known is false if it cannot be
// listed, or a backup may still be writing to it.
func (s *Replicator) Needs(ctx context.Context, name string) (needed, known bool) {
	running := s.packing.Held() // that backup has no manifest yet, and may need any pack
	used, err := s.usedPacks(ctx)
	places := s.places()
	i := slices.IndexFunc(places, func(at place) bool { return at.name == name })
	if i < 0 {
		return false, false
	}
	at, keeping := places[i], withRole(places, roleOwn, roleServer, roleOffsite)
	only := func(p Piece, in placeSet) bool {
		return in&at.bit != 0 && in&keeping == 0 && (p.Kind != Pack || used[p] || running || err != nil)
	}
	s.at(at, func() {
		needed, known = s.index.contains(only) || s.packs.contains(only), !at.listedAt.IsZero() && !running
		for p := range at.damaged { // parts of it may be intact, or all of it may return from archival storage
			needed = needed || used[p] && !s.intact(p, keeping)
		}
	})
	return needed, known
}
