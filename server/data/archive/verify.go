package archive

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"time"
)

const (
	// sampleRounds is the number of calls of Verify that read all off-site packs once.
	sampleRounds = 8
	// sampleFromBytes is the size of an archive's packs below which a sample would save little.
	sampleFromBytes = 64 << 20
)

// Verify reads every copy of pieces, and the packs of all backups. Of the off-site packs it reads a sample, which differs from
// call to call, or all if the sample has a fault. It reports the first fault of each place, or that one of pieces lacks a pack.
func (s *Replicator) Verify(ctx context.Context, pieces Pieces) error {
	return s.verify(ctx, pieces, sampleRounds)
}

// VerifyAll is like Verify, but it reads all off-site packs, including those that were damaged.
func (s *Replicator) VerifyAll(ctx context.Context, pieces Pieces) error {
	s.reconsiderDamage()
	return s.verify(ctx, pieces, 1)
}

func (s *Replicator) verify(ctx context.Context, pieces Pieces, rounds uint64) error {
	s.ReadSuspects(ctx)
	faults := s.everywhere(func(at place) error { return s.verifyAt(ctx, at, pieces) })
	used, unread := s.usedPacks(ctx)
	sample, rest := s.nextSample(slices.SortedFunc(maps.Keys(used), comparePieces), rounds)
	packFaults := s.everywhere(func(at place) error {
		err := s.verifyAt(ctx, at, sample)
		if isLost(err) || err == nil && at.role < roleOffsite {
			restErr := s.verifyAt(ctx, at, rest)
			err = cmp.Or(err, restErr)
		}
		return err
	})
	if err := cmp.Or(faults, unread, packFaults); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if i := slices.IndexFunc(pieces, func(p Piece) bool { return !s.complete(p, allPlaces) }); i >= 0 {
		return fmt.Errorf("no available location has an intact copy of a part of %s", pieces[i].Name())
	}
	return nil
}

// nextSample divides packs by their checksums. A new leader begins with the round of the current week, so that weekly calls
// reach all packs, however often the leader changes.
func (s *Replicator) nextSample(packs Pieces, rounds uint64) (sample, rest Pieces) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.packs.bytes(allPlaces) < sampleFromBytes {
		return packs, nil
	}
	s.round = cmp.Or(s.round, uint64(time.Now().Unix())/uint64(7*day/time.Second)) + 1
	for _, p := range packs {
		if sum, _ := strconv.ParseUint(p.Sum, 16, 64); sum%rounds == s.round%rounds { // parseName has checked it
			sample = append(sample, p)
		} else {
			rest = append(rest, p)
		}
	}
	return sample, rest
}

// verifyAt reads those of pieces that a place has, and returns the first fault.
func (s *Replicator) verifyAt(ctx context.Context, at place, pieces Pieces) (first error) {
	var held []file
	for _, p := range pieces {
		if size, ok := s.has(at, p); ok && at.role != roleFormer {
			held = append(held, file{p, size})
		}
	}
	for batch := range batchesOf(held) {
		faults := inParallel(batch, func(f file) error { return s.verifyCopy(ctx, at, f) })
		first = cmp.Or(append([]error{first}, faults...)...)
		if slices.ContainsFunc(faults, func(err error) bool { return err != nil && !isLost(err) }) {
			break
		}
	}
	return first
}

func (s *Replicator) verifyCopy(ctx context.Context, at place, f file) error {
	ctx, cancel := withTransferTimeout(ctx, f.size)
	defer cancel()
	err := check(ctx, at, s.config.ID, f.Piece, io.Discard)
	gone := true
	s.at(at, func() {
		_, listed := s.indexOf(f.Piece).has(at.bit, f.Piece)
		gone = !listed || s.isLeaving(f.Piece)
	})
	if gone { // it has expired, or was merged or evicted meanwhile
		return nil
	}
	return s.noteRead(at, f.Piece, err)
}
