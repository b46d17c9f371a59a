package sources

import (
	"strings"
	"testing"

	"paas/cluster"
)

func TestAnApprovalShowsTheWholeCommitAndWhatItGets(t *testing.T) {
	const commit = "4f2c9e1d8b7a6c5e4f3a2b1c0d9e8f7a6b5c4d3e"
	for unverified, want := range map[string]string{"": "without the app's variables", "its author is a bot": "with the variables"} {
		got := approvalEffect(cluster.ReviewHead{Commit: commit, Unverified: unverified})
		if !strings.Contains(got, commit) || !strings.Contains(got, want) {
			t.Errorf("got %q, want the commit and %q", got, want)
		}
	}
}
