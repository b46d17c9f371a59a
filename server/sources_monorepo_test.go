package server

import (
	"testing"

	"paas/api"
	"paas/cluster"
	"paas/server/git/forge/forgetest"
)

func TestASourceWatchesWhatItsDockerfileCopies(t *testing.T) {
	t.Parallel()
	f := followSource(newHost(t))
	s := api.SourceSettings{Branch: "missing", Build: &api.BuildChange{Dockerfile: new("apps/shop/Dockerfile")}}
	s.URL = f.repo.URL
	if _, err := f.client.SetSource(t.Context(), "shop", s); err == nil || f.app().BuildSettings != nil {
		t.Fatalf("a refused source has changed the app: %v", err)
	}
	s.Branch = ""
	f.set(s)
	f.awaitCommit(f.push(forgetest.Files{"apps/shop/Dockerfile": "FROM base\nCOPY packages apps/shop /"}), cluster.CommitDeployed)
	f.awaitCommit(f.push(forgetest.Files{"apps/admin/index.html": "1"}), cluster.CommitSkipped)
	f.awaitCommit(f.push(forgetest.Files{"packages/style.css": "1"}), cluster.CommitDeployed)
}
