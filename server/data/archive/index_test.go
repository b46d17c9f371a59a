package archive

import (
	"context"
	"fmt"
	"maps"
	"runtime"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"paas/cluster"
)

func TestTheIndexAgreesWithOneSetForEachPlace(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var x index
		model := map[placeSet]map[Piece]int64{1: {}, 2: {}, 4: {}}
		piece := rapid.Custom(func(t *rapid.T) Piece {
			return Piece{Kind: rapid.SampledFrom([]Kind{Full, Log}).Draw(t, "kind"),
				Until: rapid.Int64Range(1, 6).Draw(t, "until"), Sum: "0123456789abcdef"}
		})
		for range 30 {
			shared := x.all()
			before := slices.Clone(shared)
			place, p := rapid.SampledFrom([]placeSet{1, 2, 4}).Draw(t, "place"), piece.Draw(t, "piece")
			switch rapid.IntRange(0, 2).Draw(t, "action") {
			case 0:
				x.add(place, p, 1)
				model[place][p] = 1
			case 1:
				x.remove(place, p)
				delete(model[place], p)
			default:
				listing := map[string]int64{"other.txt": 1}
				clear(model[place])
				for _, p := range rapid.SliceOfN(piece, 0, 5).Draw(t, "listing") {
					listing[p.Name()], model[place][p] = 1, 1
				}
				pieces, _ := parseListing(listing)
				x.replace(place, pieces)
			}
			union := map[Piece]int64{}
			for _, has := range model {
				maps.Copy(union, has)
			}
			want, lacks := Pieces(slices.SortedFunc(maps.Keys(union), comparePieces)),
				len(slices.Collect(x.missing(place, cachePolicy{})))
			if !slices.Equal(x.all(), want) || x.bytes(place) != int64(len(model[place])) || lacks != len(want)-len(model[place]) {
				t.Fatalf("the index has %v, want %v", x, model)
			}
			if x.summarize().Log != want.Newest(Log) || !slices.Equal(shared, before) {
				t.Fatal("the summary is out of date, or a list that a reader had has changed")
			}
		}
	})
}

const weekPieces = 7 * 24 * 360

// weekOfLog lists the pieces of a database that changed all the time for a week.
type weekOfLog struct{ Location }

func weekPiece(n int64) Piece {
	at := 1e12 + n*10_000
	return Piece{Kind: Log, Until: at, After: at - 10_000, Cursor: fmt.Sprintf("0000000100000000000000AA.%d.%[1]d", n),
		Sum: "0123456789abcdef"}
}

func (weekOfLog) List(context.Context, cluster.ArchiveID) (map[string]int64, error) {
	sizes := map[string]int64{}
	for n := range int64(weekPieces) {
		p := weekPiece(n)
		sizes[p.Name()] = 1
		if n%(24*360) == 0 {
			sizes[Piece{Kind: Full, Until: p.Until + 1, After: p.Until, Sum: p.Sum}.Name()] = 1
		}
	}
	return sizes, nil
}

// weekReplicator has a week of log on three servers and in a bucket.
func weekReplicator(t testing.TB) *Replicator {
	key, _ := NewKey()
	s, err := NewReplicator(Config{ID: "a", Key: key, Name: "a", Others: func() map[string]Location {
		return map[string]Location{"a": weekOfLog{}, "b": weekOfLog{}, "c": weekOfLog{}, "bucket": Offsite{weekOfLog{}}}
	}})
	if err == nil {
		err = s.Refresh(t.Context())
	}
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// tenSeconds makes the calls that the leader makes in 10 s.
func tenSeconds(ctx context.Context, s *Replicator) {
	for range 5 { // no piece is missing
		_ = s.ReplicateLog(ctx, Servers)
		_ = s.ReplicateLog(ctx, Buckets)
		_ = s.Refresh(ctx)
	}
	_, _ = s.Replicate(ctx)
	for range 2 {
		s.Pieces()
		s.Summary()
		s.Summary()
		s.Copies()
	}
}

func TestAnIdleReplicatorCopiesNoListOfItsPieces(t *testing.T) {
	s := weekReplicator(t)
	if has := s.Summary(); len(has.Spans) != 1 || has.Log != weekPiece(weekPieces-1) {
		t.Fatalf("the replicator has %+v", has)
	}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	tenSeconds(t.Context(), s)
	runtime.ReadMemStats(&after)
	if got := after.TotalAlloc - before.TotalAlloc; got > 100<<10 {
		t.Errorf("10 idle seconds allocate %d bytes", got)
	}
}

// BenchmarkWeekOfLog measures 10 s of the leader's work on an archive, so 100 ms/op would be 1 % of a core.
func BenchmarkWeekOfLog(b *testing.B) {
	s, next := weekReplicator(b), int64(weekPieces)
	b.Run("idle", func(b *testing.B) {
		for b.Loop() {
			tenSeconds(b.Context(), s)
		}
		var m runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&m)
		b.ReportMetric(float64(m.HeapAlloc)/1e6, "heap-MB")
	})
	b.Run("new piece", func(b *testing.B) {
		for ; b.Loop(); next++ {
			for _, place := range s.places() {
				s.stored(place, weekPiece(next), 1)
			}
			tenSeconds(b.Context(), s)
		}
	})
	b.Run("hourly listing", func(b *testing.B) {
		for b.Loop() {
			weekReplicator(b)
		}
	})
}
