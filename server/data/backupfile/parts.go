package backupfile

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/fxamacker/cbor/v2"

	"paas/cluster"
)

// A backup with images consists of parts: the state, the git repositories and the images, and
// an end. Each is a head in CBOR and a body in chunks, whose length need not be known before:
//
//	length (4)  head  { length (4)  bytes }  0 (4)
const (
	PartState = "state"
	PartGit   = "git"
	PartImage = "image"
	PartEnd   = "end"

	// maxPartHead and maxChunk limit the bytes allocated for a corrupt length. A head may list many shallow commits.
	maxPartHead = 16 << 20
	maxChunk    = 1 << 20
)

// PartHead describes a part.
type PartHead struct {
	Kind string
	App  cluster.AppName `cbor:",omitempty"` // the owner of a repository
	// Shallow lists the commits at which the history of a shallow repository ends.
	Shallow []string `cbor:",omitempty"`
	Content cluster.Content
	Size    int64 `cbor:",omitempty"` // of the content, in bytes
	Known   bool  `cbor:",omitempty"` // the content came with another image
}

// PartWriter writes parts.
type PartWriter struct {
	io.Writer
	digests map[string]bool // of the pieces of images that were written
}

// NewPartWriter returns a PartWriter that writes to w.
func NewPartWriter(w io.Writer) PartWriter { return PartWriter{w, map[string]bool{}} }

// WritePart adds a part. A nil body is an empty one. It omits the body of a piece that came with another image.
func (p PartWriter) WritePart(h PartHead, body func(io.Writer) error) error {
	if h.Kind == PartImage {
		h.Known = p.digests[h.Content.Digest]
		p.digests[h.Content.Digest] = true
	}
	head, err := cbor.Marshal(h)
	if err != nil {
		return fmt.Errorf("write backup: %w", err)
	}
	if err := p.chunk(head); err != nil {
		return err
	}
	if body != nil && !h.Known {
		if err := body(chunkWriter{p}); err != nil {
			return err
		}
	}
	return p.chunk(nil)
}

func (p PartWriter) chunk(data []byte) error {
	if _, err := p.Write(binary.BigEndian.AppendUint32(nil, uint32(len(data)))); err != nil {
		return err
	}
	_, err := p.Write(data)
	return err
}

// chunkWriter writes a part's body.
type chunkWriter struct{ to PartWriter }

func (c chunkWriter) Write(data []byte) (n int, err error) {
	for n < len(data) && err == nil {
		next := data[n:min(len(data), n+maxChunk)]
		if err = c.to.chunk(next); err == nil {
			n += len(next)
		}
	}
	return n, err
}

// partReader reads parts.
type partReader struct {
	from    io.Reader
	left    uint32 // of the chunk that is being read
	open    bool   // the body has not ended yet
	failure error  // of the last Read that has failed
}

// next skips the rest of the current part and returns the next head. Read then returns its body.
func (p *partReader) next() (h PartHead, err error) {
	if _, err := io.Copy(io.Discard, p); err != nil {
		return h, err
	}
	size, err := p.length(maxPartHead)
	if err != nil {
		return h, err
	}
	data := make([]byte, size)
	if _, err := io.ReadFull(p.from, data); err != nil {
		return h, tooShort(err)
	}
	p.open = true
	if err := cbor.Unmarshal(data, &h); err != nil {
		return h, Damaged("part of it cannot be read").Wrap(err)
	}
	return h, nil
}

// Read reads the body of the current part.
func (p *partReader) Read(b []byte) (int, error) {
	if p.open && p.left == 0 {
		size, err := p.length(maxChunk)
		if err != nil {
			p.failure = err
			return 0, err
		}
		p.left, p.open = size, size > 0
	}
	if !p.open {
		return 0, io.EOF
	}
	n, err := p.from.Read(b[:min(len(b), int(p.left))])
	p.left -= uint32(n)
	if err != nil && (n == 0 || !errors.Is(err, io.EOF)) {
		p.failure = tooShort(err)
		return n, p.failure
	}
	return n, nil
}

func (p *partReader) length(most uint32) (uint32, error) {
	var size [4]byte
	if _, err := io.ReadFull(p.from, size[:]); err != nil {
		return 0, tooShort(err)
	}
	n := binary.BigEndian.Uint32(size[:])
	if n > most {
		return 0, Damaged("one of its parts is too large")
	}
	return n, nil
}

// tooShort turns io.EOF into io.ErrUnexpectedEOF.
func tooShort(err error) error {
	if errors.Is(err, io.EOF) {
		return io.ErrUnexpectedEOF
	}
	return err
}

// Damaged returns the error for a backup that cannot be used.
func Damaged(why string) *cluster.Error {
	return cluster.Invalid("backup", "the backup is not usable").Because("%s", why)
}
