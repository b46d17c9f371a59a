package archive

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"sync"
	"time"

	"filippo.io/age"

	"paas/cluster"
)

// Location keeps copies of pieces.
type Location interface {
	// List returns the sizes of an archive's files by their names.
	List(ctx context.Context, id cluster.ArchiveID) (map[string]int64, error)
	Open(ctx context.Context, id cluster.ArchiveID, p Piece) (io.ReadCloser, error)
	// Put succeeds only if the copy has the piece's checksum.
	Put(ctx context.Context, id cluster.ArchiveID, p Piece, from io.Reader, size int64) error
	// Remove succeeds for a piece that is not there.
	Remove(ctx context.Context, id cluster.ArchiveID, p Piece) error
}

// Config configures a Replicator.
type Config struct {
	ID  cluster.ArchiveID
	Key cluster.Redacted
	// Folder receives new pieces first. Name is its name in messages.
	Folder Folder
	Name   string
	// Others returns the other places that should have all pieces now, by their names in messages.
	Others func() map[string]Location
}

// Replicator tracks which place has which piece of one archive. It is safe for concurrent use.
type Replicator struct {
	config Config
	key    *age.X25519Identity

	mu     sync.Mutex
	states map[string]*placeState // by the place's name; guarded by mu, as is index
	index  index
}

// placeState is the state of one place.
type placeState struct {
	bit      placeSet   // represents the place in the index
	listing  sync.Mutex // held while the place is listed
	listedAt time.Time
	added    Pieces         // since the current listing began; nil if there is none
	failures map[Kind]error // of the last attempts to list it, or to copy pieces of a kind there
}

// NewReplicator returns a Replicator. Its index is empty until Refresh.
func NewReplicator(c Config) (*Replicator, error) {
	key, err := age.ParseX25519Identity(c.Key.Reveal())
	if err != nil {
		return nil, errKey
	}
	return &Replicator{config: c, key: key, states: map[string]*placeState{}}, nil
}

// places returns all places, and forgets the state of those that are gone.
func (s *Replicator) places() map[string]Location {
	places := map[string]Location{s.config.Name: s.config.Folder}
	maps.Copy(places, s.config.Others())
	s.mu.Lock()
	defer s.mu.Unlock()
	for name, k := range s.states {
		if places[name] == nil {
			s.index.replace(k.bit, nil)
			delete(s.states, name)
		}
	}
	return places
}

// at reads or changes the state of a place.
func (s *Replicator) at(place string, use func(*placeState)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.states[place] == nil {
		var used placeSet
		for _, k := range s.states {
			used |= k.bit
		}
		s.states[place] = &placeState{bit: ^used & (used + 1), failures: map[Kind]error{}} // the lowest free bit
	}
	use(s.states[place])
}

// stored records that a place has a piece.
func (s *Replicator) stored(place string, p Piece, size int64) {
	s.at(place, func(k *placeState) {
		s.index.add(k.bit, p, size)
		if k.added != nil {
			k.added = append(k.added, p)
		}
	})
}

// everywhere calls work for all places concurrently.
func (s *Replicator) everywhere(work func(name string, place Location) error) error {
	places := s.places()
	failures := make([]error, len(places))
	var all sync.WaitGroup
	for i, name := range slices.Sorted(maps.Keys(places)) {
		all.Go(func() {
			if err := work(name, places[name]); err != nil {
				failures[i] = fmt.Errorf("%s: %w", name, err)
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
)

// Refresh lists the places that were not listed recently.
func (s *Replicator) Refresh(ctx context.Context) error {
	return s.everywhere(func(name string, place Location) error { return s.list(ctx, name, place) })
}

func (s *Replicator) list(ctx context.Context, name string, place Location) error {
	var own *placeState
	s.at(name, func(k *placeState) { own = k })
	own.listing.Lock()
	defer own.listing.Unlock()
	s.mu.Lock()
	due := time.Since(own.listedAt) > listAgain
	if due {
		own.added = Pieces{}
	}
	s.mu.Unlock()
	if !due {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, listTime)
	defer cancel()
	sizes, err := place.List(ctx, s.config.ID)
	found := parseListing(sizes)

	s.mu.Lock()
	defer s.mu.Unlock()
	added := own.added
	if own.added, own.failures[""] = nil, err; err != nil || s.states[name] != own {
		return err
	}
	var newer []file // the listing may lack them
	for _, p := range added {
		if size, ok := s.index.has(own.bit, p); ok {
			newer = append(newer, file{p, size})
		}
	}
	s.index.replace(own.bit, found)
	for _, f := range newer {
		s.index.add(own.bit, f.Piece, f.size)
	}
	own.listedAt = time.Now()
	return nil
}

// Pieces lists the pieces that any place has. Callers must not change the list.
func (s *Replicator) Pieces() Pieces {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.index.all()
}

// Summary describes Pieces. It is computed once for each change.
func (s *Replicator) Summary() Summary {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.index.summarize()
}

// Add stores the output of fill as the piece that fill returns. Only this server has it until Replicate.
func (s *Replicator) Add(fill func(io.Writer) (Piece, error)) error {
	var p Piece
	size, err := s.config.Folder.write(s.config.ID, &p, func(file io.Writer) error {
		sum := sha256.New()
		err := seal(s.key, io.MultiWriter(file, sum), func(w io.Writer) (err error) {
			p, err = fill(w)
			return err
		})
		p.Sum = sumOf(sum)
		return err
	})
	if err == nil {
		s.stored(s.config.Name, p, size)
	}
	return err
}

// Read writes the content of pieces in order, from any intact copy.
func (s *Replicator) Read(ctx context.Context, pieces Pieces, to io.Writer) error {
	for _, p := range pieces {
		file, _, err := s.open(ctx, p)
		if err != nil {
			return err
		}
		err = unseal(s.key, to, file)
		_ = file.Close() // it was only read
		if err != nil {
			return fmt.Errorf("read %s: %w", p.Name(), err)
		}
	}
	return nil
}
