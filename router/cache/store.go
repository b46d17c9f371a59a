package cache

import (
	"maps"
	"strings"
	"sync"

	"paas/cluster"
)

// Scope identifies the release of an app to which entries belong.
type Scope struct {
	App cluster.AppName
	// Edition distinguishes the release from all others, including releases of earlier apps with the same name.
	Edition int64
	// Policy admitted the entries. It is in the key so that none is served after the app changes to a stricter one.
	Policy Policy
}

// maxVariants bounds the entries per key, for apps that vary their response by browser.
const maxVariants = 16

// Store is an LRU cache of entries with a size limit in bytes. It is safe for concurrent use.
type Store struct {
	limit int64
	disk  *Disk // may be nil

	mu       sync.Mutex
	used     int64                         // bytes of entries and of reservations
	scopes   map[Scope]map[string][]*Entry // by key
	sizes    map[cluster.AppName]Size
	lru      Entry // sentinel of the LRU ring; its successor is the most recently used entry
	reserved int64
}

// Size counts an app's entries in a store.
type Size struct {
	Entries int
	Bytes   int64
}

// lruNode locates an entry in its Store. It is guarded by Store.mu.
type lruNode struct {
	scope         Scope
	key           string
	bytes         int64 // 0 if the entry is in no Store
	before, after *Entry
}

// NewStore returns a Store that holds up to limit bytes. disk may be nil.
func NewStore(limit int64, disk *Disk) *Store {
	s := &Store{limit: limit, disk: disk, scopes: map[Scope]map[string][]*Entry{}, sizes: map[cluster.AppName]Size{}}
	s.lru.node.before, s.lru.node.after = &s.lru, &s.lru
	return s
}

// Largest returns the size limit of a single response, in bytes.
func (s *Store) Largest() int64 { return s.limit / 8 }

// Find returns the entry that matches a request, or nil.
func (s *Store) Find(scope Scope, key []byte, r *Request) *Entry {
	s.mu.Lock()
	for _, e := range s.scopes[scope][string(key)] {
		if e.matches(r) {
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
	for _, newer := range s.scopes[scope][string(key)] {
		if newer.matches(r) {
			return newer
		}
	}
	if s.disk.removed.Load() == removed { // otherwise e may have been invalidated
		s.insert(scope, string(key), e)
	}
	return e
}

// Put stores an entry, replacing the variant that matches the same requests.
func (s *Store) Put(scope Scope, key string, e *Entry) {
	s.mu.Lock()
	s.insert(scope, key, e)
	s.mu.Unlock()
	if s.disk != nil {
		s.disk.save(scope, key, e)
	}
}

// insert adds an entry to memory. The caller holds mu.
func (s *Store) insert(scope Scope, key string, e *Entry) {
	size := e.size() + int64(len(key))
	entries := s.scopes[scope]
	if entries == nil {
		entries = map[string][]*Entry{}
		s.scopes[scope] = entries
	}
	for _, old := range entries[key] {
		if same(old.vary, e.vary) {
			s.remove(old)
			break
		}
	}
	if all := entries[key]; len(all) >= maxVariants {
		s.remove(all[0])
	}
	if !s.makeRoom(size) {
		if len(entries) == 0 {
			delete(s.scopes, scope)
		}
		return
	}
	if s.scopes[scope] == nil { // eviction emptied it
		s.scopes[scope] = entries
	}
	e.node = lruNode{scope: scope, key: key, bytes: size}
	entries[key] = append(entries[key], e)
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

// Grow adds n bytes to the size of an entry that gained a compressed form.
func (s *Store) Grow(e *Entry, n int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if e.node.bytes > 0 {
		e.node.bytes += n
		s.count(e.node.scope.App, 0, n)
		s.makeRoom(0)
	}
}

// Reserve sets aside n bytes for a response that is being read. It reports false if there is no room.
func (s *Store) Reserve(n int64) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.reserved+n > s.limit/2 || !s.makeRoom(n) {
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

// makeRoom evicts the least recently used entries until n bytes fit, and reports whether they do.
func (s *Store) makeRoom(n int64) bool {
	for s.used+n > s.limit && s.lru.node.before != &s.lru {
		s.remove(s.lru.node.before)
	}
	return s.used+n <= s.limit
}

func (s *Store) count(app cluster.AppName, entries int, bytes int64) {
	s.used += bytes
	size := s.sizes[app]
	size.Entries += entries
	size.Bytes += bytes
	s.sizes[app] = size
	if size.Entries == 0 {
		delete(s.sizes, app)
	}
}

func (s *Store) link(e *Entry) {
	e.node.before, e.node.after = &s.lru, s.lru.node.after
	e.node.before.node.after, e.node.after.node.before = e, e
}

func (s *Store) unlink(e *Entry) {
	e.node.before.node.after, e.node.after.node.before = e.node.after, e.node.before
}

// remove unlinks an entry. Requests that already hold it may keep using it.
func (s *Store) remove(e *Entry) {
	p := e.node
	s.unlink(e)
	s.count(p.scope.App, -1, -p.bytes)
	e.node = lruNode{}
	entries := s.scopes[p.scope]
	all := entries[p.key]
	for i := range all {
		if all[i] == e {
			all = append(all[:i:i], all[i+1:]...)
			break
		}
	}
	entries[p.key] = all
	if len(all) == 0 {
		delete(entries, p.key)
	}
	if len(entries) == 0 {
		delete(s.scopes, p.scope)
	}
}

// Forget invalidates all variants of a key in one scope.
func (s *Store) Forget(scope Scope, key []byte) {
	if s.disk != nil { // first, so that Find cannot load an invalidated entry back into memory
		s.disk.forget(scope, key)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, e := range s.scopes[scope][string(key)] {
		s.remove(e)
	}
}

// Retain removes the entries of all scopes that serves rejects.
func (s *Store) Retain(serves func(Scope) bool) {
	if s.disk != nil { // first, as in Forget
		s.disk.setLive(serves)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for scope, entries := range s.scopes {
		if serves(scope) {
			continue
		}
		for _, all := range entries {
			for _, e := range all {
				s.remove(e)
			}
		}
	}
}

// Purge removes an app's entries with one of the paths and any query. A path ending in * matches by prefix, and an
// empty list matches everything. It returns the number of entries removed from memory and from disk. The disk has no
// index of paths, so it drops the whole app.
func (s *Store) Purge(app cluster.AppName, paths []string) (n, copies int) {
	if s.disk != nil { // first, as in Forget
		copies = s.disk.purge(app)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for scope, entries := range s.scopes {
		for key, all := range entries {
			if scope.App != app || len(paths) > 0 && !matchesPath(paths, key) {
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

// matchesPath reports whether the path of a cache key matches one of paths.
func matchesPath(paths []string, address string) bool {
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

// Sizes returns the memory usage of each app.
func (s *Store) Sizes() map[cluster.AppName]Size {
	s.mu.Lock()
	defer s.mu.Unlock()
	all := make(map[cluster.AppName]Size, len(s.sizes))
	maps.Copy(all, s.sizes)
	return all
}
