package chunk

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/fxamacker/cbor/v2"
)

// Manifest describes one backup. It refers only to packs, never to another manifest.
type Manifest struct {
	Packs  []Pack  `cbor:"1,keyasint"`
	Chunks []Chunk `cbor:"2,keyasint"`
	// Data is the content of the backup.
	Data Extents `cbor:"3,keyasint"`
	// Entries lists the keys and sizes of the parts of Data, if it was written as an Increment. No restore needs it.
	Entries Extents `cbor:"4,keyasint,omitempty"`
}

// Pack is a file of chunks.
type Pack struct {
	_     struct{} `cbor:",toarray"`
	Name  string
	Bytes int64
}

// Chunk locates a chunk in Manifest.Packs.
type Chunk struct {
	_                         struct{} `cbor:",toarray"`
	ID                        ID
	Pack, Offset, StoredBytes uint32
	// Bytes is the size of its content.
	Bytes uint32
}

// Extent is a part of the content of one of Manifest.Chunks.
type Extent struct {
	_                    struct{} `cbor:",toarray"`
	Chunk, Offset, Bytes uint32
}

// Extents is a stream of bytes.
type Extents []Extent

// Bytes returns the size of the stream.
func (all Extents) Bytes() (sum int64) {
	for _, e := range all {
		sum += int64(e.Bytes)
	}
	return sum
}

// Encode returns the stored form of m.
func (m *Manifest) Encode() ([]byte, error) { return cbor.Marshal(m) }

// maxStoredBytes is more than a chunk can take after compression and encryption.
const maxStoredBytes = 2 * maxChunkBytes

// Decode is the inverse of Encode. All references in its result are in range.
func Decode(encoded []byte) (*Manifest, error) {
	mode, err := cbor.DecOptions{MaxArrayElements: math.MaxInt32}.DecMode()
	m := &Manifest{}
	if err == nil {
		err = mode.Unmarshal(encoded, m)
	}
	if err != nil {
		return nil, fmt.Errorf("decode a manifest: %w", err)
	}
	badChunk := func(c Chunk) bool {
		return int64(c.Pack) >= int64(len(m.Packs)) || c.Bytes == 0 || c.Bytes > maxChunkBytes || c.StoredBytes > maxStoredBytes ||
			c.end() > m.Packs[c.Pack].Bytes
	}
	badExtent := func(e Extent) bool {
		return int64(e.Chunk) >= int64(len(m.Chunks)) || e.Bytes == 0 || int64(e.Offset)+int64(e.Bytes) > int64(m.Chunks[e.Chunk].Bytes)
	}
	if slices.ContainsFunc(m.Chunks, badChunk) || slices.ContainsFunc(m.Data, badExtent) || slices.ContainsFunc(m.Entries, badExtent) {
		return nil, errors.New("decode a manifest: a reference is out of range")
	}
	return m, nil
}

func (c Chunk) end() int64 { return int64(c.Offset) + int64(c.StoredBytes) }

// prune removes the chunks and packs that no extent uses.
func (m *Manifest) prune() {
	all := *m
	m.Packs, m.Chunks = nil, nil
	packs, chunks := make([]uint32, len(all.Packs)), make([]uint32, len(all.Chunks)) // the new positions, plus 1
	for _, extents := range []Extents{m.Data, m.Entries} {
		for i, e := range extents {
			c := all.Chunks[e.Chunk]
			if packs[c.Pack] == 0 {
				m.Packs = append(m.Packs, all.Packs[c.Pack])
				packs[c.Pack] = uint32(len(m.Packs))
			}
			c.Pack = packs[c.Pack] - 1
			if chunks[e.Chunk] == 0 {
				m.Chunks = append(m.Chunks, c)
				chunks[e.Chunk] = uint32(len(m.Chunks))
			}
			extents[i].Chunk = chunks[e.Chunk] - 1
		}
	}
}

// Each backup ends with a pack that is not full. If more than maxSmallPacks are below smallPackBytes, they are merged.
const maxSmallPacks, smallPackBytes = 32, packBytes / 8

// reusable reports for each pack whether the next backup may refer to it. That backup stores again what it needs from the
// others, which replaces damaged, mostly unused and small packs without downloading them.
func (m *Manifest) reusable(intact func(pack string) bool) []bool {
	used := make([]uint32, len(m.Chunks))
	for _, extents := range []Extents{m.Data, m.Entries} {
		for _, e := range extents {
			used[e.Chunk] = min(used[e.Chunk]+e.Bytes, m.Chunks[e.Chunk].Bytes)
		}
	}
	live, small := make([]int64, len(m.Packs)), 0
	for i, c := range m.Chunks {
		live[c.Pack] += int64(c.StoredBytes) * int64(used[i]) / int64(c.Bytes)
	}
	for _, p := range m.Packs {
		if p.Bytes < smallPackBytes {
			small++
		}
	}
	reusable := make([]bool, len(m.Packs))
	for i, p := range m.Packs {
		reusable[i] = 2*live[i] >= p.Bytes && (small <= maxSmallPacks || p.Bytes >= smallPackBytes) && intact(p.Name)
	}
	return reusable
}
