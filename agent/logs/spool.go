package logs

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"

	"paas/internal/wait"
)

const (
	// A full spool has spoolFiles files. Sent records are removed by deleting whole files.
	spoolFiles = 64
	// recordHead is the size of the header of each record: length and checksum, 4 bytes each.
	recordHead = 8
	// maxRecord is the size limit of a record. A larger length indicates corruption.
	maxRecord = 16 << 20
	// ackName is the file with the number of the first record that was not sent.
	ackName = "sent"
)

// errDamaged means that records are permanently unreadable.
var errDamaged = errors.New("the spool is damaged")

// spool is a queue of records on disk that drops the oldest when it is full. It survives a restart of the process;
// after a power loss, the last seconds may be missing.
type spool struct {
	dir   string
	limit int64         // bytes
	mark  func() []byte // makes the first record of each file

	mu       sync.Mutex
	segments []segment // sorted; the last one is written
	write    *os.File
	next     uint64 // number of the next record
	sent     uint64 // number of the first record that was not sent
	dropped  uint64 // unsent records dropped since the last call of lost
	ack      *os.File
	more     chan struct{} // capacity 1; signaled when a record is added
}

// segment is one file of records.
type segment struct {
	first uint64 // number of its first record
	bytes int64
}

func (s *spool) path(first uint64) string { return filepath.Join(s.dir, fmt.Sprintf("%020d", first)) }

// openSpool opens or creates a spool. Each file begins with the record that mark returns. seen is called for every
// record of the last file, so that the caller can recover its position.
func openSpool(dir string, limit int64, mark func() []byte, seen func([]byte)) (*spool, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("create spool: %w", err)
	}
	s := &spool{dir: dir, limit: limit, mark: mark, more: make(chan struct{}, 1)}
	var err error
	if s.ack, err = os.OpenFile(filepath.Join(dir, ackName), os.O_RDWR|os.O_CREATE, 0o600); err != nil {
		return nil, fmt.Errorf("open spool: %w", err)
	}
	var number [8]byte
	if _, err := s.ack.ReadAt(number[:], 0); err == nil {
		s.sent = binary.BigEndian.Uint64(number[:])
	} else if !errors.Is(err, io.EOF) {
		return nil, errors.Join(fmt.Errorf("open spool: %w", err), s.ack.Close())
	}
	if err := s.load(seen); err != nil {
		return nil, errors.Join(fmt.Errorf("open spool: %w", err), s.close())
	}
	return s, nil
}

// load finds the files and resumes writing after the last complete record.
func (s *spool) load(seen func([]byte)) error {
	files, err := os.ReadDir(s.dir)
	if err != nil {
		return err
	}
	for _, f := range files {
		first, err := strconv.ParseUint(f.Name(), 10, 64)
		info, err2 := f.Info()
		if err == nil && err2 == nil {
			s.segments = append(s.segments, segment{first, info.Size()})
		}
	}
	slices.SortFunc(s.segments, func(a, b segment) int { return strings.Compare(s.path(a.first), s.path(b.first)) })
	if len(s.segments) == 0 {
		return s.begin(s.sent)
	}
	last := &s.segments[len(s.segments)-1]
	if s.write, err = os.OpenFile(s.path(last.first), os.O_RDWR, 0o600); err != nil {
		return err
	}
	s.next, last.bytes = last.first, 0
	for {
		record, err := readRecord(s.write)
		if err != nil {
			break // the end, or a partly written record
		}
		s.next++
		last.bytes += recordHead + int64(len(record))
		seen(record)
	}
	s.sent = min(max(s.sent, s.segments[0].first), s.next)
	if err := s.write.Truncate(last.bytes); err != nil {
		return err
	}
	_, err = s.write.Seek(last.bytes, io.SeekStart)
	return err
}

// begin creates the next file. The caller holds mu or has exclusive access.
func (s *spool) begin(first uint64) error {
	f, err := os.OpenFile(s.path(first), os.O_RDWR|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	if s.write != nil {
		_ = s.write.Close() // its writes have succeeded
	}
	s.write, s.next = f, first
	s.segments = append(s.segments, segment{first: first})
	return s.append(s.mark())
}

func readRecord(r io.Reader) ([]byte, error) {
	var head [recordHead]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return nil, err
	}
	size := binary.BigEndian.Uint32(head[:4])
	if size > maxRecord {
		return nil, errors.New("a record is too long")
	}
	record := make([]byte, size)
	if _, err := io.ReadFull(r, record); err != nil {
		return nil, err
	}
	if crc32.ChecksumIEEE(record) != binary.BigEndian.Uint32(head[4:]) {
		return nil, errors.New("record checksum mismatch")
	}
	return record, nil
}

