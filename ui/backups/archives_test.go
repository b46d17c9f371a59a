package backups

import (
	"testing"
	"time"

	"paas/api"
)

func TestTheTimelineMarksWhatADamagedBackupWouldRestore(t *testing.T) {
	at := func(seconds int64) time.Time { return time.Unix(seconds, 0) }
	a := archiveOf(api.ArchiveInfo{Spans: []api.BackupSpan{{From: at(100), To: at(900)}},
		Full: []time.Time{at(100), at(400), at(700)}, Damaged: []time.Time{at(400)}}, at(1000))
	if got := a.Timeline; len(got) != 2 || got[0].Damaged || !got[1].Damaged || got[1].From != 400 || got[1].To != 700 {
		t.Errorf("the timeline is %+v", got)
	}
	if a.Backups[0].Damaged || !a.Backups[1].Damaged {
		t.Errorf("the backups are %+v", a.Backups)
	}
}
