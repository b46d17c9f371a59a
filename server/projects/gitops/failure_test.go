package gitops_test

import (
	"strings"
	"testing"

	"paas/api"
	"paas/cluster"
	"paas/server/git/forge/forgetest"
	"paas/server/servertest"
)

func TestAPartlyAppliedCommitNamesItsReleasesAndTheNextOneFinishes(t *testing.T) {
	t.Parallel()
	f := servertest.FollowProject(servertest.NewHostWithDatabases(t))
	file := strings.Replace(servertest.CommittedFile, "build: worker", "build: worker, depends_on: [web]", 1)
	last := f.Push(forgetest.Files{"compose.yaml": file + servertest.CommittedDatabase, "web/new": "1",
		"worker/Procfile": "web: crash 1"}, cluster.CommitFailed)
	servertest.WantText(t, last.Reason, "(released: web)")
	fix := f.Push(forgetest.Files{"worker/Procfile": "web: ok again"}, cluster.CommitDeployed)
	if web, worker := f.CurrentRelease("shop-web"), f.CurrentRelease("shop-worker"); web.Commit != last.Commit || worker.Commit != fix.Commit {
		t.Errorf("web runs %.7s and worker %.7s, want %.7s and %.7s", web.Commit, worker.Commit, last.Commit, fix.Commit)
	}
}

func TestAProjectRoleCannotApproveALinkToAnotherApp(t *testing.T) {
	t.Parallel()
	f := servertest.FollowProject(servertest.NewHostWithDatabases(t))
	f.CreateApp("billing")
	file := strings.Replace(servertest.CommittedFile, "build: worker", "build: worker, x-paas: {links: {billing: BILLING_URL}}", 1)
	f.Push(forgetest.Files{"compose.yaml": file + servertest.CommittedDatabase}, cluster.CommitHeld)
	ann := f.Invite(api.CreateUser{Name: "ann", Projects: map[cluster.ProjectName]cluster.Role{"shop": cluster.RoleDeveloper}})
	held, err := ann.HeldCommit(t.Context(), "shop")
	f.Must(err)
	if len(held.Plan.Refusals) == 0 {
		t.Errorf("the plan has no refusal: %+v", held.Plan)
	}
	if err := ann.ApproveCommit(t.Context(), "shop", api.ApproveCommit{ID: held.ID}); err == nil || !servertest.NamesARole.MatchString(err.Error()) {
		t.Errorf("the approval returned %v", err)
	}
	f.WantConfig("shop-worker", "-BILLING_URL")
}
