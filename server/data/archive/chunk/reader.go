package chunk

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/klauspost/compress/zstd"
	"golang.org/x/sync/errgroup"
)

const (
	// windowBytes is how much a Reader fetches while it writes the previous window. It exceeds the largest stored chunk.
	windowBytes = 8 << 20
	// A window is fetched with up to maxRequests requests at a time, of at most requestBytes each.
	maxRequests, requestBytes = 6, 2 << 20
)

// ErrDamaged means that the stored bytes have changed.
var ErrDamaged = errors.New("checksum mismatch")

// ErrUndecodable means that a chunk was already wrong when it was encrypted, so that no other copy can help.
var ErrUndecodable = errors.New("a chunk does not match its ID")

// Source fills buf from a pack at an offset, and calls check. If that fails, it tries the pack's other copies.
type Source func(ctx context.Context, pack string, offset int64, buf []byte, check func() error) error

// Reader reads backups.
type Reader struct {
	Keys   *Keys
	Source Source
	// Later, if set, returns the manifest of a later backup, or nil. A chunk without an intact copy is read from that
	// backup, which may have stored it again.
	Later func() *Manifest
}

// window is a part of a stream, with its chunks after decryption.
type window struct {
	extents    Extents
	compressed map[uint32]*[]byte
	buffer     []byte
}

// Read writes the content of a backup. It never writes a wrong byte, but after an error the output is incomplete.
func (r Reader) Read(ctx context.Context, m *Manifest, to io.Writer) error {
	return r.read(ctx, m, m.Data, to)
}

func (r Reader) read(ctx context.Context, m *Manifest, rest Extents, to io.Writer) error {
	decoder, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxMemory(maxStoredBytes))
	if err != nil {
		return err
	}
	defer decoder.Close()
	out := &unpacker{manifest: m, decoder: decoder, namer: r.Keys.namer(), to: to}
	for current, next := new(window), new(window); len(rest)+len(current.extents) > 0; current, next = next, current {
		both, ctx := errgroup.WithContext(ctx)
		both.Go(func() error { return r.fetch(ctx, m, rest, next) })
		both.Go(func() error { return out.write(current) })
		if err := both.Wait(); err != nil {
			return err
		}
		rest = rest[len(next.extents):]
	}
	return nil
}

// wanted is a chunk, and the place for its decrypted bytes.
type wanted struct {
	Chunk
	into *[]byte
}

// fetch fills w with the first of extents. It reads adjacent chunks together.
func (r Reader) fetch(ctx context.Context, m *Manifest, extents Extents, w *window) error {
	w.extents, w.compressed = extents, map[uint32]*[]byte{}
	var chunks []wanted
	size := 0
	for i, e := range extents {
		if w.compressed[e.Chunk] != nil {
			continue
		}
		c := wanted{m.Chunks[e.Chunk], new([]byte)}
		if size+int(c.StoredBytes) > windowBytes {
			w.extents, size = extents[:i], windowBytes // with the full size, later windows can reuse the buffer
			break
		}
		chunks, w.compressed[e.Chunk], size = append(chunks, c), c.into, size+int(c.StoredBytes)
	}
	slices.SortFunc(chunks, func(a, b wanted) int { return cmp.Or(cmp.Compare(a.Pack, b.Pack), cmp.Compare(a.Offset, b.Offset)) })
	w.buffer = slices.Grow(w.buffer[:0], size)[:size]
	requests, ctx := errgroup.WithContext(ctx)
	requests.SetLimit(maxRequests)
	for free := w.buffer; len(chunks) > 0; {
		first, n := chunks[0], 1
		for n < len(chunks) && chunks[n].Pack == first.Pack && int64(chunks[n].Offset) == chunks[n-1].end() &&
			chunks[n].end()-int64(first.Offset) <= requestBytes {
			n++
		}
		run, buf := chunks[:n], free[:chunks[n-1].end()-int64(first.Offset)]
		requests.Go(func() error { return r.fetchOrSalvage(ctx, m, run, buf) })
		chunks, free = chunks[n:], free[len(buf):]
	}
	return requests.Wait()
}

// fetchOrSalvage reads adjacent chunks. If no copy has all of them, it looks for each one separately.
func (r Reader) fetchOrSalvage(ctx context.Context, m *Manifest, run []wanted, buf []byte) error {
	if r.fetchRun(ctx, m, run, buf) == nil {
		return nil
	}
	for _, c := range run {
		if err := r.fetchRun(ctx, m, []wanted{c}, make([]byte, c.StoredBytes)); err != nil && !r.fetchLater(ctx, c) {
			return err
		}
	}
	return nil
}

func (r Reader) fetchLater(ctx context.Context, c wanted) (found bool) {
	if r.Later == nil || ctx.Err() != nil {
		return false
	}
	m := cmp.Or(r.Later(), &Manifest{})
	i := slices.IndexFunc(m.Chunks, func(other Chunk) bool { return other.ID == c.ID })
	return i >= 0 && r.fetchRun(ctx, m, []wanted{{m.Chunks[i], c.into}}, make([]byte, m.Chunks[i].StoredBytes)) == nil
}

func (r Reader) fetchRun(ctx context.Context, m *Manifest, run []wanted, buf []byte) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	return r.Source(ctx, m.Packs[run[0].Pack].Name, int64(run[0].Offset), buf, func() (err error) {
		for _, c := range run {
			sealed := buf[c.Offset-run[0].Offset:][:c.StoredBytes]
			if *c.into, err = r.Keys.cipher.Open(sealed[:0], nil, sealed, c.ID[:]); err != nil {
				return ErrDamaged
			}
		}
		return nil
	})
}

// unpacker writes windows.
type unpacker struct {
	manifest *Manifest
	decoder  *zstd.Decoder
	namer    namer
	to       io.Writer
	id       ID // of the chunk in plain
	plain    []byte
}

func (u *unpacker) write(w *window) (err error) {
	for _, e := range w.extents {
		if c := u.manifest.Chunks[e.Chunk]; c.ID != u.id || len(u.plain) != int(c.Bytes) {
			u.plain, err = u.decoder.DecodeAll(*w.compressed[e.Chunk], u.plain[:0])
			if u.id = u.namer.idOf(u.plain); err != nil || u.id != c.ID || len(u.plain) != int(c.Bytes) {
				return fmt.Errorf("read %s: %w", u.manifest.Packs[c.Pack].Name, ErrUndecodable)
			}
		}
		if _, err := u.to.Write(u.plain[e.Offset:][:e.Bytes]); err != nil {
			return err
		}
	}
	return nil
}
