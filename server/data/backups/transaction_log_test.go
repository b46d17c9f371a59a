package backups

import (
	"slices"
	"testing"
	"time"

	"paas/server/data/archive"
	"paas/server/data/nodeio"
	"paas/services"
)

func logPiece(until, after int64) archive.Piece {
	return archive.Piece{Kind: archive.Log, Until: until, After: after}
}

func fullPiece(until, after int64) archive.Piece {
	return archive.Piece{Kind: archive.Full, Until: until, After: after}
}

func TestTheLogBranchesOffWhereTheNewPrimaryLeftTheOldOne(t *testing.T) {
	all := archive.Pieces{logPiece(10, 0), fullPiece(15, 10), logPiece(20, 10), logPiece(30, 20), logPiece(40, 30),
		logPiece(50, 40), fullPiece(55, 40), logPiece(60, 50), logPiece(70, 60)}
	for name, c := range map[string]struct {
		oldest, newest int64 // of the pieces whose cursors the new primary has
		after          int64 // 0 is a gap
	}{
		"nothing was lost":                  {10, 70, 70},
		"the last piece was lost":           {10, 60, 60},
		"the end of a full backup was lost": {10, 50, 30},
		"the only full backup was lost":     {10, 10, 0},
		"the standby's copy is too new":     {80, 80, 0},
		"the branch is before the copy":     {40, 50, 0},
	} {
		var saved archive.Piece
		gap, err := continueLog(all, func(after archive.Piece) error {
			switch {
			case after.Until > c.newest:
				return &nodeio.ScriptError{Code: services.LogForked}
			case after.Until != 0 && after.Until < c.oldest:
				return &nodeio.ScriptError{Code: services.LogLost}
			}
			saved = logPiece(100, after.Until)
			return nil
		})
		if err != nil || saved != logPiece(100, c.after) || (gap != nil) != (c.after == 0) {
			t.Errorf("%s: saved %+v, gap %v, error %v", name, saved, gap, err)
		}
		now := append(slices.Clone(all), saved)
		has, at := now.Summary(), time.UnixMilli(100)
		if recentGap(has, at) != (gap != nil) || has.Broken != (gap != nil) || len(has.Spans) != 1 {
			t.Errorf("%s: %+v", name, has)
		}
		if chain := now.For(at); gap == nil && chain[0].Until > c.newest {
			t.Errorf("%s: a restore begins with %+v, which the new primary does not continue", name, chain[0])
		}
	}
}

func TestABackupFromTheFutureDoesNotSuspendTheSchedule(t *testing.T) {
	future := time.Now().Add(10 * time.Hour)
	if age := backupAge(future, time.Time{}, false); age < time.Hour {
		t.Errorf("a new leader takes it to be %v old", age)
	}
	if age := backupAge(future, time.Now(), false); age < 0 || age >= time.Hour {
		t.Errorf("after a backup of its own, the leader takes it to be %v old", age)
	}
}

func TestAGapIsReportedUntilAnHourAfterItWasClosed(t *testing.T) {
	const hour = 3600_000
	open := archive.Pieces{logPiece(10, 0), fullPiece(15, 10), logPiece(20, 10), logPiece(30, 0)}
	closed := append(slices.Clone(open), fullPiece(2*hour, 30), logPiece(2*hour+1, 30))
	for _, c := range []struct {
		all  archive.Pieces
		now  int64
		want bool
	}{{open[:1], 11, false}, {open, 9 * hour, true}, {closed, 3*hour - 1, true}, {closed, 3 * hour, false}} {
		if got := recentGap(c.all.Summary(), time.UnixMilli(c.now)); got != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}

func TestADiskThatWasResetBeginsANewLog(t *testing.T) {
	all := archive.Pieces{logPiece(10, 0), fullPiece(15, 10), logPiece(20, 10), logPiece(30, 20)}
	gap, err := continueLog(all, func(after archive.Piece) error {
		if after.Until != 0 {
			return &nodeio.ScriptError{Code: services.LogReset}
		}
		all = append(all, logPiece(40, 0))
		return nil
	})
	if has := all.Summary(); gap != errLogReset || err != nil || !has.Broken || !recentGap(has, all.End()) {
		t.Errorf("gap %v, error %v, %+v", gap, err, has)
	}
	if all.For(time.UnixMilli(30)) == nil {
		t.Error("the changes before the reset cannot be restored")
	}
}
