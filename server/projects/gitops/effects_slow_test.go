//go:build slow

package gitops_test

import (
	"strings"
	"testing"

	"paas/api"
	"paas/cluster"
	"paas/server/git/forge/forgetest"
	"paas/server/servertest"
)

func TestACommitWaitsForEachRiskyEffect(t *testing.T) {
	t.Parallel()
	f := servertest.FollowProject(servertest.NewHostWithTags(t))
	bad := f.Push(forgetest.Files{"web/Procfile": "web: bad"}, cluster.CommitDeployed)
	f.Change(f.Client.Rollback(t.Context(), "shop-web", api.Rollback{}))
	f.Must(f.Share("shop", "GREETING=hi"))
	approve(f, f.AwaitCommit(bad.Commit, cluster.CommitHeld), "the code of v2, which was rolled back")
	f.Change(f.Client.Rollback(t.Context(), "shop-web", api.Rollback{To: 1}))
	approve(f, f.Push(forgetest.Files{"web/notes": "only the build shows that the image is the same"}, cluster.CommitHeld), "rolled back")

	file := servertest.CommittedFile + servertest.CommittedDatabase +
		`  vault: {image: "vault:old", ports: ["8080"], depends_on: [db], x-paas: {traffic: {allow: [192.0.2.0/24]}}}`
	f.Push(forgetest.Files{"compose.yaml": file}, cluster.CommitDeployed)
	for _, c := range [][3]string{
		{"192.0.2.0/24", "192.0.0.0/16", "widens the allowlist"}, {`"8080"`, `"8080", "8081"`, "makes port 8081"},
		{"depends_on: [db], ", "", "takes database shop-db"},
	} {
		file = strings.Replace(file, c[0], c[1], 1)
		before := f.LatestOf("shop-vault")
		held := f.Push(forgetest.Files{"compose.yaml": file}, cluster.CommitHeld)
		if f.LatestOf("shop-vault") != before {
			t.Errorf("the commit that %s was released", c[2])
		}
		approve(f, held, c[2])
	}
	file = strings.Replace(file, `"vault:old"`, `"vault:new"`, 1)
	if last := f.Push(forgetest.Files{"compose.yaml": file}, cluster.CommitFailed); !strings.Contains(last.Reason, "from /old to /new") {
		t.Error(last.Reason)
	}
	f.Push(forgetest.Files{"compose.yaml": strings.Replace(file, `"vault:new"`, `"vault:new", volumes: ["fresh:/new"]`, 1)}, cluster.CommitDeployed)
}

func TestACommitThatOpensAnAppWaitsForAUser(t *testing.T) {
	t.Parallel()
	h, ctx := servertest.NewHost(t), t.Context()
	repo := forgetest.New(t, cluster.ForgeGitHub).Project("team/blog")
	awaitState := func(want cluster.CommitState) {
		h.Must(servertest.ErrorOf(h.Client.CheckSource(ctx, "blog")))
		h.Await("the commit is "+string(want), func() bool {
			last := h.Server.Store.State().LookupApp("blog").Source.Last
			return last != nil && last.State == want
		})
	}
	repo.Commit("main", forgetest.Files{"Procfile": "web: ok", "allow": "192.0.2.0/24"})
	h.CreateApp("blog")
	h.Must(servertest.ErrorOf(h.Client.SetSource(ctx, "blog", api.SourceSettings{RepositoryAccess: api.RepositoryAccess{URL: repo.URL, Token: forgetest.Token}})))
	awaitState(cluster.CommitDeployed)
	repo.Commit("main", forgetest.Files{"allow": "0.0.0.0/0"})
	awaitState(cluster.CommitHeld)
	h.WantAllowlist("blog", "192.0.2.0/24")
	h.MustDeploy("blog", map[string]string{"Procfile": "web: ok", "allow": "0.0.0.0/0"})
	repo.Commit("main", forgetest.Files{"new": "1"})
	awaitState(cluster.CommitDeployed)
}
