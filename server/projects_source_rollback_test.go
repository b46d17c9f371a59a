package server

import (
	"strings"
	"testing"

	"paas/api"
	"paas/cluster"
	"paas/server/git/forge/forgetest"
)

// fileWithKey gives the shared API_KEY to web and worker, but not to clock.
func fileWithKey(mode string) forgetest.Files {
	return forgetest.Files{"compose.yaml": strings.NewReplacer(
		"KEY: $SERVICE", "MODE: "+mode+`, STRIPE: "${API_KEY}", KEY: $SERVICE`,
		"build: worker", `build: worker, environment: {STRIPE: "${API_KEY}"}`,
	).Replace(committedFile) + committedDatabase + "  clock: {image: clock, command: ok}\n"}
}

func followProjectWithKey(t *testing.T) *followedProject {
	f := followProject(newHostWithDatabases(t))
	f.must(f.share("shop", "API_KEY=first-key"))
	f.push(fileWithKey("old"), cluster.CommitDeployed)
	return f
}

func TestASharedVariableUndoesNoRollback(t *testing.T) {
	t.Parallel()
	f := followProjectWithKey(t)
	last := f.push(fileWithKey("new"), cluster.CommitDeployed)
	f.change(f.client.Rollback(t.Context(), "shop-web", api.Rollback{}))
	for _, key := range []string{"second-key", "third-key"} {
		f.must(f.share("shop", "API_KEY="+key))
		f.wantConfig("shop-web", "MODE=old")
		f.wantConfig("shop-worker", "STRIPE="+key)
	}
	if t.Failed() {
		return
	}
	f.approve(f.awaitCommit(last.Commit, cluster.CommitHeld), "undoes the rollback of shop-web")
	f.wantConfig("shop-web", "MODE=new", "STRIPE=third-key")
	f.must(f.share("shop", "API_KEY=fourth-key"))
	f.wantConfig("shop-web", "STRIPE=fourth-key")

	f.change(f.client.Rollback(t.Context(), "shop-web", api.Rollback{}))
	f.push(forgetest.Files{"notes": "the next commit"}, cluster.CommitDeployed)
	f.wantConfig("shop-web", "STRIPE=fourth-key")
}

func TestARollbackThatLeavesTheFileInPlaceHoldsNoCommit(t *testing.T) {
	t.Parallel()
	f := followProjectWithKey(t)
	f.push(fileWithKey("new"), cluster.CommitDeployed)
	f.configure("shop-worker", "OWN=1")
	for _, app := range []cluster.AppName{"shop-worker", "shop-web", "shop-web"} { // the third undoes the second
		f.change(f.client.Rollback(t.Context(), app, api.Rollback{}))
	}
	f.must(f.share("shop", "API_KEY=second-key"))
	f.wantConfig("shop-web", "MODE=new", "STRIPE=second-key")
	f.wantConfig("shop-worker", "STRIPE=second-key", "-OWN")
}
