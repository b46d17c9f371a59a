package chunk

import (
	"cmp"
	"context"
	"slices"
	"sync"

	"github.com/restic/chunker"
)

// Chunks have about 256 KiB, a sixth of restic's, because databases change a few pages in many places.
const (
	minChunkBytes = 128 << 10
	averageBits   = 17
	maxChunkBytes = 1 << 20
)

// Config configures Write.
type Config struct {
	Keys *Keys
	Sink Sink
	// Hurry, if set, is called at most once, before an app may be frozen. From then on, that app waits for Sink.
	Hurry func()
	// Base is the previous backup, or nil. Intact reports whether one of its packs can be relied on, and Source reads those.
	Base   *Manifest
	Intact func(pack string) bool
	Source Source
}

// Writer receives the content of one backup, either through Write or through an Increment. It is not safe for
// concurrent use.
type Writer struct {
	config   Config
	packer   *packer
	failure  func() error
	namer    namer
	splitter *chunker.BaseChunker // nil until the pending chunk is large enough to end
	pending  *job
	hurried  bool

	reusable []bool        // by the position in Base.Packs
	known    map[ID]uint32 // positions in Base.Chunks, which the new chunks continue
	count    uint32

	// source is the base's data, the base's list of entries, and all that was written. The backup is a selection from it.
	source        stream
	data, entries []span
}

// Write stores what fill writes, except for the chunks that the base has. All packs of the result are stored when it returns.
func Write(ctx context.Context, c Config, fill func(*Writer) error) (*Manifest, error) {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	p, err := newPacker(c.Keys, c.Sink)
	if err != nil {
		return nil, err
	}
	c.Base = cmp.Or(c.Base, &Manifest{})
	w := &Writer{config: c, packer: p, failure: func() error { return context.Cause(ctx) }, namer: c.Keys.namer(),
		pending: p.newJob(), reusable: c.Base.reusable(c.Intact), known: map[ID]uint32{}, count: uint32(len(c.Base.Chunks))}
	for i, stored := range c.Base.Chunks {
		if w.reusable[stored.Pack] {
			w.known[stored.ID] = uint32(i)
		}
	}
	w.source.add(c.Base.Data...)
	w.source.add(c.Base.Entries...)

	var packing sync.WaitGroup
	packing.Go(func() { p.run(ctx, fail) })
	if err := fill(w); err != nil {
		fail(err)
	}
	w.cut()
	close(p.jobs)
	packing.Wait()
	if err := w.failure(); err != nil {
		return nil, err
	}
	return w.manifest(), nil
}

// Write appends p to the backup.
func (w *Writer) Write(p []byte) (int, error) {
	w.data = appendSpan(w.data, span{w.offset(), w.offset() + int64(len(p))})
	if err := w.add(p); err != nil {
		return 0, err
	}
	return len(p), nil
}

func (w *Writer) hurry() {
	if !w.hurried && w.config.Hurry != nil {
		w.config.Hurry()
	}
	w.hurried = true
}

// offset returns the position of the next byte in source.
func (w *Writer) offset() int64 { return w.source.size() + int64(len(w.pending.plain)) }

// add appends p to source.
func (w *Writer) add(p []byte) error {
	for len(w.pending.plain)+len(p) >= minChunkBytes {
		if w.splitter == nil {
			if err := w.startScan(); err != nil {
				return err
			}
		}
		n := w.splitter.NextSplitPoint(p)
		if n < 0 {
			break
		}
		w.pending.plain, p = append(w.pending.plain, p[:n]...), p[n:]
		w.cut()
	}
	w.pending.plain = append(w.pending.plain, p...)
	return w.failure()
}

// startScan shows the splitter the beginning of the pending chunk, which is too short to end.
func (w *Writer) startScan() error {
	polynomial, err := w.config.Keys.polynomial()
	if err != nil {
		return err
	}
	w.splitter = chunker.NewBase(polynomial, chunker.WithBaseBoundaries(minChunkBytes, maxChunkBytes),
		chunker.WithBaseAverageBits(averageBits))
	w.splitter.NextSplitPoint(w.pending.plain)
	return nil
}

// cut ends the pending chunk.
func (w *Writer) cut() {
	j := w.pending
	if len(j.plain) == 0 {
		return
	}
	j.id, w.splitter = w.namer.idOf(j.plain), nil
	number, stored := w.known[j.id]
	if !stored {
		number, w.known[j.id] = w.count, w.count
		w.count++
	}
	w.source.add(Extent{Chunk: number, Bytes: uint32(len(j.plain))})
	if stored {
		j.plain = j.plain[:0]
		return
	}
	w.packer.add(j)
	w.pending = w.packer.newJob()
}

func (w *Writer) manifest() *Manifest {
	base := w.config.Base
	for i := range w.packer.chunks {
		w.packer.chunks[i].Pack += uint32(len(base.Packs))
	}
	m := &Manifest{Packs: slices.Concat(base.Packs, w.packer.packs), Chunks: slices.Concat(base.Chunks, w.packer.chunks),
		Data: slices.Collect(w.source.slice(w.data...)), Entries: slices.Collect(w.source.slice(w.entries...))}
	m.prune()
	return m
}
