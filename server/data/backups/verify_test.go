package backups

import (
	"testing"
	"time"

	"paas/cluster"
)

func TestRehearsalsAreWeeklyUnlessTheyFail(t *testing.T) {
	at := time.Unix(1e9, 0)
	for name, c := range map[string]struct {
		archive cluster.Archive
		after   time.Duration
	}{
		"the first":       {cluster.Archive{CreatedAt: at}, time.Hour},
		"after a success": {cluster.Archive{Rehearsal: &cluster.Rehearsal{At: at}}, 7 * 24 * time.Hour},
		"after a failure": {cluster.Archive{Rehearsal: &cluster.Rehearsal{At: at, Failed: true}}, time.Hour},
	} {
		if restoreTestDue(&c.archive, cluster.BackupsKept, at.Add(c.after-time.Second)) ||
			!restoreTestDue(&c.archive, cluster.BackupsKept, at.Add(c.after)) {
			t.Errorf("%s is not due after %v", name, c.after)
		}
		c.archive.EndedAt = at
		if restoreTestDue(&c.archive, cluster.BackupsKept, at.Add(c.after)) {
			t.Errorf("%s is due for a destroyed service", name)
		}
	}
}

func TestOnlyAUserLetsChecksumsClearAFailedTrial(t *testing.T) {
	failed := &cluster.Archive{Service: &cluster.Service{}, Rehearsal: &cluster.Rehearsal{Failed: true}}
	if needsTrial(failed, false) == nil || needsTrial(failed, true) != nil || needsTrial(&cluster.Archive{Service: failed.Service}, false) != nil {
		t.Error("checksums must suffice, except for a scheduled test after a failed one")
	}
	failed.Rehearsal.OnlyCopies = true
	if needsTrial(failed, false) != nil {
		t.Error("a bucket that did not respond calls for a trial restore")
	}
}
