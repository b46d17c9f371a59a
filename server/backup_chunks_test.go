package server

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"

	"paas/api/increment"
	"paas/server/data/archive"
	"paas/server/data/archive/chunk"
)

// asIncrement plays a node whose volume is a single entry.
func asIncrement(keys io.Reader, content []byte) ([]byte, error) {
	var out bytes.Buffer
	known, next, err := increment.ReadKeys(keys)
	w, sum := bufio.NewWriter(&out), sha256.Sum256(content)
	number, ok := known[increment.Key(sum[:])]
	if !ok {
		number = next
		_ = increment.Write(w, increment.Record{Kind: increment.Entry, N: int64(len(content)), Key: increment.Key(sum[:])})
		_, _ = w.Write(content)
	}
	err = errors.Join(err, increment.Write(w, increment.Record{Kind: increment.Use, M: int64(number), N: 1}),
		increment.Write(w, increment.Record{Kind: increment.End}), w.Flush())
	return out.Bytes(), err
}

// checkMixedArchive adds a backup of chunks to the archive of a released version, reads both, and removes the new one again.
func checkMixedArchive(t *testing.T, s *archive.Replicator, released string) {
	t.Helper()
	before := slices.Clone(s.Pieces())
	_, err := s.AddChunks(t.Context(), func(w *chunk.Writer) (archive.Piece, error) {
		_, err := io.WriteString(w, "new")
		return archive.Piece{Kind: archive.Full, Until: before.End().UnixMilli() + 1}, err
	})
	var got strings.Builder
	if err := errors.Join(err, s.Sweep(t.Context(), 0), s.Verify(t.Context(), s.Pieces()), s.Read(t.Context(), s.Pieces(), &got),
		s.Remove(t.Context(), s.Pieces()[len(before):])); err != nil || got.String() != released+"new" {
		t.Errorf("old and new backups together hold %d bytes, want %d: %v", got.Len(), len(released)+3, err)
	}
}
