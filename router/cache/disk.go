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
)

// Disk keeps copies of entries in a directory of its own, a file each, for what memory has no room for and for the
// next start. One goroutine writes; requests only read. A file that is not whole is never served. Its methods are
// safe for concurrent use.
type Disk struct {
	dir   string
	limit int64 // bytes of files
	ahead int64 // bytes of entries that may wait to be written
	log   *slog.Logger

	mu      sync.Mutex
	serves  func(Scope) bool
	shelves map[Scope]map[string]*file // by name
	used    int64
	waiting []copied
	behind  int64    // bytes of waiting, in memory
	left    []string // paths to remove
	wake    chan struct{}

	// removed counts the times that something was removed because it must not be served any more. It rises first.
	removed atomic.Uint64
}

// file describes one without its contents.
type file struct {
	bytes int64
	used  time.Time
}

// copied is an entry that waits to be written.
type copied struct {
	scope Scope
	key   string
	entry *Entry
}

func (c copied) bytes() int64 { return c.entry.size() + int64(len(c.key)) }

// worthwhile is the time that an answer must have left to be written down.
const worthwhile = time.Minute

// NewDisk makes one for limit bytes in dir, of which at most ahead wait in memory. It holds nothing until Run has
// looked what is there.
func NewDisk(dir string, limit, ahead int64, log *slog.Logger) *Disk {
	return &Disk{dir: dir, limit: limit, ahead: ahead, log: log, shelves: map[Scope]map[string]*file{}, serves: func(Scope) bool { return false }, wake: make(chan struct{}, 1)}
}

// Run tells found which apps have answers there, and then writes and removes files until ctx ends.
func (d *Disk) Run(ctx context.Context, found func([]cluster.AppName)) error {
	root, err := d.open()
	if err != nil {
		d.log.Warn("no answers are kept on disk", "dir", d.dir, "err", err)
		d.mu.Lock()
		defer d.mu.Unlock()
		d.ahead, d.behind, d.waiting = 0, 0, nil
		return nil
	}
	defer root.Close()
	found(d.apps())
	for {
		if err := d.work(ctx, root); err != nil {
			d.log.Warn("an answer was not written to disk", "dir", d.dir, "err", err)
		}
		select {
		case <-d.wake:
		case <-ctx.Done():
			return nil
		}
	}
}

// open finds out what the last process has left.
func (d *Disk) open() (*os.Root, error) {
	if err := os.MkdirAll(d.dir, 0o700); err != nil {
		return nil, err
	}
	root, err := os.OpenRoot(d.dir)
	if err != nil {
		return nil, err
	}
	shelves, err := fs.ReadDir(root.FS(), ".")
	if err != nil {
		return nil, errors.Join(err, root.Close())
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, shelf := range shelves {
		scope, ok := scopeOf(shelf.Name())
		files, err := fs.ReadDir(root.FS(), shelf.Name())
		if !ok || err != nil {
			d.left = append(d.left, shelf.Name())
			continue
		}
		for _, f := range files {
			if info, err := f.Info(); err == nil && !strings.HasSuffix(f.Name(), ".new") {
				d.addLocked(scope, f.Name(), &file{info.Size(), info.ModTime()})
			} else {
				d.left = append(d.left, shelf.Name()+"/"+f.Name())
			}
		}
	}
	d.retain(d.serves)
	return root, nil
}

func (d *Disk) addLocked(scope Scope, name string, f *file) {
	if d.shelves[scope] == nil {
		d.shelves[scope] = map[string]*file{}
	}
	if old := d.shelves[scope][name]; old != nil {
		d.used -= old.bytes
	}
	d.shelves[scope][name] = f
	d.used += f.bytes
}

// apps are those with files.
func (d *Disk) apps() (all []cluster.AppName) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for scope := range d.shelves {
		all = append(all, scope.App)
	}
	return all
}

