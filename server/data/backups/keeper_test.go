package backups

import (
	"io"
	"testing"
	"testing/synctest"
	"time"

	"paas/cluster"
	"paas/server/control"
	"paas/server/control/controltest"
	"paas/server/data/archive"
	"paas/store/command"
)

func TestAClockThatWasBehindLosesNoBackups(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const old, next cluster.ArchiveID = "0000000000000001", "0000000000000002"
		p, ctx, now := controltest.New(t), control.AsPlatform(t.Context()), time.Now()
		daysAgo := func(n int) command.By { return command.By{Actor: "paas", At: now.AddDate(0, 0, -n)} }
		controltest.CreateApp(t, p, "blog")
		controltest.Propose(t, p, command.CreateVolume{By: daysAgo(0), App: "blog", Name: "data"},
			command.KeepArchive{By: daysAgo(0), ID: old, App: "blog", Volume: "data", Scheduled: true},
			command.KeepArchive{By: daysAgo(8), ID: next, App: "blog", Volume: "data", Scheduled: true, Succeeds: old},
			command.NoteRehearsal{By: daysAgo(0), ID: next, Backup: now})
		a := New(p, Config{Folder: archive.Folder{Dir: t.TempDir(), Temp: t.TempDir()}})
		for days, id := range map[int]cluster.ArchiveID{8: next, 2: old, 0: next} {
			k, err := a.keeper(ctx, id)
			if err == nil {
				err = k.replicator.Add(func(io.Writer) (archive.Piece, error) { return fullPiece(daysAgo(days).At.UnixMilli(), 0), nil })
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		for days, want := range map[int]cluster.ArchiveID{1: old, 0: next} {
			if k, err := a.archiveAt(ctx, "blog", "data", daysAgo(days).At); err != nil || k.id != want {
				t.Errorf("a restore to %d days ago does not use %s: %v", days, want, err)
			}
		}
		k := a.keepers[old]
		k.expiringSince = now.Add(-expiryNotice)
		if k.expired(k.record()) {
			t.Error("a backup from 2 days ago expires")
		}
	})
}
