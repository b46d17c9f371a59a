package stores

import (
	"archive/tar"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strconv"

	"github.com/prometheus/prometheus/tsdb"
	"github.com/prometheus/prometheus/tsdb/fileutil"

	"paas/telemetry"
)

const (
	// partialBlockSuffix is the suffix of a block's folder while it is being copied. The database removes such folders
	// when it opens.
	partialBlockSuffix = ".tmp-for-creation"
	// maxBlockFile limits a file of a block. The database starts a new file at 512 MiB.
	maxBlockFile = 1 << 30
)

// serveBlock responds with a tar archive of the newest block of metrics that starts before a time (Unix ms). The
// response is empty if there is none.
func (s *Stores) serveBlock(w http.ResponseWriter, r *http.Request) {
	before, err := strconv.ParseInt(r.FormValue("before"), 10, 64)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	var newest *tsdb.Block
	for _, b := range s.metrics.Blocks() {
		if b.MinTime() < before && (newest == nil || b.MinTime() > newest.MinTime()) {
			newest = b
		}
	}
	if newest == nil {
		return
	}
	out := tar.NewWriter(w)
	if err := errors.Join(out.AddFS(os.DirFS(newest.Dir())), out.Close()); err != nil {
		s.log.Warn("cannot send a metrics block to another server", "err", err) // a compaction may have removed it
		panic(http.ErrAbortHandler)
	}
}

// addBlock adds a block from another server's serveBlock, and returns its start (Unix ms). It returns 0 if there was no
// block, or no room for older blocks. The block is synced to disk, because the server does not request it again. The
// database looks for new blocks every minute.
func (s *Stores) addBlock(from io.Reader) (int, error) {
	size := int64(0)
	for _, b := range s.metrics.Blocks() {
		size += b.Size()
	}
	if size >= s.cfg.MetricsBytes {
		return 0, nil // it would be deleted immediately
	}
	if !s.hasRoom() {
		return 0, telemetry.ErrFull
	}
	half, err := os.MkdirTemp(s.metrics.Dir(), "*"+partialBlockSuffix)
	if err != nil {
		return 0, fmt.Errorf("copy a block of metrics: %w", err)
	}
	defer os.RemoveAll(half)
	files, err := unpack(half, from)
	if err != nil || files == 0 {
		return 0, err
	}
	block, err := tsdb.OpenBlock(s.log, half, nil, nil)
	if err != nil {
		return 0, fmt.Errorf("read the copy of a block of metrics: %w", err)
	}
	meta := block.Meta()
	if err := block.Close(); err != nil {
		return 0, err
	}
	err = fileutil.Rename(half, filepath.Join(s.metrics.Dir(), meta.ULID.String()))
	if errors.Is(err, os.ErrExist) {
		err = nil // it was copied before
	}
	return int(meta.MinTime), err
}

// unpack writes the files of an archive into a folder, and nowhere else.
func unpack(dir string, from io.Reader) (files int, err error) {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return 0, err
	}
	defer root.Close()
	for in := tar.NewReader(from); ; files++ {
		h, err := in.Next()
		switch {
		case errors.Is(err, io.EOF):
			return files, nil
		case err != nil:
			return files, fmt.Errorf("read a block of metrics: %w", err)
		case h.FileInfo().IsDir():
			err = root.MkdirAll(filepath.Clean(h.Name), 0o700)
		default:
			err = unpackFile(root, h.Name, in)
		}
		if err != nil {
			return files, fmt.Errorf("write a block of metrics: %w", err)
		}
	}
}

func unpackFile(root *os.Root, name string, from io.Reader) error {
	if err := root.MkdirAll(filepath.Dir(name), 0o700); err != nil {
		return err
	}
	f, err := root.Create(name)
	if err != nil {
		return err
	}
	n, err := io.Copy(f, io.LimitReader(from, maxBlockFile))
	if n == maxBlockFile {
		err = errors.New("a file is too large")
	}
	if err == nil {
		err = f.Sync()
	}
	return errors.Join(err, f.Close())
}
