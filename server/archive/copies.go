package archive

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"slices"
	"time"

	"paas/cluster"
)

// check reads a copy to its end, and returns its size.
func check(ctx context.Context, place Location, id cluster.ArchiveID, p Piece) (int64, error) {
	file, err := place.Open(ctx, id, p)
	if err != nil {
		return 0, err
	}
	defer file.Close()
	var size counter
	err = copyChecked(&size, file, p)
	return int64(size), err
}

// counter counts the bytes that are written to it.
type counter int64

func (c *counter) Write(p []byte) (int, error) {
	*c += counter(len(p))
	return len(p), nil
}

// has returns the listed size of a piece; false if it is not at the place.
func (s *Replicator) has(place string, p Piece) (size int64, ok bool) {
	s.at(place, func(k *placeState) { size, ok = s.index.has(k.bit, p) })
	return size, ok
}

// withTransferTimeout limits a transfer to a minute, and a second for each 100 KB.
func withTransferTimeout(ctx context.Context, size int64) (context.Context, context.CancelFunc) {
	return context.WithTimeout(ctx, time.Minute+time.Duration(size/100_000)*time.Second)
}

// verify checks a copy and returns its size. A damaged or deleted copy is treated as missing, so Replicate replaces it.
func (s *Replicator) verify(ctx context.Context, name string, place Location, p Piece, size int64) (int64, error) {
	ctx, cancel := withTransferTimeout(ctx, size)
	defer cancel()
	size, err := check(ctx, place, s.config.ID, p)
	switch {
	case err == nil:
		return size, nil
	case errors.Is(err, errDamaged) || errors.Is(err, fs.ErrNotExist):
		s.at(name, func(k *placeState) { s.index.remove(k.bit, p) })
	default:
		s.at(name, func(k *placeState) { k.listedAt = time.Time{} }) // the next listing shows whether it is gone
	}
	return 0, fmt.Errorf("%s cannot be read: %w", p.Name(), err)
}

// ErrNoIntactCopy is returned for a piece that is damaged or missing in all places.
var ErrNoIntactCopy = errors.New("no intact copy is left")

// open returns an intact copy, preferably this server's.
func (s *Replicator) open(ctx context.Context, p Piece) (io.ReadCloser, int64, error) {
	places := s.places()
	failure := fmt.Errorf("no backup location has %s", p.Name())
	for _, name := range append([]string{s.config.Name}, slices.Sorted(maps.Keys(places))...) {
		size, ok := s.has(name, p)
		if !ok {
			continue
		}
		if size, failure = s.verify(ctx, name, places[name], p, size); failure == nil {
			file, err := places[name].Open(ctx, s.config.ID, p)
			return file, size, err
		}
	}
	for name := range places {
		if _, ok := s.has(name, p); ok { // that copy could not be checked
			return nil, 0, failure
		}
	}
	return nil, 0, fmt.Errorf("%w; %w", failure, ErrNoIntactCopy)
}

// Verify reads every copy of pieces, and reports the first fault of each place.
func (s *Replicator) Verify(ctx context.Context, pieces Pieces) error {
	return s.everywhere(func(name string, place Location) (first error) {
		for _, p := range pieces {
			if size, ok := s.has(name, p); ok {
				_, err := s.verify(ctx, name, place, p, size)
				if first = cmp.Or(first, err); err != nil && !errors.Is(err, errDamaged) {
					break
				}
			}
		}
		return first
	})
}

// replicateTime is the time after which Replicate starts no more copies, so that a lagging place does not delay the
// others.
const replicateTime = 10 * time.Second

// replicatePieces is the most that one Replicate copies to a place.
const replicatePieces = 5000

// Replicate copies pieces of a kind to the places that lack them, the newest first.
func (s *Replicator) Replicate(ctx context.Context, kind Kind) error {
	return s.everywhere(func(name string, place Location) error {
		err := s.list(ctx, name, place)
		var missing Pieces
		if err == nil {
			s.at(name, func(k *placeState) { missing = s.index.missing(k.bit, kind, replicatePieces) })
		}
		began := time.Now()
		for _, p := range missing {
			if err != nil || time.Since(began) > replicateTime {
				break
			}
			if _, ok := s.has(name, p); !ok {
				err = s.copyTo(ctx, name, place, p)
			}
		}
		s.at(name, func(k *placeState) { k.failures[kind] = err })
		return err
	})
}

func (s *Replicator) copyTo(ctx context.Context, name string, place Location, p Piece) error {
	file, size, err := s.open(ctx, p)
	if err != nil {
		return err
	}
	defer file.Close()
	ctx, cancel := withTransferTimeout(ctx, size)
	defer cancel()
	defer context.AfterFunc(ctx, func() { _ = file.Close() })() // the source may hang, too
	if err := place.Put(ctx, s.config.ID, p, file, size); err != nil {
		return err
	}
	s.stored(name, p, size)
	return nil
}

// Remove deletes pieces from all places.
func (s *Replicator) Remove(ctx context.Context, pieces Pieces) error {
	return s.everywhere(func(name string, place Location) error {
		for _, p := range pieces {
			if _, ok := s.has(name, p); !ok {
				continue
			}
			limited, cancel := withTransferTimeout(ctx, 0)
			err := place.Remove(limited, s.config.ID, p)
			cancel()
			if err != nil {
				return err
			}
			s.at(name, func(k *placeState) { s.index.remove(k.bit, p) })
		}
		return nil
	})
}

// Copy describes the part of an archive that one place has.
type Copy struct {
	Place string
	Bytes int64
	// Failure is the error of the last attempt to complete the copy.
	Failure error
}

// Copies describes all places, ordered by name.
func (s *Replicator) Copies() []Copy {
	var copies []Copy
	for _, name := range slices.Sorted(maps.Keys(s.places())) {
		s.at(name, func(k *placeState) {
			failure := cmp.Or(k.failures[""], k.failures[Full], k.failures[Log])
			copies = append(copies, Copy{Place: name, Bytes: s.index.bytes(k.bit), Failure: failure})
		})
	}
	return copies
}
