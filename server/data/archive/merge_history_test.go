package archive

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"

	"paas/cluster"
	"paas/server/data/archive/chunk"
)

// frameOf returns a zstd frame with one raw block of under 256 bytes (RFC 8878, section 3.1.1). An encoder for each piece would
// take most of a test's time.
func frameOf(text string) []byte {
	block := len(text)<<3 | 1
	return append([]byte{0x28, 0xb5, 0x2f, 0xfd, 0x20, byte(len(text)), byte(block), byte(block >> 8), 0}, text...)
}

// contentOf is what the tests store in a piece.
func contentOf(p Piece) string { return fmt.Sprintln(p.Kind, p.After, p.Until) }

func contentOfAll(pieces Pieces) (text string) {
	for _, p := range pieces {
		text += contentOf(p)
	}
	return text
}

// addLog adds a log piece that ends now.
func (w *world) addLog(after int64) Piece {
	w.newest = max(w.newest+1, time.Now().UnixMilli())
	p, size, err := w.writeFile(encrypt, func(to io.Writer) (Piece, error) {
		p := Piece{Kind: Log, After: after, Until: w.newest, Cursor: fmt.Sprintf("1.%d-abc", w.newest)}
		_, err := to.Write(frameOf(contentOf(p)))
		return p, err
	})
	w.must(err)
	w.stored(w.places()[0], p, size)
	return p
}

// addFull adds a full backup that begins at the newest log piece, and calls meanwhile before it ends.
func (w *world) addFull(meanwhile func()) Piece {
	_, err := w.AddChunks(context.Background(), func(to *chunk.Writer) (Piece, error) {
		p := Piece{Kind: Full, After: w.Summary().Log.Until}
		meanwhile()
		w.newest = max(w.newest+1, time.Now().UnixMilli())
		p.Until = w.newest
		_, err := io.WriteString(to, contentOf(p))
		return p, err
	})
	w.must(err)
	return w.Summary().Full
}

// sharedFate is a server whose writes fail when those of the bucket do, as if the leader had crashed.
type sharedFate struct {
	Location
	bucket *flakyBucket
}

func (f sharedFate) Put(ctx context.Context, id cluster.ArchiveID, p Piece, from io.Reader, size int64) error {
	return f.bucket.request(ctx, func() error { return f.Location.Put(ctx, id, p, from, size) })
}

func (f sharedFate) Remove(ctx context.Context, id cluster.ArchiveID, p Piece) error {
	return f.bucket.request(ctx, func() error { return f.Location.Remove(ctx, id, p) })
}

// logHistory is a world with a database, and all pieces as they were written.
type logHistory struct {
	*world
	draw    *rapid.T
	written Pieces
}

func (h *logHistory) choose(label string, n int) int {
	return rapid.IntRange(0, n-1).Draw(h.draw, label)
}

func (h *logHistory) lead(n int) {
	h.elect(n)
	h.merger.unmerged = 3
	usual := h.config.Others
	h.config.Others = func() map[string]Location {
		others := usual()
		for name, l := range others {
			if name != "bucket" {
				others[name] = sharedFate{l, h.bucket}
			}
		}
		return others
	}
}

// write continues the log for some time. It may begin with a gap, or branch off at any earlier piece.
func (h *logHistory) write() {
	after := h.Summary().Log.Until
	switch logs := slices.DeleteFunc(slices.Clone(h.Pieces()), func(p Piece) bool { return p.Kind != Log }); h.choose("beginning", 8) {
	case 6:
		after = 0
	case 7: // a real branch begins among the unmerged pieces; an earlier one stands for a branch that the leader learns of late
		if len(logs) > 0 && h.bucket.deletedLogs() == 0 {
			after = logs[len(logs)-1-h.choose("steps back", len(logs))].Until
		}
	}
	for range 12 + h.choose("pieces", 10) {
		time.Sleep(4 * time.Minute)
		p := h.addLog(after)
		after, h.written = p.Until, append(h.written, p)
	}
}

func (b *flakyBucket) deletedLogs() (count int) {
	for name, o := range b.objects {
		if p, _ := parseName(name); p.Kind == Log && !o.deleted.IsZero() {
			count++
		}
	}
	return count
}

