package snapshot

import (
	"archive/tar"
	"bufio"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"path"
	"slices"
	"strings"
	"syscall"

	"paas/api/mesh"
	"paas/cluster"
)

var errTruncated = errors.New("the archive is truncated")

// ErrDiskFull means that an archive does not fit on the disk.
var ErrDiskFull = errors.New("the node's disk has no room for it")

const (
	// reserveBytes is the free space that an import leaves to the node's databases and to paas.
	reserveBytes = 64 << 20
	// entryBytes is about what an entry takes besides its content, for its inode and its name.
	entryBytes = 512
)

// importer writes the entries of an untrusted archive.
type importer struct {
	mesh.ImportResult
	root    *os.Root
	folders *folderTimes
	files   *extractor
	parent  string // of the previous entry, which cannot have replaced it
	owned   bool   // whether the root has got an owner
	// roomBytes is the rest of the budget for all entries. A small archive can expand to any size.
	roomBytes int64
}

// Import fills an empty directory from an untrusted tar, which may be gzipped. The data is on disk when it returns.
// After an error, the directory holds a part of it.
//
// Import refuses a truncated archive, devices, names and hard links that lead out of the directory, and entries below
// a symbolic link. The target of a symbolic link is only text, and may be anything. It returns ErrDiskFull before it
// writes an entry that exceeds the free space.
//
// If the archive has no entry for the directory itself, that gets the owner and mode of like. If like is nil, it gets
// the owner of the first entry.
func Import(dir string, from io.Reader, like fs.FileInfo) (mesh.ImportResult, error) {
	root, err := openEmpty(dir)
	if err != nil {
		return mesh.ImportResult{}, err
	}
	defer root.Close()
	in, err := decompress(from)
	if err != nil {
		return mesh.ImportResult{}, err
	}
	var disk syscall.Statfs_t
	if err := syscall.Statfs(dir, &disk); err != nil {
		return mesh.ImportResult{}, fmt.Errorf("measure the free space: %w", err)
	}
	m := &importer{root: root, folders: newFolderTimes(root), files: newExtractor(root), parent: ".", owned: like != nil,
		roomBytes: int64(disk.Bavail)*disk.Bsize - reserveBytes}
	defer m.files.leave()
	if like != nil {
		stat := like.Sys().(*syscall.Stat_t)
		if err := errors.Join(root.Lchown(".", int(stat.Uid), int(stat.Gid)), root.Chmod(".", like.Mode())); err != nil {
			return mesh.ImportResult{}, err
		}
	}
	if err := m.addAll(in); err != nil {
		return mesh.ImportResult{}, err
	}
	if err := expectZeros(in); err != nil {
		return mesh.ImportResult{}, describe(err)
	}
	m.folders.restore()
	return m.ImportResult, describe(syncAll(dir))
}

// decompress returns a reader of the plain tar.
func decompress(from io.Reader) (io.Reader, error) {
	in := bufio.NewReaderSize(from, 256<<10)
	start, err := in.Peek(512) // the size of a header
	switch {
	case len(start) == 0 && errors.Is(err, io.EOF):
		return nil, errors.New("the archive is empty")
	case bytes.HasPrefix(start, []byte{0x1f, 0x8b}):
	case errors.Is(err, io.EOF):
		return nil, errors.New("the archive is truncated, or is not a tar")
	default:
		return in, describe(err)
	}
	plain, err := gzip.NewReader(in)
	if err != nil {
		return nil, describe(err)
	}
	return bufio.NewReaderSize(plain, 256<<10), nil
}

// describe rewords the errors of a damaged input.
func describe(err error) error {
	switch {
	case errors.Is(err, io.ErrUnexpectedEOF), errors.Is(err, io.EOF):
		return errTruncated
	case errors.Is(err, tar.ErrHeader):
		return errors.New("it is damaged, or is neither a tar nor a gzipped tar")
	case errors.Is(err, gzip.ErrChecksum), errors.Is(err, gzip.ErrHeader):
		return errors.New("its compressed data is damaged")
	case errors.Is(err, syscall.ENOSPC), errors.Is(err, syscall.EDQUOT):
		return ErrDiskFull
	}
	return err
}

// unending has no regular end. tar.Reader would take one between two entries for the archive's end marker.
type unending struct{ io.Reader }

func (u unending) Read(p []byte) (int, error) {
	n, err := u.Reader.Read(p)
	if err == io.EOF {
		err = io.ErrUnexpectedEOF
		if n > 0 {
			err = nil
		}
	}
	return n, err
}

// expectZeros reads the padding after the end marker. Only the input's end shows that its sender has succeeded.
func expectZeros(in io.Reader) error {
	for buf := make([]byte, 32<<10); ; {
		n, err := in.Read(buf)
		switch {
		case len(bytes.TrimLeft(buf[:n], "\x00")) > 0:
			return errors.New("more data follows the end of the archive")
		case err == io.EOF:
			return nil
		case err != nil:
			return err
		}
	}
}

