package archive

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"io"
	"maps"
	"os"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"

	"paas/api/increment"
	"paas/server/data/archive/chunk"
)

// history is a world with the backups that were promised to its user.
type history struct {
	*world
	draw    *rapid.T
	files   [4]byte // the version of each file
	good    map[Piece][]byte
	offsite map[Piece]bool
}

func (h *history) choose(label string, n int) int { return rapid.IntRange(0, n-1).Draw(h.draw, label) }

// sendFiles plays a node. Files often return to an earlier version, whose pack may be about to be deleted.
func (h *history) sendFiles(to *chunk.Writer) (content []byte, err error) {
	h.files[h.choose("file", len(h.files))] = byte(h.choose("version", 3))
	var output bytes.Buffer
	x, out := to.Increment(context.Background()), bufio.NewWriter(&output)
	known, next, err := increment.ReadKeys(x.Keys())
	var rest []increment.Record
	for i, version := range h.files {
		key, file := increment.Key{1, byte(i), version}, noise(byte(i)<<4|version, 2000)
		if _, ok := known[key]; !ok {
			known[key], next = next, next+1
			_ = increment.Write(out, increment.Record{Kind: increment.Entry, N: int64(len(file)), Key: key})
			_, _ = out.Write(file)
		}
		content, rest = append(content, file...), append(rest, increment.Record{Kind: increment.Use, M: int64(known[key]), N: 1})
	}
	for _, r := range append(rest, increment.Record{Kind: increment.End}) {
		_ = increment.Write(out, r)
	}
	return content, errors.Join(err, out.Flush(), x.Receive(&output, noMeter{}))
}

// backUp makes a backup, during which other things happen. It may fail, or its leader may crash at any stage.
func (h *history) backUp() {
	ctx, ending := context.Background(), h.choose("ending", 6)
	h.newest = max(h.newest+1, time.Now().UnixMilli())
	var content []byte
	_, err := h.AddChunks(ctx, func(to *chunk.Writer) (p Piece, err error) {
		content, err = h.sendFiles(to)
		for range h.choose("steps meanwhile", 4) {
			h.backgroundStep()
		}
		if ending == 5 {
			err = io.ErrUnexpectedEOF
		}
		return Piece{Kind: Full, Until: h.newest}, err
	})
	switch p := h.Summary().Full; {
	case ending == 5:
	case err != nil:
		h.t.Fatalf("a backup failed although the disk has room: %v", err)
	case ending == 4: // between the packs and the manifest
		h.must(h.servers[h.leader].Remove(ctx, "a", p))
		h.changeLeader()
	case ending == 3: // before the copies
		h.good[p] = content
		h.changeLeader()
	default:
		h.good[p], h.offsite[p] = content, h.Distribute(ctx, p, noMeter{}) == nil
	}
}

func (h *history) changeLeader() {
	h.alone = h.choose("the other server is down", 2) == 1
	h.elect(h.choose("leader", 2))
}

// maintain is one pass of the leader's loops.
func (h *history) maintain() error {
	ctx, patience := context.Background(), time.Duration(0)
	if h.alone {
		patience = 30 * day
	}
	return errors.Join(h.Sweep(ctx, patience), replicate(ctx, h.Replicator), h.Evict(ctx))
}

func (h *history) backgroundStep() {
	switch h.choose("background step", 5) {
	case 0:
		for range 3 {
			_ = h.maintain()
			time.Sleep(listAgain + time.Minute)
		}
	case 1: // any backup may expire, even the base of a running one
		if all := h.Pieces(); len(all) > 0 {
			p := all[len(all)-1-h.choose("expires", len(all))]
			delete(h.good, p)
			_ = h.Remove(context.Background(), Pieces{p})
		}
	case 2:
		_ = h.maintain()
		time.Sleep(time.Minute)
	case 3:
		h.bucket.failAfter, h.bucket.losesResponses = h.choose("requests until a failure", 4), h.choose("loses responses", 2) == 1
	default:
		h.bucket.failAfter = -1
	}
	synctest.Wait()
}

func TestEveryGoodBackupSurvivesExpiryCrashesAndAFlakyBucket(t *testing.T) {
	temp := memoryDir(t)
	rapid.Check(t, func(t *rapid.T) {
		rapid.SyncTest(t, func(t *rapid.T) {
			dir, _ := os.MkdirTemp(temp, "")
			defer os.RemoveAll(dir)
			h := &history{world: newWorld(t, dir, rapid.SampledFrom([]int64{0, 9000, 1 << 20}).Draw(t, "cache")), draw: t,
				good: map[Piece][]byte{}, offsite: map[Piece]bool{}}
			h.bucket.lag = rapid.SampledFrom([]time.Duration{listDelay - time.Minute, 0}).Draw(t, "lag")
			for range 14 {
				[]func(){h.backUp, h.backgroundStep, h.backgroundStep, h.changeLeader}[h.choose("step", 4)]()
			}
			h.check()
		})
	})
}

// check ends all faults. Then all good backups must restore, and no unused pack may stay.
func (h *history) check() {
	h.bucket.failAfter, h.alone = -1, false
	time.Sleep(listDelay)
	good, recovered := slices.SortedFunc(maps.Keys(h.good), comparePieces), h.recovered()
	for _, p := range good {
		if h.offsite[p] {
			h.wantRestore(recovered, p, h.good[p])
		}
	}
	for range 3 {
		time.Sleep(listAgain + time.Minute)
		h.must(h.maintain())
	}
	time.Sleep(listDelay)
	h.elect(0)
	recovered = h.recovered()
	for _, p := range good {
		h.wantRestore(recovered, p, h.good[p])
	}
	used, err := h.usedPacks(context.Background())
	if slices.ContainsFunc(h.packs.all(), func(p Piece) bool { return !used[p] }) || err != nil {
		h.t.Fatalf("of the packs %v, only %v are used: %v", h.packs.all(), used, err)
	}
	if cached := h.packs.bytes(h.places()[0].bit); cached > h.cache {
		h.t.Fatalf("a cache of %d bytes holds %d", h.cache, cached)
	}
}
