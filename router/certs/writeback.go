package certs

import (
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/caddyserver/certmagic"

	"paas/internal/wait"
	"paas/router/statedir"
)

// writeRetryInterval is the time between attempts to write pending files.
const writeRetryInterval = 15 * time.Second

// writeBackDir is a statedir.Dir that keeps files in memory while the disk is full or failing, so that certificates
// are still obtained and renewed. It is safe for concurrent use.
type writeBackDir struct {
	disk *statedir.Dir
	log  *slog.Logger

	// flushing is held by flush, and shared by Write and Remove, so that a retry never undoes a newer change.
	flushing sync.RWMutex

	mu      sync.Mutex
	pending map[string]pendingFile // by name; guarded by mu
}

// pendingFile is a file whose write has failed.
type pendingFile struct {
	data     []byte
	modified time.Time
}

func newWriteBackDir(disk *statedir.Dir, log *slog.Logger) *writeBackDir {
	return &writeBackDir{disk: disk, log: log, pending: map[string]pendingFile{}}
}

// Write replaces a file. It fails only if name is outside the directory.
func (d *writeBackDir) Write(name string, data []byte) error {
	d.flushing.RLock()
	defer d.flushing.RUnlock()
	err := d.disk.Write(name, data)
	d.mu.Lock()
	defer d.mu.Unlock()
	if _, failed := errors.AsType[syscall.Errno](err); !failed {
		delete(d.pending, name)
		return err
	}
	if len(d.pending) == 0 {
		d.log.Warn("failed to save a certificate file; keeping it in memory and retrying", "err", err)
	}
	d.pending[name] = pendingFile{slices.Clone(data), time.Now()}
	return nil
}

func (d *writeBackDir) Read(name string) ([]byte, error) {
	if f, ok := d.lookup(name); ok {
		return slices.Clone(f.data), nil
	}
	return d.disk.Read(name)
}

// Remove deletes a file or a directory tree.
func (d *writeBackDir) Remove(name string) error {
	d.flushing.RLock()
	defer d.flushing.RUnlock()
	d.mu.Lock()
	maps.DeleteFunc(d.pending, func(n string, _ pendingFile) bool { return n == name || strings.HasPrefix(n, name+"/") })
	d.mu.Unlock()
	if _, err := d.disk.Stat(name); errors.Is(err, fs.ErrNotExist) {
		return nil // a read-only file system would fail the removal even then
	}
	return d.disk.Remove(name)
}

// Stat describes a file or directory. It leaves Key empty.
func (d *writeBackDir) Stat(name string) (certmagic.KeyInfo, error) {
	if f, ok := d.lookup(name); ok {
		return certmagic.KeyInfo{Modified: f.modified, Size: int64(len(f.data)), IsTerminal: true}, nil
	}
	if len(d.pendingNames(name+"/")) > 0 {
		return certmagic.KeyInfo{}, nil
	}
	info, err := d.disk.Stat(name)
	if err != nil {
		return certmagic.KeyInfo{}, err
	}
	return certmagic.KeyInfo{Modified: info.ModTime(), Size: info.Size(), IsTerminal: !info.IsDir()}, nil
}

// List returns the files below dir, unsorted and possibly with duplicates.
func (d *writeBackDir) List(dir string) ([]string, error) {
	pending := d.pendingNames(dir + "/")
	saved, err := d.disk.List(dir)
	return append(saved, pending...), err
}

func (d *writeBackDir) lookup(name string) (pendingFile, bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	f, ok := d.pending[name]
	return f, ok
}

func (d *writeBackDir) pendingNames(prefix string) (names []string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for name := range d.pending {
		if strings.HasPrefix(name, prefix) {
			names = append(names, name)
		}
	}
	return names
}

// retryWrites calls flush periodically until ctx ends.
func (d *writeBackDir) retryWrites(ctx context.Context) {
	for wait.Sleep(ctx, writeRetryInterval) == nil {
		d.flush()
	}
}

// flush writes the pending files. Those that fail again stay pending.
func (d *writeBackDir) flush() {
	for _, name := range d.pendingNames("") {
		d.flushFile(name)
	}
}

func (d *writeBackDir) flushFile(name string) {
	d.flushing.Lock()
	defer d.flushing.Unlock()
	if f, ok := d.lookup(name); !ok || d.disk.Write(name, f.data) != nil {
		return
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	delete(d.pending, name)
	if len(d.pending) == 0 {
		d.log.Info("saved all pending certificate files")
	}
}
