package storage

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"paas/api"
	"paas/cli/display"
	"paas/cluster"
)

func TestADatabaseShowsTheTimesFromBeforeARestoreInPlace(t *testing.T) {
	span := func(hour int) api.BackupSpan {
		from := time.Date(2026, 12, 1, hour, 0, 0, 0, time.UTC)
		return api.BackupSpan{From: from, To: from.Add(time.Minute)}
	}
	old := api.ArchiveInfo{Archive: cluster.Archive{EndedAt: span(2).From, Replaced: true}, Spans: []api.BackupSpan{span(1)}}
	before := "Restorable: " + spanText(span(1)) + ", from before a restore in place"
	now := func(hour int) string { return "Restorable: " + spanText(span(hour)) }
	s := service{AppInfo: &api.AppInfo{}}
	s.Name, s.Service = "db", &cluster.Service{Kind: "postgres", Version: "17"}
	for _, c := range []struct {
		current []api.BackupSpan
		want    []string
	}{
		{[]api.BackupSpan{span(3)}, []string{before, now(3)}},
		{nil, []string{before}},
		{[]api.BackupSpan{span(3), span(4), span(5), span(6)},
			[]string{"Not shown: 1 more; list all: paas databases backups db", before, now(4), now(5), now(6)}},
	} {
		var got []string
		for _, f := range s.dataFields(&display.Output{}, nil, []api.ArchiveInfo{old, {Spans: c.current}}) {
			if f[0] == "Restorable" || f[0] == "Not shown" {
				got = append(got, fmt.Sprintf("%s: %s", f[0], f[1]))
			}
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}
