package registry

import (
	"bytes"
	"context"
	"encoding/binary"
	"hash/crc32"
	"io"
	"runtime"
	"sync"

	"github.com/klauspost/compress/flate"
)

const (
	// blockBytes is the size of the parts of a layer that are compressed independently.
	blockBytes = 1 << 20
	// maxBlocks limits the blocks of a layer in memory, at about 3 MB each. More would only wait for its reader.
	maxBlocks = 4
	// compressionLevel takes a fifth of the CPU time of Docker's gzip on Debian with Python, for 11% more bytes.
	compressionLevel = 2
)

// The fixed parts of a gzip stream (RFC 1952 and 1951): a header without name and time, and an empty last block.
const (
	gzipHeader = "\x1f\x8b\x08\x00\x00\x00\x00\x00\x00\xff"
	lastBlock  = "\x03\x00"
)

// compress writes a layer as one gzip stream, using several CPUs. The output depends only on the layer's bytes, so all
// nodes of one version store a layer under the same digest.
func compress(ctx context.Context, to io.Writer, layer Layer) error {
	if _, err := io.WriteString(to, gzipHeader); err != nil {
		return err
	}
	c := &compressor{to: to, canceled: ctx.Err, ring: make([]block, min(runtime.GOMAXPROCS(0)+1, maxBlocks))}
	defer func() {
		for i := range c.ring {
			c.ring[i].running.Wait()
		}
	}()
	if err := layer(c); err != nil {
		return err
	}
	for range c.ring {
		if err := c.advance(); err != nil {
			return err
		}
	}
	_, err := to.Write(binary.LittleEndian.AppendUint32(binary.LittleEndian.AppendUint32([]byte(lastBlock), c.crc), c.size))
	return err
}

// compressor fills one block of its ring while the others are compressed.
type compressor struct {
	to        io.Writer
	canceled  func() error
	ring      []block
	current   int
	crc, size uint32
}

type block struct {
	in, out bytes.Buffer
	deflate *flate.Writer
	running sync.WaitGroup
}

func (c *compressor) Write(p []byte) (n int, err error) {
	c.crc, c.size = crc32.Update(c.crc, crc32.IEEETable, p), c.size+uint32(len(p))
	for n < len(p) && err == nil {
		in := &c.ring[c.current].in
		part := p[n:min(len(p), n+blockBytes-in.Len())]
		in.Write(part)
		n += len(part)
		if in.Len() == blockBytes {
			err = c.advance()
		}
	}
	return n, err
}

// advance starts to compress the current block, and writes out the oldest one to reuse it.
func (c *compressor) advance() error {
	if err := c.canceled(); err != nil {
		return err
	}
	if b := &c.ring[c.current]; b.in.Len() > 0 {
		b.running.Go(b.compress)
	}
	c.current = (c.current + 1) % len(c.ring)
	oldest := &c.ring[c.current]
	oldest.running.Wait()
	_, err := oldest.out.WriteTo(c.to)
	return err
}

// compress moves in to out, which ends at a byte boundary. Nothing can fail: the level is valid, and both are in memory.
func (b *block) compress() {
	if b.deflate == nil {
		b.deflate, _ = flate.NewWriter(nil, compressionLevel)
	}
	b.deflate.Reset(&b.out)
	_, _ = b.in.WriteTo(b.deflate)
	_ = b.deflate.Flush()
}
