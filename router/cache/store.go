package cache

import (
	"strings"
	"sync"

	"paas/cluster"
)

// Scope is one release of an app: where its answers belong.
type Scope struct {
	App cluster.AppName
	// Edition tells the release from all others, those of earlier apps of that name included.
	Edition int64
	// Policy is the one that admitted the entries, so that none is served after the app changes to a stricter one.
	Policy Policy
}

// maxVariants bounds the entries of one address, for apps that answer each browser in another way.
const maxVariants = 16

// Store holds entries up to a number of bytes, those that were used last. Its methods are safe for concurrent use.
type Store struct {
	limit int64
	disk  *Disk // nil: none

	mu       sync.Mutex
	used     int64                         // bytes of entries, and of answers that are on their way
	shelves  map[Scope]map[string][]*Entry // by address
	sizes    map[cluster.AppName]Size
	lru      Entry // the ends of a ring: after is the entry that was used last
	reserved int64
}

// Size counts an app's entries in a store.
type Size struct {
	Entries int
	Bytes   int64
}

// place says where an entry is in its store. It is guarded by the store's mu.
type place struct {
	scope         Scope
	key           string
	bytes         int64 // 0: in no store
	before, after *Entry
}

// NewStore makes one for limit bytes; disk may be nil.
func NewStore(limit int64, disk *Disk) *Store {
	s := &Store{limit: limit, disk: disk, shelves: map[Scope]map[string][]*Entry{}, sizes: map[cluster.AppName]Size{}}
	s.lru.place.before, s.lru.place.after = &s.lru, &s.lru
	return s
}

// Largest is the number of bytes up to which an answer may be kept.
func (s *Store) Largest() int64 { return s.limit / 8 }

// Find returns the entry for a request; nil if there is none.
func (s *Store) Find(scope Scope, key []byte, r *Request) *Entry {
	s.mu.Lock()
	for _, e := range s.shelves[scope][string(key)] {
		if e.fits(r) {
			s.unlink(e)
			s.link(e)
			s.mu.Unlock()
			return e
		}
	}
	s.mu.Unlock()
	if s.disk == nil {
		return nil
	}
	removed := s.disk.removed.Load()
	e := s.disk.read(scope, key, r)
	if e == nil {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, newer := range s.shelves[scope][string(key)] {
		if newer.fits(r) {
			return newer
		}
	}
	if s.disk.removed.Load() == removed { // else it may have been that
		s.hold(scope, string(key), e)
	}
	return e
}

// Put keeps an entry in place of those that fit the same requests.
func (s *Store) Put(scope Scope, key string, e *Entry) {
	s.mu.Lock()
	s.hold(scope, key, e)
	s.mu.Unlock()
	if s.disk != nil {
		s.disk.save(scope, key, e)
	}
}

// hold keeps an entry in memory. The caller holds mu.
func (s *Store) hold(scope Scope, key string, e *Entry) {
	size := e.size() + int64(len(key))
	shelf := s.shelves[scope]
	if shelf == nil {
		shelf = map[string][]*Entry{}
		s.shelves[scope] = shelf
	}
	for _, old := range shelf[key] {
		if same(old.vary, e.vary) {
			s.remove(old)
			break
		}
	}
	if all := shelf[key]; len(all) >= maxVariants {
		s.remove(all[0])
	}
	if !s.room(size) {
		if len(shelf) == 0 {
			delete(s.shelves, scope)
		}
		return
	}
	if s.shelves[scope] == nil { // it was emptied to make room
		s.shelves[scope] = shelf
	}
	e.place = place{scope: scope, key: key, bytes: size}
	shelf[key] = append(shelf[key], e)
	s.link(e)
	s.count(scope.App, 1, size)
}

func same(a, b []criterion) bool {
	if len(a) != len(b) {
		return false
	}
	for i := range a {
		if a[i] != b[i] {
			return false
		}
	}
	return true
}

// Grow counts n more bytes for an entry, which got another form.
func (s *Store) Grow(e *Entry, n int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if e.place.bytes > 0 {
		e.place.bytes += n
		s.count(e.place.scope.App, 0, n)
		s.room(0)
	}
}

// Reserve counts n bytes of an answer that is on its way. It reports false if there is no room.
func (s *Store) Reserve(n int64) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.reserved+n > s.limit/2 || !s.room(n) {
		return false
	}
	s.reserved += n
	s.used += n
	return true
}

