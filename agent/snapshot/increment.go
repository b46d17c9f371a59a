package snapshot

import (
	"archive/tar"
	"bufio"
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"io"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"paas/api/increment"
)

// blockBytes is the unit of a tar.
const blockBytes = 512

// sender sends the entries that the leader lacks.
type sender struct {
	out     *bufio.Writer
	settled time.Time // see settle
	known   map[increment.Key]uint32
	next    uint32 // the number of the next entry
	head    bytes.Buffer

	// These describe the current walk.
	unreadable func(name string, err error) error
	linked     map[uint64]string // first names of files that have several
	files      []uint32          // regular files and symbolic links
	// folders and hardLinks are sent after the freeze.
	folders, hardLinks []entry
}

// WriteIncrement is like Write, but in the protocol of package increment. It reads no file whose key is among keys.
//
// The entries form a plain tar: all directories, then the files in the order in which the leader got them, then the hard links.
// So a restore reads the stored data from front to back, however many backups have added to it.
func WriteIncrement(to *bufio.Writer, keys io.Reader, dir string, frozen func(rest func() error) error) (err error) {
	s := &sender{out: to, unreadable: func(string, error) error { return nil }} // the last walk reports those that remain
	if s.known, s.next, err = increment.ReadKeys(keys); err != nil {
		return err
	}
	if s.settled, err = settle(dir); err != nil {
		return err
	}
	if err := s.sendAhead(dir); err != nil {
		return err
	}
	s.unreadable = readError
	if err := increment.Write(to, increment.Record{Kind: increment.Frozen}); err != nil {
		return err
	}
	if err := frozen(func() error { return s.walk(dir, s.sendFile) }); err != nil {
		return err
	}
	return s.finish()
}

// sendAhead sends the new files while the app runs, so that the freeze is short.
func (s *sender) sendAhead(dir string) error {
	var files, size int64
	err := s.walk(dir, func(e *entry) error {
		files, size = files+1, size+e.stat.Size+padding(e.stat.Size)
		return nil
	})
	if err != nil || files == 0 {
		return err
	}
	if err := increment.Write(s.out, increment.Record{Kind: increment.Expect, N: size}); err != nil {
		return err
	}
	return s.walk(dir, func(e *entry) error {
		// A file that is still changing has to be sent again. If it is large, the leader then has most of its chunks.
		if e.changedAfter(s.settled) && e.stat.Size < increment.LargeBytes {
			return nil
		}
		return s.sendFile(e)
	})
}

// walk lists the entries of dir, and passes the files that the leader lacks to missing.
func (s *sender) walk(dir string, missing func(*entry) error) error {
	s.linked, s.files, s.folders, s.hardLinks = map[uint64]string{}, s.files[:0], s.folders[:0], s.hardLinks[:0]
	return walker{unreadable: s.unreadable, visit: func(e *entry) error {
		if e.is(unix.S_IFDIR) {
			s.folders = append(s.folders, *e)
			return nil
		}
		if e.is(unix.S_IFREG) && e.stat.Nlink > 1 {
			if s.linked[e.stat.Ino] != "" {
				s.hardLinks = append(s.hardLinks, *e)
				return nil
			}
			s.linked[e.stat.Ino] = e.name
		}
		if number, ok := s.known[s.keyOf(e)]; ok {
			s.files = append(s.files, number)
			return nil
		}
		return missing(e)
	}}.walk(dir)
}

// keyOf returns the zero Key for a file that may change again unnoticed.
func (s *sender) keyOf(e *entry) increment.Key {
	if e.changedAfter(s.settled) {
		return increment.Key{}
	}
	stat, text := &e.stat, make([]byte, 0, 256)
	for _, n := range []int64{int64(stat.Ino), stat.Size, stat.Ctim.Nano(), stat.Mtim.Nano(), int64(stat.Mode),
		int64(stat.Uid), int64(stat.Gid)} {
		text = binary.AppendVarint(text, n)
	}
	sum := sha256.Sum256(append(text, e.name...))
	return increment.Key(sum[:])
}

func (s *sender) sendFile(e *entry) error {
	h, err := e.header(nil)
	if err != nil {
		return s.unreadable(e.name, err)
	}
	var content io.Reader = zeros{}
	if h.Size > 0 {
		file, err := e.open()
		if err != nil {
			return s.unreadable(e.name, err)
		}
		defer file.Close()
		content = io.LimitReader(file, h.Size)
	}
	key := s.keyOf(e)
	s.files = append(s.files, s.next)
	if key != (increment.Key{}) {
		s.known[key] = s.next
	}
	return s.sendEntry(key, h, content)
}

func padding(size int64) int64 { return -size & (blockBytes - 1) }

func (s *sender) sendEntry(key increment.Key, h *tar.Header, content io.Reader) error {
	s.head.Reset()
	if err := tar.NewWriter(&s.head).WriteHeader(h); err != nil {
		return readError(h.Name, err)
	}
	if err := s.send(key, s.head.Bytes(), content, h.Size+padding(h.Size)); err != nil {
		return readError(h.Name, err)
	}
	return nil
}

func (s *sender) send(key increment.Key, head []byte, content io.Reader, size int64) error {
	s.next++
	if err := increment.Write(s.out, increment.Record{Kind: increment.Entry, M: int64(len(head)), N: size, Key: key}); err != nil {
		return err
	}
	if _, err := s.out.Write(head); err != nil {
		return err
	}
	_, err := s.out.ReadFrom(padded(content, size))
	return err
}

// finish sends the entries without content, which compress well and need no keys, and the order of all entries.
func (s *sender) finish() error {
	first, folders := int64(s.next), int64(len(s.folders))
	for _, e := range append(s.folders, s.hardLinks...) {
		h, err := e.header(s.linked)
		if err == nil {
			err = s.sendEntry(increment.Key{}, h, zeros{})
		}
		if err != nil {
			return err
		}
	}
	err := s.send(increment.Key{}, make([]byte, 2*blockBytes), zeros{}, 0) // the end of a tar
	use := func(from, count int64) {
		if err == nil {
			err = increment.Write(s.out, increment.Record{Kind: increment.Use, M: from, N: count})
		}
	}
	use(first, folders)
	slices.Sort(s.files)
	for rest := s.files; len(rest) > 0; {
		n := 1
		for n < len(rest) && rest[n] == rest[n-1]+1 {
			n++
		}
		use(int64(rest[0]), int64(n))
		rest = rest[n:]
	}
	use(first+folders, int64(len(s.hardLinks))+1)
	if err != nil {
		return err
	}
	return increment.Write(s.out, increment.Record{Kind: increment.End})
}
