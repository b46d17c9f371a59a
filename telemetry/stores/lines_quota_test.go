package stores

import (
	"crypto/rand"
	"errors"
	"slices"
	"testing"
	"time"

	"paas/cluster"
	"paas/cluster/logline"
)

func TestTheLogQuotaAlsoLimitsTheCurrentDay(t *testing.T) {
	s, now := openTemp(t), time.Now()
	write := func(at time.Time, marker string, noise int) {
		flood := stream("noisy", "web.1")
		for range noise {
			flood.Lines = append(flood.Lines, logline.Entry{At: at.UnixNano(), Text: rand.Text()})
		}
		wrote(t, s, flood, stream("blog", "web.1", logline.Entry{At: at.UnixNano(), Text: marker}))
		for _, day := range s.logs.storage.PartitionList() { // this writes the lines to a part of their own
			if err := errors.Join(s.logs.storage.PartitionDetach(day), s.logs.storage.PartitionAttach(day)); err != nil {
				t.Fatal(err)
			}
		}
	}
	wantAfter := func(quota int64, want ...string) {
		t.Helper()
		s.cfg.LogsBytes = quota
		if err := s.enforceQuota(); err != nil || sizeOf(s.logs.dir) > quota {
			t.Fatalf("%d bytes with a quota of %d: %v", sizeOf(s.logs.dir), quota, err)
		}
		got := texts(t, s, logline.Search{Apps: []cluster.AppName{"blog"}})
		slices.Sort(got)
		if !slices.Equal(got, want) {
			t.Errorf("a quota of %d leaves %q, want %q", quota, got, want)
		}
	}
	today := now.Truncate(24 * time.Hour)
	write(today.Add(-time.Nanosecond), "a", 10_000)
	write(today, "b", 10_000)
	write(now, "c", 10)
	wantAfter(1<<20, "web.1: a", "web.1: b", "web.1: c")
	wantAfter(sizeOf(s.logs.dir)*3/4, "web.1: b", "web.1: c")
	wantAfter(100<<10, "web.1: c")
	wantAfter(100)
	write(now, "d", 0)
	wantAfter(1<<20, "web.1: d")
}

func TestLogsGiveWayOnADiskThatFills(t *testing.T) {
	c := Config{LogsBytes: 160, LogsFreePercent: 15}
	for free, want := range map[int64]int64{500: 160, 150: 100, 110: 60, 0: 10} {
		if got := c.logsLimit(100, 1000, free); got != want {
			t.Errorf("with %d of 1000 bytes free, 100 bytes of logs are limited to %d, want %d", free, got, want)
		}
	}
}
