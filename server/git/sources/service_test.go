package sources

import (
	"context"
	"testing"

	"paas/api"
	"paas/cluster"
	"paas/server/control"
	"paas/server/deploy/pipeline"
	"paas/server/git/forge/forgetest"
)

// unpacker is a Deployer that only unpacks the source.
type unpacker struct {
	Deployer
	t *testing.T
}

func (u unpacker) Deploy(ctx context.Context, _ *control.Report, j pipeline.Request) (*api.DeployResult, error) {
	return nil, j.Tree(ctx, u.t.TempDir())
}

func TestStoredTokenReadsSubmodulesOnlyForBranches(t *testing.T) {
	t.Parallel()
	m, owner := newManager(t)
	m.config.Deployer = unpacker{t: t}
	server := forgetest.New(t, cluster.ForgeNone)
	lib, shop := server.Project("team/lib"), server.Project("team/shop")
	older := shop.Commit("main", forgetest.Files{".gitmodules": modules("../lib.git"),
		"lib/m0": forgetest.Submodule(lib.Commit("main", forgetest.Files{"a": "private"}))})
	head := shop.Commit("main", forgetest.Files{"b": "1"})
	_, err := m.SetSource(owner, "shop", settings(shop.URL, forgetest.Token))
	check(t, err)
	deployGit := func(ref string, token cluster.Redacted) error {
		_, err := m.DeployGit(owner, "shop", api.DeployGit{RepositoryAccess: api.RepositoryAccess{URL: shop.URL, Token: token}, Ref: ref}, nil)
		return err
	}
	check(t, deployGit(head, ""))
	check(t, deployGit(older, forgetest.Token))
	wantCode(t, deployGit(older, ""), codeSubmodule, "lib/m0")
}