// Unreserve undoes one Reserve.
func (s *Store) Unreserve(n int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.reserved -= n
	s.used -= n
}

// room removes the entries that were not used for the longest time until n bytes fit.
func (s *Store) room(n int64) bool {
	for s.used+n > s.limit && s.lru.place.before != &s.lru {
		s.remove(s.lru.place.before)
	}
	return s.used+n <= s.limit
}

func (s *Store) count(app cluster.AppName, entries int, bytes int64) {
	s.used += bytes
	size := s.sizes[app]
	size.Entries += entries
	size.Bytes += bytes
	if s.sizes[app] = size; size.Entries == 0 {
		delete(s.sizes, app)
	}
}

func (s *Store) link(e *Entry) {
	e.place.before, e.place.after = &s.lru, s.lru.place.after
	e.place.before.place.after, e.place.after.place.before = e, e
}

func (s *Store) unlink(e *Entry) {
	e.place.before.place.after, e.place.after.place.before = e.place.after, e.place.before
}

// remove takes an entry out. Requests that have it may go on using it.
func (s *Store) remove(e *Entry) {
	p := e.place
	s.unlink(e)
	s.count(p.scope.App, -1, -p.bytes)
	e.place = place{}
	shelf := s.shelves[p.scope]
	all := shelf[p.key]
	for i := range all {
		if all[i] == e {
			all = append(all[:i:i], all[i+1:]...)
			break
		}
	}
	if shelf[p.key] = all; len(all) == 0 {
		delete(shelf, p.key)
	}
	if len(shelf) == 0 {
		delete(s.shelves, p.scope)
	}
}

// Forget removes what there is for one address of a release: the app has changed it.
func (s *Store) Forget(scope Scope, key []byte) {
	if s.disk != nil { // first, so that Find takes nothing from there that stays in memory
		s.disk.forget(scope, key)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, e := range s.shelves[scope][string(key)] {
		s.remove(e)
	}
}

// Retain removes all but what belongs to releases that serve.
func (s *Store) Retain(serves func(Scope) bool) {
	if s.disk != nil { // first, as in Forget
		s.disk.served(serves)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for scope, shelf := range s.shelves {
		if serves(scope) {
			continue
		}
		for _, all := range shelf {
			for _, e := range all {
				s.remove(e)
			}
		}
	}
}

// Purge removes an app's entries whose address has one of the paths, with any query; a path that ends in * stands
// for all that begin so. No path means all. It returns how many it removed from memory, and how many copies from the
// disk, which knows no paths and forgets the whole app.
func (s *Store) Purge(app cluster.AppName, paths []string) (n, copies int) {
	if s.disk != nil { // first, as in Forget
		copies = s.disk.purge(app)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for scope, shelf := range s.shelves {
		for key, all := range shelf {
			if scope.App != app || len(paths) > 0 && !names(paths, key) {
				continue
			}
			for _, e := range all {
				n++
				s.remove(e)
			}
		}
	}
	return n, copies
}

// names reports whether one of the paths is that of an address.
func names(paths []string, address string) bool {
	_, rest, _ := strings.Cut(address, "://")
	_, path, _ := strings.Cut(rest, "/")
	path, _, _ = strings.Cut("/"+path, "?")
	for _, p := range paths {
		if start, ok := strings.CutSuffix(p, "*"); ok && strings.HasPrefix(path, start) || p == path {
			return true
		}
	}
	return false
}

// Sizes returns what the store holds of each app, in memory.
func (s *Store) Sizes() map[cluster.AppName]Size {
	s.mu.Lock()
	defer s.mu.Unlock()
	all := make(map[cluster.AppName]Size, len(s.sizes))
	for app, size := range s.sizes {
		all[app] = size
	}
	return all
}
