package archive

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"syscall"
	"time"

	"paas/cluster"
	"paas/internal/wait"
	"paas/server/data/archive/chunk"
)

// ErrNoIntactCopy is returned for a piece that is damaged or missing in all places.
var ErrNoIntactCopy = errors.New("no intact copy is left")

// withTransferTimeout limits a transfer to a minute, and a second for each 100 KB.
func withTransferTimeout(ctx context.Context, size int64) (context.Context, context.CancelFunc) {
	return context.WithTimeout(ctx, time.Minute+time.Duration(size/100_000)*time.Second)
}

// check writes the file of a piece, and fails if it has another checksum.
func check(ctx context.Context, from Location, id cluster.ArchiveID, p Piece, to io.Writer) error {
	file, err := from.Open(ctx, id, p)
	if err != nil {
		return err
	}
	defer file.Close()
	return copyChecked(to, file, p)
}

// counter counts the bytes that are written to it.
type counter int64

func (c *counter) Write(p []byte) (int, error) {
	*c += counter(len(p))
	return len(p), nil
}

// isLost reports whether a read has failed because of the copy itself, and not because of the way to it.
func isLost(err error) bool {
	return errors.Is(err, chunk.ErrDamaged) || errors.Is(err, fs.ErrNotExist)
}

// noteRead records the result of reading a copy, and explains a failure. A damaged or deleted copy counts as missing, so
// Replicate replaces it.
func (s *Replicator) noteRead(at place, p Piece, err error) error {
	if err == nil {
		return nil
	}
	// Such a pack has to be stored again. A manifest gets the benefit of the doubt, because its packs depend on it.
	if p.Kind == Pack && (errors.Is(err, syscall.EIO) || errors.Is(err, errArchived)) {
		err = fmt.Errorf("%w, which counts as a %w", err, chunk.ErrDamaged)
	}
	s.at(at, func() {
		if _, listed := s.indexOf(p).has(at.bit, p); isLost(err) {
			s.indexOf(p).remove(at.bit, p)
		} else if listed && !errors.Is(err, context.Canceled) {
			at.stale = true
		}
		if errors.Is(err, chunk.ErrDamaged) {
			at.damaged[p] = true
		}
	})
	return fmt.Errorf("%s cannot be read: %w", p.Name(), err)
}

// fromAnyCopy calls read with the places that have a piece, the nearest first, until it succeeds. It then tries the other
// places too: a listing may be late, and the wanted part of a damaged pack may be intact.
func (s *Replicator) fromAnyCopy(p Piece, read func(at place, size int64) error) error {
	var others []place
	var failure, uncertain error
	for _, at := range s.places() {
		size, ok := s.has(at, p)
		if !ok {
			others = append(others, at)
			continue
		}
		if failure = s.noteRead(at, p, read(at, size)); failure == nil {
			return nil
		} else if !isLost(failure) {
			uncertain = failure
		}
	}
	for _, at := range others {
		size, _ := s.has(at, p)
		err := s.noteRead(at, p, read(at, size))
		if err == nil {
			return nil
		}
		listed := false
		s.at(at, func() { listed = !at.listedAt.IsZero() })
		if !isLost(err) && (!listed || at.role >= roleOffsite) {
			uncertain = err
		} else if errors.Is(err, chunk.ErrDamaged) {
			failure = err
		}
	}
	if uncertain != nil {
		return uncertain
	}
	if failure == nil {
		failure = fmt.Errorf("no backup location has %s", p.Name())
	}
	return fmt.Errorf("%w; %w", failure, ErrNoIntactCopy)
}

// bufferedBytes is the size up to which a file from another host is checked in memory. Any other is read twice.
const bufferedBytes = 16 << 20

// open returns an intact copy, and its size.
func (s *Replicator) open(ctx context.Context, p Piece) (file io.ReadCloser, size int64, err error) {
	err = s.fromAnyCopy(p, func(at place, listed int64) (err error) {
		limited, cancel := withTransferTimeout(ctx, listed)
		defer cancel()
		if at.role != roleOwn && listed > 0 && listed <= bufferedBytes {
			content := bytes.NewBuffer(make([]byte, 0, listed))
			err = check(limited, at, s.config.ID, p, content)
			file, size = memoryFile{bytes.NewReader(content.Bytes())}, int64(content.Len())
			return err
		}
		var read counter
		if err = check(limited, at, s.config.ID, p, &read); err == nil {
			file, err = at.Open(ctx, s.config.ID, p)
		}
		size = int64(read)
		return err
	})
	return file, size, err
}

// memoryFile can seek, which lets a bucket's client repeat a request without a copy of its own.
type memoryFile struct{ *bytes.Reader }

func (memoryFile) Close() error { return nil }

// readAttempts is how often a part of a pack is requested. A large restore makes thousands of requests.
const readAttempts = 3

// readPack is a chunk.Source.
func (s *Replicator) readPack(ctx context.Context, name string, offset int64, buf []byte, check func() error) error {
	p, ok := parseName(name)
	if !ok {
		return fmt.Errorf("%.200q is not the name of a pack", name)
	}
	for attempt := 1; ; attempt++ {
		err := s.fromAnyCopy(p, func(at place, _ int64) error {
			ctx, cancel := withTransferTimeout(ctx, 4*int64(len(buf))) // several requests share the connection
			defer cancel()
			if err := at.ReadAt(ctx, s.config.ID, p, buf, offset); err != nil {
				return err
			}
			return check()
		})
		if err == nil || errors.Is(err, ErrNoIntactCopy) || attempt == readAttempts ||
			wait.Sleep(ctx, time.Duration(attempt)*time.Second) != nil {
			return err
		}
	}
}
