package archive

import (
	"slices"
	"testing"
	"time"
)

func TestRestorePointsAreNotThinnedButExpire(t *testing.T) {
	at := func(d time.Duration, mark string) Piece {
		return Piece{Kind: Full, Until: d.Milliseconds(), Cursor: mark, Sum: "0123456789abcdef"}
	}
	all := Pieces{at(time.Hour, ""), at(2*time.Hour, RestorePoint), at(3*time.Hour, ""), at(4*time.Hour, ""), at(3*day, "")}
	if got := all.Expired(time.Time{}, all.End(), all[2].Time()); !slices.Equal(got, all[3:4]) {
		t.Errorf("within the retention period, %v expire", got)
	}
	if got := all.Expired(all.End(), all.End(), all[2].Time()); !slices.Equal(got, all[:4]) {
		t.Errorf("after the retention period, %v expire", got)
	}
	if got, ok := parseName(all[1].Name()); !ok || got != all[1] {
		t.Errorf("%s is read as %+v", all[1].Name(), got)
	}
}
