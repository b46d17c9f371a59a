package git

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"paas/cluster"
	"paas/internal/atomicfile"
)

// MaxLFSBytes limits an LFS object to the size of a push (receive.maxInputSize).
const MaxLFSBytes = 2 << 30

const (
	// lfsDir holds a repository's LFS objects, in the layout of git-lfs.
	lfsDir = "lfs"
	// maxPointerBytes is the size of the largest pointer that git-lfs accepts.
	maxPointerBytes = 1024
	pointerVersion  = "version https://git-lfs.github.com/spec/v1"
)

// Pointer represents an LFS object in a commit by its SHA-256 and size.
type Pointer struct {
	ID    string `json:"oid"`
	Bytes int64  `json:"size"`
}

var lfsIDRE = cluster.Pattern(`^[0-9a-f]{64}$`)

// Valid reports whether p has a well-formed ID and size.
func (p Pointer) Valid() bool { return lfsIDRE().MatchString(p.ID) && p.Bytes >= 0 }

// parsePointer parses an LFS pointer file.
func parsePointer(text []byte) (p Pointer, ok bool) {
	if len(text) > maxPointerBytes || !bytes.HasPrefix(text, []byte(pointerVersion+"\n")) {
		return Pointer{}, false
	}
	p.Bytes = -1
	for line := range strings.Lines(string(text)) {
		key, value, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " ")
		switch key {
		case "oid":
			p.ID = strings.TrimPrefix(value, "sha256:")
		case "size":
			n, err := strconv.ParseInt(value, 10, 64)
			if err != nil {
				return Pointer{}, false
			}
			p.Bytes = n
		}
	}
	return p, p.Valid()
}

func lfsPath(repo, id string) string {
	return filepath.Join(repo, lfsDir, "objects", id[:2], id[2:4], id)
}

// OpenLFS opens an LFS object. id must be valid. The error for a missing object is fs.ErrNotExist.
func OpenLFS(repo, id string) (*os.File, error) { return os.Open(lfsPath(repo, id)) }

// HasLFS reports whether a repository has an LFS object. id must be valid.
func HasLFS(repo, id string) bool {
	_, err := os.Stat(lfsPath(repo, id))
	return err == nil
}

// RemoveLFS deletes an LFS object. id must be valid.
func RemoveLFS(repo, id string) error { return os.Remove(lfsPath(repo, id)) }

// ExpectLFS marks a repository as using LFS before its first object arrives.
func ExpectLFS(repo string) error {
	if err := os.MkdirAll(filepath.Join(repo, lfsDir), 0o700); err != nil {
		return fmt.Errorf("record expected LFS files: %w", err)
	}
	if err := atomicfile.SyncDir(repo); err != nil {
		return fmt.Errorf("record expected LFS files: %w", err)
	}
	return nil
}

// UsesLFS reports whether a repository has or expects LFS objects.
func UsesLFS(repo string) bool {
	_, err := os.Stat(filepath.Join(repo, lfsDir))
	return err == nil
}

// ErrHashMismatch is returned for an object whose content does not match its ID.
var ErrHashMismatch = errors.New("its content does not match its hash")

// StoreLFS stores an LFS object atomically and durably. id must be valid, and tmp must be a directory on the
// repository's file system.
func StoreLFS(repo, tmp, id string, from io.Reader) error {
	f, err := atomicfile.Create(tmp)
	if err != nil {
		return fmt.Errorf("store LFS file: %w", err)
	}
	defer f.Discard()
	hash := sha256.New()
	n, err := io.Copy(io.MultiWriter(f, hash), io.LimitReader(from, MaxLFSBytes+1))
	switch {
	case err != nil:
		return fmt.Errorf("store LFS file: %w", err)
	case n > MaxLFSBytes || hex.EncodeToString(hash.Sum(nil)) != id:
		return ErrHashMismatch
	}
	path := lfsPath(repo, id)
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return fmt.Errorf("store LFS file: %w", err)
	}
	if err := f.Commit(path); err != nil {
		return fmt.Errorf("store LFS file: %w", err)
	}
	for dir := filepath.Dir(filepath.Dir(path)); len(dir) >= len(repo); dir = filepath.Dir(dir) { // they may be new
		if err := atomicfile.SyncDir(dir); err != nil {
			return fmt.Errorf("store LFS file: %w", err)
		}
	}
	return nil
}

