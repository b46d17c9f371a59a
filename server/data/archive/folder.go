package archive

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"paas/cluster"
	"paas/internal/atomicfile"
	"paas/server/data/archive/chunk"
)

// Folder is the Location on this server's disk.
type Folder struct {
	Dir string
	// Temp holds files while they are written. It is on the file system of Dir.
	Temp string
}

func (f Folder) path(id cluster.ArchiveID, p Piece) string {
	return filepath.Join(f.Dir, string(id), p.Name())
}

func (f Folder) List(_ context.Context, id cluster.ArchiveID) (map[string]int64, error) {
	entries, err := os.ReadDir(filepath.Join(f.Dir, string(id)))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	sizes := map[string]int64{}
	for _, e := range entries {
		if info, err := e.Info(); err == nil { // else it has just expired
			sizes[e.Name()] = info.Size()
		}
	}
	return sizes, nil
}

func (f Folder) Open(_ context.Context, id cluster.ArchiveID, p Piece) (io.ReadCloser, error) {
	return os.Open(f.path(id, p))
}

func (f Folder) ReadAt(_ context.Context, id cluster.ArchiveID, p Piece, buf []byte, offset int64) error {
	file, err := os.Open(f.path(id, p))
	if err != nil {
		return err
	}
	defer file.Close()
	if _, err = file.ReadAt(buf, offset); errors.Is(err, io.EOF) {
		return chunk.ErrDamaged
	}
	return err
}

func (f Folder) Put(_ context.Context, id cluster.ArchiveID, p Piece, from io.Reader, _ int64) error {
	_, err := f.write(id, &p, reserveFor, func(w io.Writer) error { return copyChecked(w, from, p) })
	return err
}

func (f Folder) Remove(_ context.Context, id cluster.ArchiveID, p Piece) error {
	if err := os.Remove(f.path(id, p)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	_ = os.Remove(filepath.Join(f.Dir, string(id))) // succeeds after the last piece
	return nil
}

// write stores the output of fill atomically and durably. The file is named after p when fill has returned.
func (f Folder) write(id cluster.ArchiveID, p *Piece, reserve reserveRule, fill func(io.Writer) error) (size int64, err error) {
	file, err := atomicfile.Create(f.Temp)
	if err != nil {
		return 0, err
	}
	defer file.Discard()
	w := &reservingWriter{file: file.File, reserve: reserve}
	if err := fill(w); err != nil {
		return 0, err
	}
	if _, ok := parseName(p.Name()); !ok {
		return 0, fmt.Errorf("%.200q is not a valid backup name", p.Name())
	}
	dir := filepath.Join(f.Dir, string(id))
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return 0, err
	}
	return w.written, errors.Join(file.Commit(f.path(id, *p)), atomicfile.SyncDir(f.Dir))
}

// diskOf is a variable, so that tests do not depend on the free space of their machine.
var diskOf = measureDisk

// reserveRule returns the space that backups leave free on a disk, because the cluster state is on the same one.
type reserveRule func(totalBytes int64) int64

func reserveFor(totalBytes int64) int64 { return min(5<<30, totalBytes/10) }

// transitReserveFor applies to a file that stays only until the bucket has it.
func transitReserveFor(totalBytes int64) int64 { return reserveFor(totalBytes) / 4 }

// SpareBytes returns the space into which a cache may grow. It is negative if the cache should shrink, to leave room for the
// backups that have no other place.
func (f Folder) SpareBytes() int64 {
	free, total := diskOf(f.Temp)
	return free - reserveFor(total)*5/2 // a disk counts as tight at twice the reserve
}

// reservingWriter fails when the disk has only its reserve left.
type reservingWriter struct {
	file              *os.File
	reserve           reserveRule
	written, nextLook int64
}

func (w *reservingWriter) Write(p []byte) (int, error) {
	if w.written >= w.nextLook {
		if free, total := diskOf(filepath.Dir(w.file.Name())); free < w.reserve(total) {
			return 0, fmt.Errorf("the server's disk has only %d MiB left", free>>20)
		}
		w.nextLook = w.written + 8<<20
	}
	n, err := w.file.Write(p)
	w.written += int64(n)
	return n, err
}
