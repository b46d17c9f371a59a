package cache

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"paas/cluster"
	"paas/internal/wait"
)

// Disk stores copies of entries, one per file, so that they survive eviction from memory and restarts. One goroutine
// writes; requests only read. An incomplete file is never served. Disk is safe for concurrent use.
type Disk struct {
	dir       string
	limit     int64 // maximum bytes of files
	maxQueued int64 // maximum bytes of entries in the write queue
	log       *slog.Logger

	mu          sync.Mutex
	serves      func(Scope) bool
	scopes      map[Scope]map[string]*file // by name
	used        int64
	queue       []keyedEntry
	queuedBytes int64    // bytes in the write queue
	toRemove    []string // paths to remove
	wake        chan struct{}

	// removed counts invalidations. It is incremented before anything is removed.
	removed atomic.Uint64
}

// file is the metadata of a stored entry.
type file struct {
	bytes int64
	used  time.Time
}

// keyedEntry is an entry with its scope and key.
type keyedEntry struct {
	scope Scope
	key   string
	entry *Entry
}

func (c keyedEntry) bytes() int64 { return c.entry.size() + int64(len(c.key)) }

// minDiskLifetime is the remaining lifetime below which a response is not written to disk.
const minDiskLifetime = time.Minute

// NewDisk returns a Disk that stores up to limit bytes in dir and queues up to ahead bytes in memory. It is empty until
// Run has scanned dir.
func NewDisk(dir string, limit, ahead int64, log *slog.Logger) *Disk {
	return &Disk{dir: dir, limit: limit, maxQueued: ahead, log: log, scopes: map[Scope]map[string]*file{},
		serves: func(Scope) bool { return false }, wake: make(chan struct{}, 1)}
}

// Run scans the directory, passes the apps with stored responses to found, and then writes and removes files until ctx
// ends.
func (d *Disk) Run(ctx context.Context, found func([]cluster.AppName)) error {
	root, err := d.open()
	if err != nil {
		d.log.Warn("disk cache disabled", "dir", d.dir, "err", err)
		d.mu.Lock()
		defer d.mu.Unlock()
		d.maxQueued, d.queuedBytes, d.queue = 0, 0, nil
		return nil
	}
	defer root.Close()
	found(d.apps())
	for {
		if err := d.work(ctx, root); err != nil {
			d.log.Warn("response not written to the disk cache", "dir", d.dir, "err", err)
		}
		if !wait.For(ctx, d.wake) {
			return nil
		}
	}
}

// open indexes the files that the previous process left.
func (d *Disk) open() (*os.Root, error) {
	if err := os.MkdirAll(d.dir, 0o700); err != nil {
		return nil, err
	}
	root, err := os.OpenRoot(d.dir)
	if err != nil {
		return nil, err
	}
	dirs, err := fs.ReadDir(root.FS(), ".")
	if err != nil {
		return nil, errors.Join(err, root.Close())
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, dir := range dirs {
		scope, ok := scopeOf(dir.Name())
		files, err := fs.ReadDir(root.FS(), dir.Name())
		if !ok || err != nil {
			d.toRemove = append(d.toRemove, dir.Name())
			continue
		}
		for _, f := range files {
			if info, err := f.Info(); err == nil && !strings.HasSuffix(f.Name(), ".new") {
				d.addLocked(scope, f.Name(), &file{info.Size(), info.ModTime()})
			} else {
				d.toRemove = append(d.toRemove, dir.Name()+"/"+f.Name())
			}
		}
	}
	d.retain(d.serves)
	return root, nil
}

func (d *Disk) addLocked(scope Scope, name string, f *file) {
	if d.scopes[scope] == nil {
		d.scopes[scope] = map[string]*file{}
	}
	if old := d.scopes[scope][name]; old != nil {
		d.used -= old.bytes
	}
	d.scopes[scope][name] = f
	d.used += f.bytes
}

// apps returns the apps that have files.
func (d *Disk) apps() (all []cluster.AppName) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for scope := range d.scopes {
		all = append(all, scope.App)
	}
	return all
}

// work performs the queued writes and removals.
func (d *Disk) work(ctx context.Context, root *os.Root) error {
	var errs error
	for ctx.Err() == nil {
		d.mu.Lock()
		left, next := d.toRemove, keyedEntry{}
		d.toRemove = nil
		if len(d.queue) > 0 {
			next = d.queue[0]
			d.queue = slices.Delete(d.queue, 0, 1)
			d.queuedBytes -= next.bytes()
		}
		serves, removed := next.entry != nil && d.serves(next.scope), d.removed.Load()
		d.mu.Unlock()
		for _, path := range left {
			errs = errors.Join(errs, root.RemoveAll(path))
		}
		if next.entry == nil && len(left) == 0 {
			return errs
		}
		if serves {
			errs = errors.Join(errs, d.write(root, next, removed))
		}
	}
	return errs
}

