package layerstore

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"

	"github.com/klauspost/compress/gzip"

	"paas/cluster"
)

// entry is a line of tar-split.json, in which the engine keeps all of a layer's tar except the contents of its files.
type entry struct {
	Type      int    `json:"type"`
	Name      string `json:"name"`
	RawName   []byte `json:"name_raw"` // replaces a name that is not UTF-8
	SizeBytes int64  `json:"size"`
	Payload   []byte `json:"payload"`
}

// segmentEntry is the type of an entry whose payload is part of the tar. Other entries stand for files.
const segmentEntry = 2

// WriteTar writes the layer's tar. The caller must discard the output after an error, because it is verified last.
func (l Layer) WriteTar(ctx context.Context, to io.Writer) error {
	record := recordPath(l.root, "layerdb", l.chainID)
	id, err := os.ReadFile(filepath.Join(record, "cache-id"))
	if err != nil {
		return err
	}
	split, err := os.Open(filepath.Join(record, "tar-split.json.gz"))
	if err != nil {
		return err
	}
	defer split.Close()
	entries, err := gzip.NewReader(split)
	if err != nil {
		return fmt.Errorf("read %s: %w", split.Name(), err)
	}
	root, err := os.OpenRoot(filepath.Join(l.root, Driver, string(id), "diff"))
	if err != nil {
		return err
	}
	defer root.Close()
	sum := sha256.New()
	if err := assemble(ctx, io.MultiWriter(to, sum), entries, root); err != nil {
		return err
	}
	if got := fmt.Sprintf("sha256:%x", sum.Sum(nil)); got != l.DiffID {
		return &cluster.DigestError{Want: l.DiffID, Got: got}
	}
	return nil
}

func assemble(ctx context.Context, to io.Writer, entries io.Reader, root *os.Root) error {
	files := &fileCopier{root: root, buffer: make([]byte, 128<<10)}
	defer files.closeDir()
	for dec := json.NewDecoder(entries); dec.More(); {
		var e entry
		err := cmp.Or(ctx.Err(), dec.Decode(&e))
		switch {
		case err != nil:
		case e.Type == segmentEntry:
			_, err = to.Write(e.Payload)
		case e.SizeBytes > 0:
			err = files.copy(to, cmp.Or(string(e.RawName), e.Name), e.SizeBytes)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// fileCopier reads the files of a layer. It keeps the last folder open, because os.Root resolves each part of a path.
type fileCopier struct {
	root, dir *os.Root
	dirName   string
	buffer    []byte
}

func (c *fileCopier) copy(to io.Writer, name string, sizeBytes int64) (err error) {
	dir, base := path.Split(path.Clean("/" + name))
	if dir != c.dirName {
		c.closeDir()
		if c.dir, err = c.root.OpenRoot("." + dir); err != nil {
			return err
		}
		c.dirName = dir
	}
	info, err := c.dir.Lstat(base)
	if err != nil {
		return err
	}
	if !info.Mode().IsRegular() { // a later entry of the tar may have replaced it with a device or a pipe
		return fmt.Errorf("%q is not a regular file", name)
	}
	f, err := c.dir.Open(base)
	if err != nil {
		return err
	}
	defer f.Close()
	_, err = io.CopyBuffer(to, io.LimitReader(f, sizeBytes), c.buffer)
	return err
}

func (c *fileCopier) closeDir() {
	if c.dir != nil {
		_ = c.dir.Close() // read-only
	}
}