// add appends a record.
func (s *spool) add(record []byte) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	last := &s.segments[len(s.segments)-1]
	if last.bytes >= s.limit/spoolFiles {
		if err := s.begin(s.next); err != nil {
			return fmt.Errorf("write spool: %w", err)
		}
	}
	if err := s.append(record); err != nil {
		return fmt.Errorf("write spool: %w", err)
	}
	s.trim()
	wait.Notify(s.more)
	return nil
}

// append writes a record to the last file. The caller holds mu or has exclusive access.
func (s *spool) append(record []byte) error {
	if len(record) > maxRecord {
		return fmt.Errorf("a record has %d bytes, more than %d", len(record), maxRecord)
	}
	last := &s.segments[len(s.segments)-1]
	text := make([]byte, recordHead, recordHead+len(record))
	binary.BigEndian.PutUint32(text[:4], uint32(len(record)))
	binary.BigEndian.PutUint32(text[4:], crc32.ChecksumIEEE(record))
	if _, err := s.write.WriteAt(append(text, record...), last.bytes); err != nil {
		return err // the next record overwrites it
	}
	last.bytes += recordHead + int64(len(record))
	s.next++
	return nil
}

// trim removes files that were sent, and the oldest ones of a spool that is full. The caller
// holds mu.
func (s *spool) trim() {
	var all int64
	for _, g := range s.segments {
		all += g.bytes
	}
	for len(s.segments) > 1 && (s.segments[1].first <= s.sent || all > s.limit) {
		if lost := s.segments[1].first; lost > s.sent {
			s.dropped += lost - s.sent
			s.sent = lost
		}
		if err := os.Remove(s.path(s.segments[0].first)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return // the next record tries again
		}
		all -= s.segments[0].bytes
		s.segments = s.segments[1:]
	}
}

// spoolReader reads records in their order.
type spoolReader struct {
	*spool
	file  *os.File
	first uint64 // number of file's first record
	at    uint64 // number of the next record in file
}

// oldest returns the first record that was not sent, with its number; nil if all were. With
// errDamaged, the number is that of the last record that cannot be read: the end of its file.
func (r *spoolReader) oldest() (record []byte, number uint64, err error) {
	want, end, err := r.seek()
	if want == end {
		return nil, 0, nil
	}
	for r.at <= want && err == nil {
		if record, err = readRecord(r.file); err != nil {
			err = fmt.Errorf("%w: %w", errDamaged, err)
		}
		r.at++
	}
	if err != nil {
		r.close()
		return nil, end - 1, fmt.Errorf("read spool: %w", err)
	}
	return record, want, nil
}

// seek opens the file with the first unsent record. It returns that record's number and the number after the file's
// last record. They are equal if everything was sent.
func (r *spoolReader) seek() (want, end uint64, err error) {
	r.mu.Lock() // until the file is open: a full spool removes it
	defer r.mu.Unlock()
	i, end := len(r.segments)-1, r.next
	for ; i > 0 && r.segments[i].first > r.sent; i-- {
		end = r.segments[i].first
	}
	first := r.segments[i].first
	if r.sent == end || r.file != nil && r.first == first && r.at == r.sent {
		return r.sent, end, nil
	}
	r.close()
	r.first, r.at = first, first
	if r.file, err = os.Open(r.path(first)); errors.Is(err, fs.ErrNotExist) {
		err = fmt.Errorf("%w: %w", errDamaged, err)
	}
	return r.sent, end, err
}

func (r *spoolReader) close() {
	if r.file != nil {
		_ = r.file.Close() // it was only read
		r.file = nil
	}
}

// done notes that a record was sent, or cannot be.
func (s *spool) done(number uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if number < s.sent {
		return // it was dropped meanwhile
	}
	s.sent = number + 1
	var text [8]byte
	binary.BigEndian.PutUint64(text[:], s.sent)
	_, _ = s.ack.WriteAt(text[:], 0) // on failure it is sent again, and the server deduplicates it
	s.trim()
}

// skip gives up the records up to a number, the last one of a damaged file. If that file is being
// written, the next record begins another one.
func (s *spool) skip(last uint64) error {
	s.done(last)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.segments[len(s.segments)-1].first > last {
		return nil
	}
	return s.begin(s.next)
}

// lost returns how many records were dropped since it was called last.
func (s *spool) lost() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	n := s.dropped
	s.dropped = 0
	return n
}

func (s *spool) close() error {
	var err error
	if s.write != nil {
		err = s.write.Close()
	}
	return errors.Join(err, s.ack.Close())
}
