//go:build slow

package archive

import (
	"os"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"
)

func TestMergingChangesNoRestoreDespiteCrashesBranchesAndReaders(t *testing.T) {
	temp, merged := memoryDir(t), 0
	rapid.Check(t, func(t *rapid.T) {
		rapid.SyncTest(t, func(t *rapid.T) {
			dir, _ := os.MkdirTemp(temp, "")
			defer os.RemoveAll(dir)
			h := &logHistory{world: newWorld(t, dir, rapid.SampledFrom([]int64{0, 9000, 1 << 20}).Draw(t, "cache")), draw: t}
			h.bucket.lag = rapid.SampledFrom([]time.Duration{listDelay - time.Minute, 0}).Draw(t, "lag")
			h.lead(0)
			h.written = Pieces{h.addLog(0)}
			h.backUp()
			h.write()
			for range 5 {
				[]func(){h.write, h.crash, h.restoreWhileMerging, h.backUp, h.passHours}[h.choose("step", 5)]()
			}
			h.alone = false
			h.awaitListing()
			h.lead(0)
			h.passHours()
			h.must(h.maintain())
			h.awaitListing()
			for _, from := range []*Replicator{h.Replicator, h.recovered()} {
				got, want := from.Summary(), h.written.Summary()
				if !slices.Equal(got.Spans, want.Spans) || got.Broken != want.Broken || got.GapEnd != want.GapEnd || got.Log != want.Log {
					t.Fatalf("the archive has %+v, want %+v", got, want)
				}
				h.wantExact(from, h.drawMoment())
			}
			merged += h.bucket.deletedLogs()
		})
	})
	if merged == 0 {
		t.Error("no piece was replaced by a merged one")
	}
}
