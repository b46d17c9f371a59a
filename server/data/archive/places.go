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
	// List returns the sizes of an archive's files by their names. It limits the time for each of its requests.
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
	listing wait.Lock // held while the place is listed, and while backups are deleted from it
	copying wait.Lock // held while it gets a part of a full backup, or a merged piece

	listedAt time.Time // when the last successful listing began
	stale    bool      // there is a reason to list it again, such as a failed read
	pending  bool      // Start has not waited for its first listing
	// copyFrom is the time from which it gets log pieces before its first listing; 0 until that is decided.
	copyFrom int64
	recent   []addition
	damaged  map[Piece]bool // files that it lists, but that count as missing
	// failures has the errors of the last attempts to list it (""), to copy backups (Full) or the log (Log) there, and to
	// upload a pack for which the disk had no room (Pack).
	failures map[Kind]error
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
		used |= k.bit
		if locations[name] == nil {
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
		role, location := s.roleOf(name, locations[name])
		all = append(all, place{location, name, role, s.states[name]})
	}
	slices.SortStableFunc(all, func(a, b place) int { return int(a.role - b.role) })
	return all
}

// roleOf returns the role of a Location, and the Location without its mark.
func (s *Replicator) roleOf(name string, l Location) (role, Location) {
	switch marked := l.(type) {
	case Offsite:
		return roleOffsite, marked.Location
	case Former:
		return roleFormer, marked.Location
	}
	if name == s.config.Name {
		return roleOwn, l
	}
	return roleServer, l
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

// Scope selects places.
type Scope int

// The scopes.
const (
	Everywhere Scope = iota
	Servers
	Buckets
)

// everywhere calls work for all places concurrently.
func (s *Replicator) everywhere(work func(place) error) error { return s.within(Everywhere, work) }

// within calls work for the places of a scope concurrently.
func (s *Replicator) within(scope Scope, work func(place) error) error {
	places := s.places()
	failures := make([]error, len(places))
	var all sync.WaitGroup
	for i, at := range places {
		if scope == Servers && at.role >= roleOffsite || scope == Buckets && at.role < roleOffsite {
			continue
		}
		all.Go(func() {
			if err := work(at); err != nil {
				failures[i] = fmt.Errorf("%s: %w", at.name, err)
			}
		})
	}
	all.Wait()
	return errors.Join(failures...)
}
