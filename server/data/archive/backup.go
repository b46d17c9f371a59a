package archive

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"paas/internal/wait"
	"paas/server/data/archive/chunk"
)

// AddChunks is like Add for a full backup, but it stores only the chunks that the previous one lacks. Packs that exceed the
// server's cache go directly to the Offsite place. It returns the size of the new files.
func (s *Replicator) AddChunks(ctx context.Context, fill func(*chunk.Writer) (Piece, error)) (addedBytes int64, err error) {
	if err := s.packing.Acquire(ctx); err != nil {
		return 0, err
	}
	defer s.packing.Release()
	var p Piece
	sink := &packSink{Replicator: s, patience: maxUploadsWait, hurried: make(chan struct{})}
	config := chunk.Config{Keys: s.chunkKeys, Sink: sink.store, Source: s.readPack, Base: s.newestManifest(ctx, 0),
		Intact: s.intactPacks(), Hurry: func() { close(sink.hurried) }}
	m, err := chunk.Write(ctx, config, func(w *chunk.Writer) (err error) {
		p, err = fill(w)
		return err
	})
	var encoded []byte
	if err == nil {
		encoded, err = m.Encode()
	}
	if err != nil {
		sink.discard(ctx)
		return 0, err
	}
	p.Chunked = true
	p, size, err := s.writeFile(seal, func(w io.Writer) (Piece, error) {
		_, err := w.Write(encoded)
		return p, err
	})
	if err != nil {
		return 0, err // the file may exist anyway, so Sweep decides on the packs
	}
	for _, at := range s.places() {
		s.noteCopy(ctx, at, Pack, nil)
	}
	s.keepOutline(p, m)
	s.stored(s.places()[0], p, size)
	return sink.bytes + size, nil
}

// intactPacks returns a function that reports whether a pack is in a place that will keep it.
func (s *Replicator) intactPacks() func(name string) bool {
	keeping := withRole(s.places(), roleOwn, roleServer, roleOffsite)
	return func(name string) bool {
		p, _ := parseName(name) // no place has a pack with another name
		s.mu.Lock()
		defer s.mu.Unlock()
		return s.intact(p, keeping) && !s.mayBeDamaged(p)
	}
}

// packSink stores the packs of one backup.
type packSink struct {
	*Replicator
	written           Pieces
	bytes, localBytes int64
	// offsiteFailed is set after a failed upload, so that the following packs do not wait for the same failure.
	offsiteFailed bool
	// patience is how much longer the backup waits for uploads while the disk has spare room.
	patience time.Duration
	// hurried is closed when an app may be frozen until the backup has read its files.
	hurried chan struct{}
}

// uploadAttempts is how often a pack is sent to the Offsite place if the server's disk has no room for it.
const uploadAttempts = 5

func (k *packSink) store(ctx context.Context, content []byte) (string, error) {
	sum := newSum(Pack)
	sum.Write(content)
	p := Piece{Kind: Pack, Until: time.Now().UnixMilli(), Sum: sumOf(sum)}
	k.written, k.bytes = append(k.written, p), k.bytes+int64(len(content))
	places := k.places()
	offsite := slices.IndexFunc(places, func(at place) bool { return at.role == roleOffsite })
	if offsite >= 0 && k.localBytes+int64(len(content)) > k.cacheBytes() && k.bypassDisk(ctx, places[offsite], p, content) {
		return p.Name(), nil
	}
	size, failure := k.config.Folder.write(k.config.ID, &p, reserveFor, func(w io.Writer) error {
		_, err := w.Write(content)
		return err
	})
	if failure == nil {
		k.localBytes += size
		k.stored(places[0], p, size)
	}
	if failure == nil || offsite < 0 {
		return p.Name(), failure
	}
	for attempt := 1; ; attempt++ {
		err := k.upload(ctx, places[offsite], p, content)
		if err == nil {
			k.offsiteFailed = false
			return p.Name(), nil
		}
		if attempt == uploadAttempts || wait.Sleep(ctx, wait.Delay(time.Second, time.Minute, attempt)) != nil {
			k.noteCopy(ctx, places[offsite], Pack, err)
			return "", errors.Join(failure, fmt.Errorf("%s: %w", places[offsite].name, err))
		}
	}
}

// A slow bucket must not make a backup exceed its time limit. So these limit the wait for one upload and for all, after which
// packs stay on the disk until Replicate.
const maxUploadWait, maxUploadsWait = 10 * time.Second, 30 * time.Minute

// bypassDisk tries to store a pack only off-site. It gives up as soon as an app may be frozen.
func (k *packSink) bypassDisk(ctx context.Context, offsite place, p Piece, content []byte) (stored bool) {
	select {
	case <-k.hurried:
		return false
	default:
	}
	ctx, abort := context.WithCancel(ctx)
	defer abort()
	go func() {
		wait.For(ctx, k.hurried)
		abort()
	}()
	if k.config.Folder.SpareBytes() < int64(len(content)) {
		k.offsiteFailed = k.offsiteFailed || k.upload(ctx, offsite, p, content) != nil
		return !k.offsiteFailed
	}
	if k.patience <= 0 {
		return false
	}
	limited, cancel := context.WithTimeout(ctx, maxUploadWait)
	defer cancel()
	began := time.Now()
	err := k.upload(limited, offsite, p, content)
	k.patience -= time.Since(began)
	if err != nil {
		k.patience = 0
	}
	return err == nil
}

func (k *packSink) upload(ctx context.Context, to place, p Piece, content []byte) error {
	ctx, cancel := withTransferTimeout(ctx, int64(len(content)))
	defer cancel()
	err := to.Put(ctx, k.config.ID, p, bytes.NewReader(content), int64(len(content)))
	if err == nil {
		k.stored(to, p, int64(len(content)))
	}
	return err
}

// discardTime limits the cleanup after a failed backup.
const discardTime = 5 * time.Second

// discard deletes the packs of a failed backup, so that its retries do not fill the disk. No manifest names them.
func (k *packSink) discard(ctx context.Context) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), discardTime)
	defer cancel()
	_ = k.Remove(ctx, k.written) // Sweep finds the rest
}