// write replaces the file of an entry. If anything was invalidated meanwhile, the file is removed again, since it may
// be affected.
func (d *Disk) write(root *os.Root, c keyedEntry, removed uint64) error {
	b, err := encode(c)
	if err != nil {
		return err
	}
	dir, name := scopeDir(c.scope), fileName(c.key, c.entry.codings())
	if err := root.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	path := dir + "/" + name
	if err := root.WriteFile(path+".new", b, 0o600); err != nil {
		return errors.Join(err, root.Remove(path+".new"))
	}
	if err := root.Rename(path+".new", path); err != nil {
		return err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.removed.Load() != removed {
		d.toRemove = append(d.toRemove, path)
		return nil
	}
	d.addLocked(c.scope, name, &file{int64(len(b)), time.Now()})
	if d.used > d.limit {
		d.evict()
	}
	return nil
}

// evict removes the least recently used files until 90 % of the limit is in use.
func (d *Disk) evict() {
	type known struct {
		scope Scope
		name  string
		used  time.Time
	}
	var all []known
	for scope, files := range d.scopes {
		for name, f := range files {
			all = append(all, known{scope, name, f.used})
		}
	}
	slices.SortFunc(all, func(a, b known) int { return cmp.Or(a.used.Compare(b.used), cmp.Compare(a.name, b.name)) })
	for _, f := range all {
		if d.used <= d.limit*9/10 {
			return
		}
		d.forgetLocked(f.scope, f.name)
	}
}

// save queues an entry for writing. If the entry is too short-lived or too large, or the queue is full, save removes
// its older file instead.
func (d *Disk) save(scope Scope, key string, e *Entry) {
	c := keyedEntry{scope, key, e}
	size := c.bytes()
	d.mu.Lock()
	defer d.mu.Unlock()
	if e.Fresh+e.Stale-time.Since(e.Born) < minDiskLifetime || size > d.limit/8 || d.queuedBytes+size > d.maxQueued {
		if len(d.scopes[scope]) > 0 {
			d.forgetLocked(scope, fileName(key, e.codings()))
		}
		return
	}
	d.queue, d.queuedBytes = append(d.queue, c), d.queuedBytes+size
	wait.Notify(d.wake)
}

// read returns the entry for a request, or nil if there is no intact file.
func (d *Disk) read(scope Scope, key []byte, r *Request) *Entry {
	d.mu.Lock()
	none := len(d.scopes[scope]) == 0
	d.mu.Unlock()
	if none {
		return nil
	}
	for _, codings := range []string{r.codings.String(), ""} {
		name := fileName(string(key), codings)
		d.mu.Lock()
		f := d.scopes[scope][name]
		if f != nil {
			f.used = time.Now()
		}
		d.mu.Unlock()
		if f == nil {
			continue
		}
		e, err := d.load(scope, string(key), name)
		if err != nil { // damaged, or just removed
			d.mu.Lock()
			d.forgetLocked(scope, name)
			d.mu.Unlock()
			continue
		}
		if e.matches(r) {
			return e
		}
	}
	return nil
}

func (d *Disk) load(scope Scope, key, name string) (*Entry, error) {
	root, err := os.OpenRoot(d.dir)
	if err != nil {
		return nil, err
	}
	defer root.Close()
	b, err := root.ReadFile(scopeDir(scope) + "/" + name)
	if err != nil {
		return nil, err
	}
	c, err := decode(b)
	if err == nil && (c.scope != scope || c.key != key) {
		err = errDamaged
	}
	return c.entry, err
}

// forget removes all variants of a key.
func (d *Disk) forget(scope Scope, key []byte) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.removed.Add(1)
	d.queue = slices.DeleteFunc(d.queue, func(c keyedEntry) bool {
		gone := c.scope == scope && c.key == string(key)
		if gone {
			d.queuedBytes -= c.bytes()
		}
		return gone
	})
	if len(d.scopes[scope]) == 0 {
		return
	}
	d.forgetLocked(scope, fileName(string(key), ""))
	for c := range codingOther << 1 {
		d.forgetLocked(scope, fileName(string(key), c.String()))
	}
}

func (d *Disk) forgetLocked(scope Scope, name string) {
	f := d.scopes[scope][name]
	if f == nil {
		return
	}
	d.used -= f.bytes
	delete(d.scopes[scope], name)
	d.toRemove = append(d.toRemove, scopeDir(scope)+"/"+name)
	wait.Notify(d.wake)
}

// setLive sets the scopes that are being served, and removes all others.
func (d *Disk) setLive(serves func(Scope) bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.serves = serves
	d.retain(serves)
}

// purge removes the entries of an app and returns their number.
func (d *Disk) purge(app cluster.AppName) int {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.retain(func(s Scope) bool { return s.App != app })
}

// retain removes the scopes that keep rejects, and returns the number of removed entries. The caller holds mu.
func (d *Disk) retain(keep func(Scope) bool) (n int) {
	d.removed.Add(1)
	d.queue = slices.DeleteFunc(d.queue, func(c keyedEntry) bool {
		gone := !keep(c.scope)
		if gone {
			n++
			d.queuedBytes -= c.bytes()
		}
		return gone
	})
	for scope, files := range d.scopes {
		if keep(scope) {
			continue
		}
		for _, f := range files {
			d.used -= f.bytes
		}
		n += len(files)
		delete(d.scopes, scope)
		d.toRemove = append(d.toRemove, scopeDir(scope))
		wait.Notify(d.wake)
	}
	return n
}

// Files returns the number of stored files.
func (d *Disk) Files() (n int) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, files := range d.scopes {
		n += len(files)
	}
	return n
}
