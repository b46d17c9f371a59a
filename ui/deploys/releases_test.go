package deploys

import (
	"testing"

	"paas/cluster"
)

func TestRollbackFormListsEachRevertedCommitOnce(t *testing.T) {
	const live = cluster.ReleaseSucceeded
	got := revertedCommits(4, 1, []cluster.Release{{Version: 4, State: live, Commit: "cccccccccc"}, {Version: 3, State: live, Commit: "cccccccccc"},
		{Version: 2, State: cluster.ReleaseFailed, Commit: "bbbbbbbbbb"}, {Version: 1, State: live, Commit: "aaaaaaaaaa"}})
	if len(got.Lines) != 1 || got.Lines[0].Name != "ccccccc" {
		t.Errorf("got %+v", got)
	}
}
