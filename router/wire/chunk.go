package wire

import (
	"bytes"
	"strconv"
)

const (
	maxChunkLine = 4 << 10
	maxTrailers  = 16 << 10
)

// Chunks decodes a chunked body (RFC 9112, 7.1). The zero value is at the start of a body.
type Chunks struct {
	Left     uint64 // bytes left in the current chunk
	Trailers []byte // the trailer lines that may be forwarded
	state    chunkState
	trailing int // bytes of trailers so far
}

type chunkState uint8

const (
	atSize chunkState = iota
	inData
	afterData
	inTrailers
)

// Next returns the next data in p and the number of bytes consumed. done is set when the body and its trailers are
// complete. Without data or done, it needs more input.
func (c *Chunks) Next(p []byte) (data []byte, used int, done bool, err error) {
	for {
		if c.state == inData {
			n := int(min(c.Left, uint64(len(p)-used)))
			if c.Left -= uint64(n); c.Left == 0 {
				c.state = afterData
			}
			return p[used : used+n], used + n, false, nil
		}
		i := bytes.IndexByte(p[used:], '\n')
		if i < 0 {
			if len(p)-used > maxChunkLine {
				return nil, 0, false, ErrMalformed
			}
			return nil, used, false, nil
		}
		line, _, ok := cutLine(p[used : used+i+1])
		used += i + 1
		if !ok || !all(line, isValue) {
			return nil, 0, false, ErrMalformed
		}
		if done, ok = c.take(line); !ok {
			return nil, 0, false, ErrMalformed
		}
		if done {
			return nil, used, true, nil
		}
	}
}

// take parses a line between chunks.
func (c *Chunks) take(line []byte) (done, ok bool) {
	switch c.state {
	case afterData:
		c.state = atSize
		return false, len(line) == 0
	case inTrailers:
		return len(line) == 0, len(line) == 0 || c.takeTrailer(line)
	}
	size, _, _ := bytes.Cut(line, []byte(";")) // extensions are hop-by-hop
	size = trimRight(size)
	if len(size) == 0 || len(size) > 15 {
		return false, false
	}
	c.Left = 0
	for _, d := range size {
		n := hexDigit(d)
		if n < 0 {
			return false, false
		}
		c.Left = c.Left<<4 | uint64(n)
	}
	c.state = inData
	if c.Left == 0 {
		c.state = inTrailers
	}
	return false, true
}

// takeTrailer keeps a trailer unless it is hop-by-hop or owned by the router. It rejects trailers that change the
// framing or the host (RFC 9110, 6.5.1).
func (c *Chunks) takeTrailer(line []byte) bool {
	i := bytes.IndexByte(line, ':')
	if c.trailing += len(line); i <= 0 || !all(line[:i], isToken) || c.trailing > maxTrailers {
		return false
	}
	switch KindOf(line[:i]) {
	case Plain, Date:
		c.Trailers = append(append(c.Trailers, line...), "\r\n"...)
	case Host, Length, Encoding:
		return false
	}
	return true
}

// hexDigit returns the value of a hexadecimal digit, or -1.
func hexDigit(c byte) int {
	switch {
	case '0' <= c && c <= '9':
		return int(c - '0')
	case 'a' <= c|0x20 && c|0x20 <= 'f':
		return int(c|0x20-'a') + 10
	}
	return -1
}

// AppendChunk writes data, which must not be empty, as a chunk.
func AppendChunk(out, data []byte) []byte {
	out = strconv.AppendUint(out, uint64(len(data)), 16)
	return append(append(append(out, "\r\n"...), data...), "\r\n"...)
}

// AppendLast ends a chunked body. trailers are complete lines.
func AppendLast(out, trailers []byte) []byte {
	return append(append(append(out, "0\r\n"...), trailers...), "\r\n"...)
}
