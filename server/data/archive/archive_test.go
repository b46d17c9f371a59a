package archive

import (
	"bytes"
	"errors"
	"io"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"paas/server/data/archive/chunk"
)

// TestRestoresNeverCrossAGap draws archives with gaps, and with branches that two leaders wrote.
func TestRestoresNeverCrossAGap(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		all, logs := Pieces{{Kind: Log, Until: 2}}, []int64{2}
		for until := int64(4); until < 40; until += 2 {
			p := Piece{Kind: rapid.SampledFrom([]Kind{Log, Log, Full}).Draw(t, "kind"), Until: until,
				After: logs[max(0, len(logs)-rapid.IntRange(1, 2).Draw(t, "back"))]}
			if p.Kind == Log {
				logs = append(logs, until)
			}
			if rapid.IntRange(0, 6).Draw(t, "kept") < 6 {
				all = append(all, p)
			}
		}
		for at := range int64(42) {
			moment := time.UnixMilli(at)
			chain := all.For(moment)
			if promised := slices.ContainsFunc(all.Summary().Spans, func(s Span) bool { return !s.From.After(moment) && !s.To.Before(moment) }); promised != (chain != nil) {
				t.Fatalf("at %d: spans %v, pieces %v", at, all.Summary().Spans, chain)
			}
			if chain == nil {
				continue
			}
			end := chain[0].After
			for _, p := range chain[1:] {
				if p.After != end {
					t.Fatalf("a gap in %v", chain)
				}
				end = p.Until
			}
			if chain[0].Kind != Full || chain[0].Until > at || end < at {
				t.Fatalf("%v do not lead to %d", chain, at)
			}
		}
	})
}

func TestOnlyWhatAProvenBackupReplacesExpires(t *testing.T) {
	all := Pieces{{Kind: Log, Until: 1}, {Kind: Full, Until: 2, After: 1}, {Kind: Log, Until: 3, After: 1},
		{Kind: Full, Until: 4, After: 3}, {Kind: Log, Until: 5, After: 3}}
	for _, c := range []struct{ horizon, proven, expired int64 }{{9, 0, 0}, {9, 2, 0}, {3, 4, 0}, {9, 4, 2}} {
		if got := all.Expired(time.UnixMilli(c.horizon), time.UnixMilli(c.proven)); !slices.Equal(got, all[:c.expired]) {
			t.Errorf("%+v: %v", c, got)
		}
	}
}

func TestTheBaseOfABranchDoesNotExpire(t *testing.T) {
	piece := func(kind Kind, after, until int64) Piece { return Piece{Kind: kind, After: after, Until: until} }
	all := Pieces{piece(Log, 0, 10), piece(Full, 10, 15), piece(Log, 10, 100), piece(Log, 100, 110), piece(Full, 110, 115),
		piece(Log, 110, 120), piece(Log, 100, 130), piece(Log, 130, 200), piece(Full, 200, 205), piece(Log, 200, 210)}
	expired := all.Expired(time.UnixMilli(140), time.UnixMilli(205))
	left := slices.DeleteFunc(slices.Clone(all), func(p Piece) bool { return slices.Contains(expired, p) })
	if left.For(time.UnixMilli(180)) == nil {
		t.Errorf("a moment after the horizon needs one of %v", expired)
	}
}

func TestADamagedCopyIsReportedAndReplaced(t *testing.T) {
	own, other := Folder{t.TempDir(), t.TempDir()}, Folder{t.TempDir(), t.TempDir()}
	key, _ := NewKey()
	s, err := NewReplicator(Config{ID: "a", Key: key, Folder: own, Name: "own", Others: func() map[string]Location { return map[string]Location{"other": other} }})
	if err != nil {
		t.Fatal(err)
	}
	add := func(until int64, failure error) error {
		return s.Add(func(w io.Writer) (Piece, error) {
			_, _ = io.WriteString(w, "secret rows")
			return Piece{Kind: Full, Until: until}, failure
		})
	}
	if err := errors.Join(add(1, nil), replicate(t.Context(), s)); err != nil ||
		add(2, io.ErrUnexpectedEOF) == nil || len(s.Pieces()) != 1 {
		t.Fatal(err, s.Pieces())
	}
	file := own.path("a", s.Pieces()[0])
	if stored, err := os.ReadFile(file); err != nil || bytes.Contains(stored, []byte("secret")) {
		t.Fatalf("stored %q, %v", stored, err)
	}
	if err := errors.Join(os.Truncate(file, 100), s.Verify(t.Context(), s.Pieces())); !errors.Is(err, chunk.ErrDamaged) {
		t.Errorf("verify: %v", err)
	}
	var got strings.Builder
	if err := errors.Join(replicate(t.Context(), s), os.RemoveAll(other.Dir),
		s.Read(t.Context(), s.Pieces(), &got)); err != nil || got.String() != "secret rows" {
		t.Errorf("read %q, %v", &got, err)
	}
}