func (m *importer) addAll(in io.Reader) error {
	for entries := tar.NewReader(unending{in}); ; {
		h, err := entries.Next()
		if err == io.EOF {
			return nil
		}
		if err != nil {
			return describe(err)
		}
		name := h.Name
		if m.roomBytes -= entryBytes; h.Size > m.roomBytes {
			return fmt.Errorf("entry %s: %w", cluster.Quote(name), ErrDiskFull)
		}
		m.roomBytes -= max(h.Size, 0)
		if err := describe(m.add(h, entries)); errors.Is(err, errTruncated) {
			return err
		} else if err != nil {
			return fmt.Errorf("entry %s: %w", cluster.Quote(name), withoutPath(err))
		}
	}
}

// withoutPath returns the cause of a failed file operation.
func withoutPath(err error) error {
	if e, ok := errors.AsType[*fs.PathError](err); ok {
		return e.Err
	}
	if e, ok := errors.AsType[*os.LinkError](err); ok {
		return fmt.Errorf("link to %s: %w", cluster.Quote(e.Old), e.Err)
	}
	return err
}

func (m *importer) add(h *tar.Header, content io.Reader) error {
	switch h.Typeflag {
	case tar.TypeXGlobalHeader: // a comment, such as the commit of git archive
		return nil
	case tar.TypeFifo:
		m.Pipes++
		return nil
	}
	if err := normalize(h); err != nil {
		return err
	}
	if h.Typeflag == tar.TypeLink && h.Linkname == h.Name { // GNU tar was given the file twice
		_, err := m.root.Lstat(h.Name)
		return err
	}
	if err := m.makeParents(h); err != nil {
		return err
	}
	m.folders.note(h)
	m.count(h)
	return m.files.extract(h, content)
}

func (m *importer) count(h *tar.Header) {
	if h.Typeflag == tar.TypeReg && h.PAXRecords[removedRecord] == "" {
		m.Files, m.Bytes = m.Files+1, m.Bytes+h.Size
	}
	for key := range h.PAXRecords {
		if strings.HasPrefix(key, "SCHILY.xattr.") || strings.HasPrefix(key, "SCHILY.acl.") {
			m.Attributes++
			break
		}
	}
}

// normalize checks an entry, and cleans its names.
func normalize(h *tar.Header) error {
	if err := cluster.CheckEntryName(h.Name); err != nil {
		return err
	}
	switch h.Typeflag {
	case tar.TypeReg, tar.TypeGNUSparse, tar.TypeCont:
		h.Typeflag = tar.TypeReg
	case tar.TypeDir, tar.TypeSymlink:
	case tar.TypeLink:
		if escapes(h.Linkname) {
			return errors.New("it is a hard link to a file outside the volume")
		}
		h.Linkname = path.Clean(h.Linkname)
	case tar.TypeChar, tar.TypeBlock:
		return errors.New("it is a device")
	default:
		return fmt.Errorf("its type %q is not supported", h.Typeflag)
	}
	if escapes(h.Name) {
		return errors.New("its name is absolute, or contains .. as a segment")
	}
	if h.Name = path.Clean(h.Name); h.Name == "." && (h.Typeflag != tar.TypeDir || h.PAXRecords[removedRecord] != "") {
		return errors.New("it would replace the volume's own directory")
	}
	if min(h.Uid, h.Gid) < 0 || int64(max(h.Uid, h.Gid)) >= math.MaxUint32 {
		return errors.New("its owner is not valid")
	}
	return nil
}

func escapes(name string) bool {
	return path.IsAbs(name) || slices.Contains(strings.Split(name, "/"), "..")
}

// makeParents creates the directories above an entry that the archive omits. They get the entry's owner.
func (m *importer) makeParents(h *tar.Header) error {
	if !m.owned {
		if err := m.root.Lchown(".", h.Uid, h.Gid); err != nil {
			return err
		}
		m.owned = true
	}
	parent, at := path.Dir(h.Name), ""
	if parent == m.parent {
		return nil
	}
	for name := range strings.SplitSeq(parent, "/") {
		at = path.Join(at, name)
		info, err := m.root.Lstat(at)
		switch {
		case errors.Is(err, fs.ErrNotExist):
			if err = m.root.Mkdir(at, 0o700); err == nil {
				err = errors.Join(m.root.Lchown(at, h.Uid, h.Gid), m.root.Chmod(at, 0o755))
			}
		case err == nil && !info.IsDir():
			err = fmt.Errorf("%s is a file or a symbolic link, not a directory", cluster.Quote(at))
		}
		if err != nil {
			return err
		}
	}
	m.parent = parent
	return nil
}
