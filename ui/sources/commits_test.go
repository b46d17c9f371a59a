package sources

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"paas/cluster"
)

func TestRecentCommitsComeFromReleasesAndEvents(t *testing.T) {
	at := func(minute int) time.Time { return time.Date(2026, 1, 2, 10, minute, 0, 0, time.UTC) }
	releases := []cluster.Release{
		{App: "web", Commit: "aaaaaaa1", CreatedAt: at(1)}, {App: "api", Commit: "aaaaaaa1", CreatedAt: at(2)},
		{App: "api", Commit: "ccccccc1", CreatedAt: at(5)},
		{App: "web", Commit: "aaaaaaa1", CreatedAt: at(6)}, // new variables
	}
	events := []cluster.Event{
		{Action: "source.failed", Target: "bbbbbbb", At: at(3), Args: cluster.EventArgs{Project: "shop", Reason: "no file"}},
		{Action: "source.held", Target: "ccccccc", At: at(4), Text: "project shop: commit ccccccc was not deployed: it opens a port"},
		{Action: "source.failed", Target: "eeeeeee", At: at(7), Text: "project workshop: commit eeeeeee was not deployed: no file"},
	}
	var got []string
	for _, c := range commitsOf("shop", &cluster.SourceCommit{Commit: "ddddddd1", State: cluster.CommitDeploying, At: at(8)}, releases, events) {
		got = append(got, fmt.Sprintf("%s %s %d %s", c.Commit, c.State, len(c.Releases), c.Reason))
	}
	if want := []string{"ddddddd deploying 0 ", "ccccccc deployed 1 ", "bbbbbbb failed 0 no file", "aaaaaaa deployed 2 "}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestACommitLinksToTheBuildsThatStillFail(t *testing.T) {
	got := failedBuilds("aaaaaaa", [][]cluster.Build{
		{{ID: "b4", Commit: "bbbbbbb1", State: cluster.BuildSucceeded}, {ID: "b1", Commit: "aaaaaaa1", State: cluster.BuildFailed}},
		{{ID: "b3", Commit: "aaaaaaa1", State: cluster.BuildSucceeded}, {ID: "b2", Commit: "aaaaaaa1", State: cluster.BuildFailed}},
		nil,
	})
	if len(got) != 1 || got[0].ID != "b1" {
		t.Errorf("got %+v, want b1", got)
	}
}
