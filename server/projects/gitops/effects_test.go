package gitops_test

import (
	"strings"

	"paas/api"
	"paas/cluster"
	"paas/server/servertest"
)

func approve(f *servertest.FollowedProject, last *cluster.SourceCommit, reason string) {
	f.T.Helper()
	held, err := f.Client.HeldCommit(f.T.Context(), "shop")
	f.Must(err)
	if !strings.Contains(strings.Join(held.Reasons, "; "), reason) {
		f.T.Errorf("want %q in %q", reason, held.Reasons)
	}
	f.Must(f.Client.ApproveCommit(f.T.Context(), "shop", api.ApproveCommit{ID: held.ID}))
	f.AwaitCommit(last.Commit, cluster.CommitDeployed)
}
