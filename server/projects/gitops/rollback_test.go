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

// fileWithKey gives the shared API_KEY to web and worker, but not to clock.
func fileWithKey(mode string) forgetest.Files {
	return forgetest.Files{"compose.yaml": strings.NewReplacer(
		"KEY: $SERVICE", "MODE: "+mode+`, STRIPE: "${API_KEY}", KEY: $SERVICE`,
		"build: worker", `build: worker, environment: {STRIPE: "${API_KEY}"}`,
	).Replace(servertest.CommittedFile) + servertest.CommittedDatabase + "  clock: {image: clock, command: ok}\n"}
}

func followProjectWithKey(t *testing.T) *servertest.FollowedProject {
	f := servertest.FollowProject(servertest.NewHostWithDatabases(t))
	f.Must(f.Share("shop", "API_KEY=first-key"))
	f.Push(fileWithKey("old"), cluster.CommitDeployed)
	return f
}

func TestASharedVariableUndoesNoRollback(t *testing.T) {
	t.Parallel()
	f := followProjectWithKey(t)
	last := f.Push(fileWithKey("new"), cluster.CommitDeployed)
	f.Change(f.Client.Rollback(t.Context(), "shop-web", api.Rollback{}))
	for _, key := range []string{"second-key", "third-key"} {
		f.Must(f.Share("shop", "API_KEY="+key))
		f.WantConfig("shop-web", "MODE=old")
		f.WantConfig("shop-worker", "STRIPE="+key)
	}
	if t.Failed() {
		return
	}
	approve(f, f.AwaitCommit(last.Commit, cluster.CommitHeld), "undoes the rollback of shop-web")
	f.WantConfig("shop-web", "MODE=new", "STRIPE=third-key")
	f.Must(f.Share("shop", "API_KEY=fourth-key"))
	f.WantConfig("shop-web", "STRIPE=fourth-key")

	f.Change(f.Client.Rollback(t.Context(), "shop-web", api.Rollback{}))
	f.Push(forgetest.Files{"notes": "the next commit"}, cluster.CommitDeployed)
	f.WantConfig("shop-web", "STRIPE=fourth-key")
}

func TestARollbackThatLeavesTheFileInPlaceHoldsNoCommit(t *testing.T) {
	t.Parallel()
	f := followProjectWithKey(t)
	f.Push(fileWithKey("new"), cluster.CommitDeployed)
	f.Configure("shop-worker", "OWN=1")
	for _, app := range []cluster.AppName{"shop-worker", "shop-web", "shop-web"} { // the third undoes the second
		f.Change(f.Client.Rollback(t.Context(), app, api.Rollback{}))
	}
	f.Must(f.Share("shop", "API_KEY=second-key"))
	f.WantConfig("shop-web", "MODE=new", "STRIPE=second-key")
	f.WantConfig("shop-worker", "STRIPE=second-key", "-OWN")
}

func TestMoreReplicasUndoNoRollback(t *testing.T) {
	t.Parallel()
	f := followProjectWithKey(t)
	for _, mode := range []string{"a", "b", "a"} {
		text := fileWithKey("old")["compose.yaml"] +
			"  mail: {image: mail, command: ok, scale: 2, environment: {API_KEY: own, MODE: " + mode + "}}\n"
		f.Push(forgetest.Files{"compose.yaml": text}, cluster.CommitDeployed)
	}
	for _, to := range []cluster.ReleaseVersion{2, 1} { // v1 equals the file, although the commit is still rolled back
		f.Change(f.Client.Rollback(t.Context(), "shop-mail", api.Rollback{To: to}))
	}
	fewer := api.Scale{Changes: []api.ScaleChange{{Type: cluster.ProcessMain, Quantity: 1}}}
	f.Must(servertest.ErrorOf(f.Client.Scale(t.Context(), "shop-mail", fewer)))
	f.Must(f.Share("shop", "API_KEY=second-key"))
	if n := f.Server.Store.State().LookupApp("shop-mail").Scaled(cluster.ProcessMain); n != 2 {
		p, _ := f.Server.Store.State().Project("shop")
		t.Errorf("mail has %d replicas, want the 2 of the file; the commit: %+v", n, p.Source.Last)
	}
}