func (h *logHistory) backUp() {
	full := h.addFull(func() {
		if h.choose("the backup is slow", 3) == 2 {
			h.write()
			h.passHours()
		}
	})
	h.written = append(h.written, full, h.addLog(h.Summary().Log.Until))
}

// maintain is one pass of the leader's loops.
func (h *logHistory) maintain() error {
	ctx := context.Background()
	err := errors.Join(h.Refresh(ctx), h.ReplicateLog(ctx, Everywhere), replicate(ctx, h.Replicator), h.Evict(ctx))
	if h.alone {
		return err
	}
	_, unmerged := h.Merge(ctx)
	return errors.Join(err, unmerged)
}

func (h *logHistory) passHours() {
	for range 3 {
		_ = h.maintain()
		time.Sleep(listAgain + time.Minute)
	}
}

// crash ends the leader after any number of requests.
func (h *logHistory) crash() {
	h.bucket.failAfter, h.bucket.losesResponses = h.choose("requests until the crash", 60), h.choose("loses responses", 2) == 1
	h.passHours()
	h.bucket.failAfter, h.alone = -1, h.choose("the other server is down", 4) == 3
	h.lead(h.choose("leader", 2))
}

func (h *logHistory) drawMoment() time.Time {
	return h.written[h.choose("piece", len(h.written))].Time().Add(time.Duration(h.choose("offset", 3)-1) * time.Millisecond)
}

// interrupted calls work during its first write.
type interrupted struct {
	text bytes.Buffer
	work func()
}

func (w *interrupted) Write(p []byte) (int, error) {
	if w.text.Len() == 0 {
		synctest.Wait()
		w.work()
	}
	return w.text.Write(p)
}

// restoreWhileMerging restores on the leader, or from the bucket in another process. Pieces are merged and deleted after it has
// chosen them, or while it reads them.
func (h *logHistory) restoreWhileMerging() {
	from, moment := h.Replicator, h.drawMoment()
	if h.choose("from outside", 2) == 1 {
		from = h.recovered()
	}
	chain, err := from.Trim(context.Background(), from.Pieces().For(moment), moment)
	h.must(err)
	got := &interrupted{work: h.passHours}
	if h.choose("before the read", 2) == 1 {
		h.passHours()
	}
	var want string
	for _, p := range chain {
		if p.Merged {
			want += contentOfAll(h.written.during(p).without(Full))
		} else {
			want += contentOf(p)
		}
	}
	if err := from.Read(context.Background(), chain, got); err != nil || got.text.String() != want {
		h.t.Fatalf("a restore to %d gave\n%swant\n%s%v", moment.UnixMilli(), &got.text, want, err)
	}
}

func (all Pieces) without(kind Kind) Pieces {
	return slices.DeleteFunc(slices.Clone(all), func(p Piece) bool { return p.Kind == kind })
}

// wantExact compares a restore and an extraction with those from the pieces as they were written.
func (h *logHistory) wantExact(from *Replicator, moment time.Time) {
	ctx, want := context.Background(), h.written.For(moment)
	chain, err := from.Trim(ctx, from.Pieces().For(moment), moment)
	h.must(err)
	var got bytes.Buffer
	h.must(from.Read(ctx, chain, &got))
	if got.String() != contentOfAll(want) || !slices.Equal(from.Split(ctx, chain), want) || len(want) > 0 && chain.End() != want.End() {
		h.t.Fatalf("a restore to %d gave\n%swant\n%s", moment.UnixMilli(), &got, contentOfAll(want))
	}
	until, err := from.Until(ctx, moment)
	h.must(err)
	if want := h.written[:h.written.from(moment.UnixMilli()+1)].Summary().Spans; !slices.Equal(until.Summary().Spans, want) {
		h.t.Fatalf("until %v, the spans are %v, want %v", moment, until.Summary().Spans, want)
	}
}

// awaitListing passes the time after which a bucket lists all of its changes.
func (h *logHistory) awaitListing() { time.Sleep(listDelay) }