// ListLFS lists a repository's LFS objects.
func ListLFS(repo string) ([]Pointer, error) { return listLFS(repo, time.Time{}) }

// listLFS lists the LFS objects that were written or used since a time.
func listLFS(repo string, since time.Time) ([]Pointer, error) {
	all := []Pointer{}
	err := filepath.WalkDir(filepath.Join(repo, lfsDir), func(_ string, d fs.DirEntry, err error) error {
		if err != nil || !d.Type().IsRegular() || !lfsIDRE().MatchString(d.Name()) {
			return err
		}
		info, err := d.Info()
		if errors.Is(err, fs.ErrNotExist) {
			return nil // a collection has just deleted it
		}
		if err == nil && !info.ModTime().Before(since) {
			all = append(all, Pointer{ID: d.Name(), Bytes: info.Size()})
		}
		return err
	})
	if errors.Is(err, fs.ErrNotExist) {
		return all, nil
	}
	return all, err
}

// MoveLFS moves the LFS objects of a repository to another one of the same app, which must have none.
func MoveLFS(from, to string) error {
	if !UsesLFS(from) {
		return nil
	}
	if err := os.Remove(filepath.Join(to, lfsDir)); err != nil && !errors.Is(err, fs.ErrNotExist) { // ExpectLFS may have created it
		return err
	}
	return os.Rename(filepath.Join(from, lfsDir), filepath.Join(to, lfsDir))
}

// ResolvePointers replaces the LFS pointers in a tree by their objects. A pointer stays if open returns fs.ErrNotExist.
// Only trees whose .gitattributes use LFS are searched.
func ResolvePointers(ctx context.Context, dir string, open func(Pointer) (io.ReadCloser, error)) error {
	pointers, err := pointersIn(ctx, dir)
	if err != nil {
		return fmt.Errorf("find LFS pointers: %w", err)
	}
	left := int64(MaxLFSBytes)
	for _, at := range pointers {
		if left -= at.Bytes; left < 0 {
			return cluster.Errorf(cluster.KindBuildFailed, "source.large", "the source was rejected").
				Because("its Git LFS files exceed %d GiB in total", MaxLFSBytes>>30).
				WithHint("remove files that the app does not need, or store them in a volume")
		}
		from, err := open(at.Pointer)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return fmt.Errorf("open LFS file: %w", err)
		}
		if err := errors.Join(at.replace(ctx, from), from.Close()); err != nil {
			return fmt.Errorf("add LFS file to the source: %w", err)
		}
	}
	return nil
}

// pointerAt is a file that holds a pointer.
type pointerAt struct {
	Pointer
	path string
	info fs.FileInfo
}

// pointersIn finds the pointers below dir, without following symbolic links.
func pointersIn(ctx context.Context, dir string) (found []pointerAt, err error) {
	uses := false
	var small []pointerAt
	err = filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || !d.Type().IsRegular() {
			return errors.Join(err, ctx.Err())
		}
		info, err := d.Info()
		if err != nil {
			return err
		}
		if d.Name() == ".gitattributes" && !uses && info.Size() < 1<<20 {
			text, err := os.ReadFile(path)
			uses = bytes.Contains(text, []byte("filter=lfs"))
			return err
		}
		if info.Size() > int64(len(pointerVersion)) && info.Size() <= maxPointerBytes {
			small = append(small, pointerAt{path: path, info: info})
		}
		return ctx.Err()
	})
	if err != nil || !uses {
		return nil, err
	}
	for _, at := range small {
		text, err := os.ReadFile(at.path)
		if err != nil {
			return nil, err
		}
		var ok bool
		if at.Pointer, ok = parsePointer(text); ok {
			found = append(found, at)
		}
	}
	return found, ctx.Err()
}

// replace overwrites a pointer with its object, and keeps the file's mode and modification time.
func (at pointerAt) replace(ctx context.Context, from io.Reader) error {
	f, err := os.OpenFile(at.path, os.O_WRONLY|os.O_TRUNC, 0)
	if err != nil {
		return err
	}
	_, err = io.Copy(f, from)
	if err := errors.Join(err, f.Close(), ctx.Err()); err != nil {
		return err
	}
	return os.Chtimes(at.path, at.info.ModTime(), at.info.ModTime())
}