// work does what waits.
func (d *Disk) work(ctx context.Context, root *os.Root) error {
	var errs error
	for ctx.Err() == nil {
		d.mu.Lock()
		left, next := d.left, copied{}
		d.left = nil
		if len(d.waiting) > 0 {
			next = d.waiting[0]
			d.waiting = slices.Delete(d.waiting, 0, 1)
			d.behind -= next.bytes()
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

// write replaces the file of an entry, unless something was removed meanwhile: it may have been that.
func (d *Disk) write(root *os.Root, c copied, removed uint64) error {
	b, err := encode(c)
	if err != nil {
		return err
	}
	shelf, name := shelfName(c.scope), fileName(c.key, c.entry.codings())
	if err := root.MkdirAll(shelf, 0o700); err != nil {
		return err
	}
	path := shelf + "/" + name
	if err := root.WriteFile(path+".new", b, 0o600); err != nil {
		return errors.Join(err, root.Remove(path+".new"))
	}
	if err := root.Rename(path+".new", path); err != nil {
		return err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.removed.Load() != removed {
		d.left = append(d.left, path)
		return nil
	}
	d.addLocked(c.scope, name, &file{int64(len(b)), time.Now()})
	if d.used > d.limit {
		d.thinOut()
	}
	return nil
}

// thinOut removes the files that were not used for the longest time, a tenth more than it must.
func (d *Disk) thinOut() {
	type known struct {
		scope Scope
		name  string
		used  time.Time
	}
	var all []known
	for scope, shelf := range d.shelves {
		for name, f := range shelf {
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

// save lets an entry be written. One that is not worth it, or for which too many wait, leaves no older one behind.
func (d *Disk) save(scope Scope, key string, e *Entry) {
	c := copied{scope, key, e}
	size := c.bytes()
	d.mu.Lock()
	defer d.mu.Unlock()
	if e.Fresh+e.Stale-time.Since(e.Born) < worthwhile || size > d.limit/8 || d.behind+size > d.ahead {
		if len(d.shelves[scope]) > 0 {
			d.forgetLocked(scope, fileName(key, e.codings()))
		}
		return
	}
	d.waiting, d.behind = append(d.waiting, c), d.behind+size
	d.rouse()
}

func (d *Disk) rouse() {
	select {
	case d.wake <- struct{}{}:
	default:
	}
}

// read returns the entry for a request; nil if there is no whole one.
func (d *Disk) read(scope Scope, key []byte, r *Request) *Entry {
	d.mu.Lock()
	none := len(d.shelves[scope]) == 0
	d.mu.Unlock()
	if none {
		return nil
	}
	for _, codings := range []string{r.codings.String(), ""} {
		name := fileName(string(key), codings)
		d.mu.Lock()
		f := d.shelves[scope][name]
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
		if e.fits(r) {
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
	b, err := root.ReadFile(shelfName(scope) + "/" + name)
	if err != nil {
		return nil, err
	}
	c, err := decode(b)
	if err == nil && (c.scope != scope || c.key != key) {
		err = errDamaged
	}
	return c.entry, err
}

// forget removes what there is for an address.
func (d *Disk) forget(scope Scope, key []byte) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.removed.Add(1)
	d.waiting = slices.DeleteFunc(d.waiting, func(c copied) bool {
		gone := c.scope == scope && c.key == string(key)
		if gone {
			d.behind -= c.bytes()
		}
		return gone
	})
	if len(d.shelves[scope]) == 0 {
		return
	}
	d.forgetLocked(scope, fileName(string(key), ""))
	for c := range codingOther << 1 {
		d.forgetLocked(scope, fileName(string(key), c.String()))
	}
}

func (d *Disk) forgetLocked(scope Scope, name string) {
	f := d.shelves[scope][name]
	if f == nil {
		return
	}
	d.used -= f.bytes
	delete(d.shelves[scope], name)
	d.left = append(d.left, shelfName(scope)+"/"+name)
	d.rouse()
}

// served says which releases serve from now on, and removes the others.
func (d *Disk) served(serves func(Scope) bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.serves = serves
	d.retain(serves)
}

// purge removes what there is of an app, and returns how many answers that was.
func (d *Disk) purge(app cluster.AppName) int {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.retain(func(s Scope) bool { return s.App != app })
}

// retain removes all that is not to be kept, and counts it. The caller holds mu.
func (d *Disk) retain(keep func(Scope) bool) (n int) {
	d.removed.Add(1)
	d.waiting = slices.DeleteFunc(d.waiting, func(c copied) bool {
		gone := !keep(c.scope)
		if gone {
			n++
			d.behind -= c.bytes()
		}
		return gone
	})
	for scope, shelf := range d.shelves {
		if keep(scope) {
			continue
		}
		for _, f := range shelf {
			d.used -= f.bytes
		}
		n += len(shelf)
		delete(d.shelves, scope)
		d.left = append(d.left, shelfName(scope))
		d.rouse()
	}
	return n
}

// Files counts the files.
func (d *Disk) Files() (n int) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, shelf := range d.shelves {
		n += len(shelf)
	}
	return n
}
