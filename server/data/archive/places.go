package archive

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"sync"
	"time"

	"paas/cluster"
	"paas/internal/wait"
)

// Location keeps copies of pieces. A read of a piece that it lacks returns fs.ErrNotExist, if it can tell.
type Location interface {
	// List returns the sizes of an archive's files by their names.
	List(ctx context.Context, id cluster.ArchiveID) (map[string]int64, error)
	Open(ctx context.Context, id cluster.ArchiveID, p Piece) (io.ReadCloser, error)
	// ReadAt fills buf from a piece's file. It returns chunk.ErrDamaged if that is too short.
	ReadAt(ctx context.Context, id cluster.ArchiveID, p Piece, buf []byte, offset int64) error
	// Put succeeds only if a checksum shows that the copy has arrived unchanged.
	Put(ctx context.Context, id cluster.ArchiveID, p Piece, from io.Reader, size int64) error
	// Remove succeeds for a piece that is not there.
	Remove(ctx context.Context, id cluster.ArchiveID, p Piece) error
}

// Offsite marks the Location that gets all pieces, so that the others need to be only caches. Reading it costs money.
type Offsite struct{ Location }

// Former marks a Location that is only read, until its pieces have been copied.
type Former struct{ Location }

// role is the purpose of a place. Reads prefer the lower ones.
type role int

const (
	roleOwn role = iota
	roleServer
	roleOffsite
	roleFormer
)

// place is a Location with what the Replicator knows of it.
type place struct {
	Location
	name string
	role role
	*placeState
}

// placeState is the state of one place. Replicator.mu guards the fields after the locks.
type placeState struct {
	bit     placeSet  // represents the place in the indexes
	listing wait.Lock // held while the place is listed
	copying wait.Lock // held while it gets a part of a full backup

	listedAt time.Time // when the last successful listing began
	stale    bool      // a read has failed since then, perhaps because the file is gone
	recent   []addition
	damaged  map[Piece]bool // files that it lists, but that count as missing
	failures map[Kind]error // of the last attempts to list it, or to copy pieces of a kind there
}

// addition is a piece that a listing may not show yet.
type addition struct {
	Piece
	at time.Time
}

// places returns all places, ordered by role and name, and forgets the state of those that are gone.
func (s *Replicator) places() []place {
	locations := map[string]Location{}
	if s.config.Name != "" {
		locations[s.config.Name] = s.config.Folder
	}
	maps.Copy(locations, s.config.Others())
	s.mu.Lock()
	defer s.mu.Unlock()
	var used placeSet
	for name, k := range s.states {
		if used |= k.bit; locations[name] == nil {
			s.index.replace(k.bit, nil)
			s.packs.replace(k.bit, nil)
			delete(s.states, name)
		}
	}
	all := make([]place, 0, len(locations))
	for _, name := range slices.Sorted(maps.Keys(locations)) {
		if s.states[name] == nil {
			s.states[name] = &placeState{bit: ^used & (used + 1), // the lowest free bit
				listing: wait.NewLock(), copying: wait.NewLock(), damaged: map[Piece]bool{}, failures: map[Kind]error{}}
			used |= s.states[name].bit
		}
		all = append(all, place{locations[name], name, s.roleOf(name, locations[name]), s.states[name]})
	}
	slices.SortStableFunc(all, func(a, b place) int { return int(a.role - b.role) })
	return all
}

func (s *Replicator) roleOf(name string, l Location) role {
	switch l.(type) {
	case Offsite:
		return roleOffsite
	case Former:
		return roleFormer
	}
	if name == s.config.Name {
		return roleOwn
	}
	return roleServer
}

// withRole returns the set of those places that have one of roles.
func withRole(places []place, roles ...role) (set placeSet) {
	for _, at := range places {
		if slices.Contains(roles, at.role) {
			set |= at.bit
		}
	}
	return set
}

// at calls use with mu held, unless the place is gone, because another one may have its bit by now.
func (s *Replicator) at(at place, use func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.states[at.name] == at.placeState {
		use()
	}
}

// indexOf returns the index for a piece's kind. The caller holds mu.
func (s *Replicator) indexOf(p Piece) *index {
	if p.Kind == Pack {
		return &s.packs
	}
	return &s.index
}

// has returns the listed size of a piece; false if it is not at the place.
func (s *Replicator) has(at place, p Piece) (size int64, ok bool) {
	s.at(at, func() { size, ok = s.indexOf(p).has(at.bit, p) })
	return size, ok
}

// stored records that a place has a piece.
func (s *Replicator) stored(at place, p Piece, size int64) {
	s.at(at, func() {
		s.indexOf(p).add(at.bit, p, size)
		delete(at.damaged, p)
		at.recent = append(at.recent, addition{p, time.Now()})
	})
}

// everywhere calls work for all places concurrently.
func (s *Replicator) everywhere(work func(place) error) error {
	places := s.places()
	failures := make([]error, len(places))
	var all sync.WaitGroup
	for i, at := range places {
		all.Go(func() {
			if err := work(at); err != nil {
				failures[i] = fmt.Errorf("%s: %w", at.name, err)
			}
		})
	}
	all.Wait()
	return errors.Join(failures...)
}

const (
	// listAgain is the interval at which a place is listed, to find lost pieces.
	listAgain = time.Hour
	listTime  = 2 * time.Minute
	// listDelay is the longest time for which a bucket may omit a new object from its listings.
	listDelay = 30 * time.Minute
)

// Refresh lists the places that were not listed recently. Only Copies reports the failure of a Former place.
func (s *Replicator) Refresh(ctx context.Context) error {
	return s.everywhere(func(at place) error {
		if err := s.list(ctx, at); at.role != roleFormer {
			return err
		}
		return nil
	})
}

func (s *Replicator) list(ctx context.Context, at place) error {
	if err := at.listing.Acquire(ctx); err != nil {
		return err
	}
	defer at.listing.Release()
	began, due := time.Now(), false
	if s.at(at, func() { due = at.stale || time.Since(at.listedAt) > listAgain }); !due {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, listTime)
	defer cancel()
	sizes, err := at.List(ctx, s.config.ID)
	pieces, packs := parseListing(sizes)
	s.at(at, func() {
		if at.failures[""] = err; err == nil {
			at.listedAt, at.stale = began, false
			s.replaceListing(at, pieces, packs)
		}
	})
	return err
}

// replaceListing sets the files of a place. The caller holds mu.
func (s *Replicator) replaceListing(at place, pieces, packs []file) {
	if at.role < roleOffsite {
		at.recent = slices.DeleteFunc(at.recent, func(a addition) bool { return a.at.Before(at.listedAt) })
	}
	at.recent = slices.DeleteFunc(at.recent, func(a addition) bool { return at.listedAt.Sub(a.at) > listDelay })
	var newer []file
	for _, a := range at.recent {
		if size, ok := s.indexOf(a.Piece).has(at.bit, a.Piece); ok {
			newer = append(newer, file{a.Piece, size})
		}
	}
	damaged := func(f file) bool { return at.damaged[f.Piece] }
	s.index.replace(at.bit, slices.DeleteFunc(pieces, damaged))
	s.packs.replace(at.bit, slices.DeleteFunc(packs, damaged))
	for _, f := range newer {
		s.indexOf(f.Piece).add(at.bit, f.Piece, f.size)
	}
}

// listedSince returns the time of the oldest listing, apart from Former places; zero if a place has none.
func (s *Replicator) listedSince() time.Time {
	places, oldest := s.places(), time.Now()
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, at := range places {
		if at.role != roleFormer && at.listedAt.Before(oldest) {
			oldest = at.listedAt
		}
	}
	return oldest
}
