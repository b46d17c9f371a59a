package wire

import (
	"bytes"
	"sync"
)

// Sizes of pooled buffers. Most heads and responses fit in a small one.
const (
	Small = 4 << 10
	Big   = 36 << 10 // a head of 32 KiB, plus the slack that net/http allows
)

// BufferPool lends buffers. Slices of a buffer must not be used after it was put back. The zero
// value is ready; it is safe for concurrent use.
type BufferPool struct {
	// Poison fills returned buffers with garbage, so that tests detect a use after Put or a double Put. It must be set
	// before the first use.
	Poison     bool
	small, big sync.Pool
}

// Small lends a buffer of Small bytes.
func (l *BufferPool) Small() []byte {
	if p, ok := l.small.Get().(*[Small]byte); ok {
		return l.fresh(p[:])
	}
	return new([Small]byte)[:]
}

// Big lends a buffer of Big bytes.
func (l *BufferPool) Big() []byte {
	if p, ok := l.big.Get().(*[Big]byte); ok {
		return l.fresh(p[:])
	}
	return new([Big]byte)[:]
}

// Put returns a buffer to the pool, whatever its length. It ignores buffers of other capacities.
func (l *BufferPool) Put(p []byte) {
	if c := cap(p); l.Poison && (c == Small || c == Big) {
		poison(p[:c])
	}
	switch cap(p) {
	case Small:
		l.small.Put((*[Small]byte)(p[:Small]))
	case Big:
		l.big.Put((*[Big]byte)(p[:Big]))
	}
}

const garbage = 0xdb

// fresh marks a buffer as lent again.
func (l *BufferPool) fresh(p []byte) []byte {
	if l.Poison {
		p[0] = 0
	}
	return p
}

func poison(p []byte) {
	if bytes.Count(p, []byte{garbage}) == len(p) {
		panic("a buffer was put back twice")
	}
	for i := range p {
		p[i] = garbage
	}
}
