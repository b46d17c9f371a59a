package server

import (
	"testing"

	"paas/api"
	"paas/cluster"
	"paas/server/git/forge/forgetest"
)

func TestACheckSeesThatAHeldCommitWasDeployedByHand(t *testing.T) {
	t.Parallel()
	h, ctx := newHost(t), t.Context()
	repo := forgetest.New(t, cluster.ForgeGitHub).Project("team/blog")
	access := api.RepositoryAccess{URL: repo.URL, Token: forgetest.Token}
	awaitState := func(want cluster.CommitState) {
		h.await("the commit is "+string(want), func() bool {
			last := h.server.Store.State().LookupApp("blog").Source.Last
			return last != nil && last.State == want
		})
	}
	repo.Commit("main", forgetest.Files{"Procfile": "web: ok", "allow": "192.0.2.0/24"})
	h.createApp("blog")
	h.must(errorOf(h.client.SetSource(ctx, "blog", api.SourceSettings{RepositoryAccess: access})))
	awaitState(cluster.CommitDeployed)
	commit := repo.Commit("main", forgetest.Files{"allow": "0.0.0.0/0"})
	h.must(errorOf(h.client.CheckSource(ctx, "blog")))
	awaitState(cluster.CommitHeld)
	h.must(errorOf(h.client.DeployGit(ctx, "blog", api.DeployGit{RepositoryAccess: access}, nil)))
	status, err := h.client.CheckSource(ctx, "blog")
	h.must(err)
	if last := status.Source.Last; last.Commit != commit || last.State != cluster.CommitDeployed || last.Release != 2 {
		t.Errorf("the check returns %+v", last)
	}
	if awaitState(cluster.CommitDeployed); h.latestOf("blog") != 2 {
		t.Errorf("blog is at %s", h.latestOf("blog"))
	}
}
