package backups

import (
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"paas/cluster"
	"paas/cluster/setting"
	"paas/server/control"
	"paas/server/control/controltest"
	"paas/server/data/archive"
	"paas/store/command"
)

// volumeArchive drives the keeper of a volume's archive. Fake time begins at midnight UTC.
type volumeArchive struct {
	*archiveKeeper
	t *testing.T
}

func newVolumeArchive(t *testing.T, scheduled bool) volumeArchive {
	const id cluster.ArchiveID = "0000000000000001"
	p := controltest.New(t)
	controltest.CreateApp(t, p, "blog")
	controltest.Propose(t, p, command.CreateVolume{By: control.Platform(), App: "blog", Name: "data"},
		command.KeepArchive{By: control.Platform(), ID: id, App: "blog", Volume: "data", Scheduled: scheduled})
	k, err := New(p, Config{Folder: archive.Folder{Dir: t.TempDir(), Temp: t.TempDir()}}).keeper(t.Context(), id)
	if err != nil {
		t.Fatal(err)
	}
	return volumeArchive{k, t}
}

func (a volumeArchive) set(name, value string) {
	controltest.Propose(a.t, a.Plane, command.ChangeSettings{By: control.Platform(), Values: map[string]cluster.SettingValue{name: {Text: value}}})
}

func (a volumeArchive) add(at time.Time) {
	if err := a.replicator.Add(func(io.Writer) (archive.Piece, error) { return fullPiece(at.UnixMilli(), 0), nil }); err != nil {
		a.t.Fatal(err)
	}
}

func TestDailyBackupsFollowTheTimeOfDay(t *testing.T) {
	for _, c := range []struct {
		value  string
		behind time.Duration
		want   string
	}{
		{"", 0, "Sat 00:00, Sun 00:00"},
		{"3:30", 0, "Sat 00:00, Sat 03:30, Sun 03:30"},
		{"03:30", time.Hour, "Sat 00:00, Sat 03:30, Sun 03:30"},
	} {
		synctest.Test(t, func(t *testing.T) {
			a := newVolumeArchive(t, true)
			a.set(setting.BackupTime, c.value)
			var made []string
			for range 60 {
				if now := time.Now(); a.fullDue() {
					a.add(now.Add(-c.behind))
					a.savedAt, made = now, append(made, now.UTC().Format("Mon 15:04"))
				}
				time.Sleep(30 * time.Minute)
			}
			if got := strings.Join(made, ", "); got != c.want {
				t.Errorf("%+v: backups at %s", c, got)
			}
		})
	}
}

func TestRetentionFollowsTheSettingAndKeepsTheVerifiedBackup(t *testing.T) {
	for _, scheduled := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			a, now := newVolumeArchive(t, scheduled), time.Now()
			for days := 12; days >= 0; days-- {
				a.add(now.AddDate(0, 0, -days))
			}
			for _, c := range []struct {
				value            string
				verified, oldest int // days ago
			}{{"30", 0, 12}, {"10", 0, 10}, {"", 0, 7}, {"1", 4, 4}, {"1", 0, 1}} {
				a.set(setting.BackupDays, c.value)
				controltest.Propose(t, a.Plane, command.NoteRehearsal{By: control.Platform(), ID: a.id,
					Backup: now.AddDate(0, 0, -c.verified), Rehearsal: cluster.Rehearsal{At: now}})
				if err := a.expire(t.Context()); err != nil || len(a.replicator.Pieces()) != c.oldest+1 {
					t.Fatalf("scheduled %v, %+v: %d backups are left, %v", scheduled, c, len(a.replicator.Pieces()), err)
				}
			}
			time.Sleep(25 * time.Hour)
			if err := a.expire(t.Context()); err != nil || a.replicator.Summary().Full.Until != now.UnixMilli() {
				t.Errorf("the newest backup is gone after the retention period: %v", err)
			}
			a.expiringSince = now
			if a.expired(&cluster.Archive{EndedAt: now}) {
				t.Error("the setting deletes the last backup of a destroyed volume")
			}
			if !restoreTestDue(a.record(), a.retention(), time.Now()) {
				t.Error("no restore test is due after the retention period")
			}
		})
	}
}

func TestRestoresAndClockCorrectionsDoNotShortenTheRetention(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newVolumeArchive(t, true)
		for _, c := range []struct {
			value  string
			volume cluster.VolumeName
			ended  int // days ago
			gone   bool
		}{{"30", "data", 29, false}, {"30", "data", 31, true}, {"1", "data", 6, false}, {"", "data", 8, true}, {"30", "destroyed", 8, true}} {
			a.set(setting.BackupDays, c.value)
			for _, x := range []cluster.Archive{{Replaced: true}, {Successor: a.id}, {Inherited: &cluster.Inheritance{}}} {
				x.App, x.Volume, x.EndedAt = "blog", c.volume, time.Now().AddDate(0, 0, -c.ended)
				a.expiringSince = x.EndedAt
				gone := a.expired(&x)
				if x.Inherited != nil {
					gone = inheritanceOver(a.Store.State(), &x, time.Now())
				}
				if gone != c.gone {
					t.Errorf("%+v: gone is %v for %+v", c, gone, x)
				}
			}
		}
	})
}

func TestANewTermListsAnArchiveAgain(t *testing.T) {
	p := controltest.New(t)
	a := New(p, Config{Folder: archive.Folder{Dir: t.TempDir(), Temp: t.TempDir()}})
	keeper := func() *archiveKeeper {
		k, err := a.keeper(t.Context(), "0123456789abcdef")
		if err != nil {
			t.Fatal(err)
		}
		return k
	}
	first, again := keeper(), keeper()
	defer p.BeginTerm(t.Context())()
	if first != again || keeper() == first {
		t.Error("the list of pieces does not last for exactly one term")
	}
}
