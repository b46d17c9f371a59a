package chunk

import (
	"context"
	"runtime"
	"slices"
	"sync"

	"github.com/klauspost/compress/zstd"
	"golang.org/x/sync/errgroup"
)

const (
	// packBytes is the size at which a pack is full. A backup has two in memory, and a bucket takes one in a single request.
	packBytes = 4 << 20
	// maxSealing is the number of chunks that wait for their compression.
	maxSealing = 4
)

// Sink stores a pack, and returns its name. It must not keep content.
type Sink func(ctx context.Context, content []byte) (name string, err error)

// job is a chunk on its way into a pack.
type job struct {
	id            ID
	plain, sealed []byte
	ready         sync.WaitGroup // done when sealed is set
}

// packer compresses and encrypts chunks in parallel, and stores them in their order.
type packer struct {
	keys    *Keys
	sink    Sink
	encoder *zstd.Encoder
	jobs    chan *job
	spare   sync.Pool // of *job

	// packs and chunks are the result of run.
	packs  []Pack
	chunks []Chunk
}

func newPacker(keys *Keys, sink Sink) (*packer, error) {
	// Without the last option, this level would not compress hexadecimal and base64 text.
	encoder, err := zstd.NewWriter(nil, zstd.WithEncoderConcurrency(min(runtime.GOMAXPROCS(0), maxSealing)),
		zstd.WithWindowSize(maxChunkBytes), zstd.WithLowerEncoderMem(true), zstd.WithEncoderCRC(false),
		zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithAllLitEntropyCompression(true))
	return &packer{keys: keys, sink: sink, encoder: encoder, jobs: make(chan *job, maxSealing),
		spare: sync.Pool{New: func() any { return &job{} }}}, err
}

func (p *packer) newJob() *job {
	j := p.spare.Get().(*job)
	j.plain = j.plain[:0]
	return j
}

// add takes over j.
func (p *packer) add(j *job) {
	j.ready.Go(func() {
		j.sealed = p.encoder.EncodeAll(j.plain, j.sealed[:0])
		j.sealed = p.keys.cipher.Seal(j.sealed[:0], nil, j.sealed, j.id[:])
	})
	p.jobs <- j
}

// run stores chunks until jobs is closed. It passes an error to fail, which must end ctx, and then discards the rest.
func (p *packer) run(ctx context.Context, fail func(error)) {
	var filling, storing []byte
	var storer errgroup.Group
	storer.SetLimit(1)
	var number uint32
	store := func() {
		content := filling
		storer.Go(func() error { // it waits until the other buffer is free
			if ctx.Err() != nil {
				return nil
			}
			name, err := p.sink(ctx, content)
			p.packs = append(p.packs, Pack{Name: name, Bytes: int64(len(content))})
			if err != nil {
				fail(err)
			}
			return nil
		})
		filling, storing, number = storing[:0], filling, number+1
	}
	for j := range p.jobs {
		j.ready.Wait()
		if len(filling)+len(j.sealed) > packBytes {
			store()
		}
		if len(filling) > minChunkBytes && cap(filling) < packBytes {
			filling = slices.Grow(filling, packBytes-len(filling))
		}
		p.chunks = append(p.chunks, Chunk{ID: j.id, Pack: number, Offset: uint32(len(filling)),
			StoredBytes: uint32(len(j.sealed)), Bytes: uint32(len(j.plain))})
		filling = append(filling, j.sealed...)
		p.spare.Put(j)
	}
	if len(filling) > 0 {
		store()
	}
	_ = storer.Wait() // errors went to fail
}
