package gitops_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"paas/api"
	"paas/cluster"
	"paas/internal/testutil/await"
	"paas/server/control"
	"paas/server/git/forge"
	"paas/server/git/forge/forgetest"
	"paas/server/servertest"
	"paas/store/command"
)

func wantReleases(f *servertest.FollowedProject, web, worker cluster.ReleaseVersion) {
	f.T.Helper()
	if f.LatestOf("shop-web") != web || f.LatestOf("shop-worker") != worker {
		f.T.Errorf("web is at %s and worker at %s, want %s and %s", f.LatestOf("shop-web"), f.LatestOf("shop-worker"), web, worker)
	}
}

func TestAProjectReleasesOnlyWhatACommitChanges(t *testing.T) {
	t.Parallel()
	f := servertest.FollowProject(servertest.NewHostWithDatabases(t))
	last := f.Push(forgetest.Files{"web/new": "1"}, cluster.CommitDeployed)
	wantReleases(f, 2, 1)
	if f.CurrentRelease("shop-web").Commit != last.Commit || f.Repo.Status(last.Commit, "paas/project/shop").State != forge.Success {
		t.Errorf("the release is %+v, and the status %+v", f.CurrentRelease("shop-web"), f.Repo.Status(last.Commit, "paas/project/shop"))
	}
	f.Must(f.Share("shop", "GREETING=hi"))
	f.AwaitCommit(last.Commit, cluster.CommitDeployed)
	f.WantConfig("shop-web", "GREETING=hi")
	wantReleases(f, 3, 2)
	for text, reason := range map[string]string{"": "compose.yaml", "services: [": "compose.yaml", "services: {}": "no services",
		strings.Replace(servertest.CommittedFile, "build: worker", "build: ../..", 1) + servertest.CommittedDatabase: "outside",
		servertest.CommittedFile + servertest.CommittedDatabase + "  x: {image: a, privileged: true}":                "compose.yaml:6"} {
		last := f.Push(forgetest.Files{"compose.yaml": text + "\n"}, cluster.CommitFailed)
		if !strings.Contains(last.Reason, reason) || strings.Contains(last.Reason, "commit-") {
			t.Errorf("want %q in: %s", reason, last.Reason)
		}
	}
	wantReleases(f, 3, 2)
}

func TestACommitThatGainsRightsOrRemovesDataWaits(t *testing.T) {
	t.Parallel()
	f, ctx := servertest.FollowProject(servertest.NewHostWithDatabases(t)), t.Context()
	f.CreateApp("billing")
	f.Must(servertest.ErrorOf(f.Client.CreateApp(ctx, api.CreateApp{Name: "shop-admin", Project: "shop"})))
	whole := servertest.CommittedFile + servertest.CommittedDatabase
	for reason, text := range map[string]string{
		"takes volume files at /files from shop-worker": strings.Replace(whole, `, volumes: ["files:/files"]`, "", 1),
		"changes the plan":             strings.Replace(whole, "plan: tiny", "plan: small", 1),
		"makes shop-worker public":     strings.Replace(whole, "build: worker", `build: worker, ports: ["80"]`, 1),
		"links worker to billing":      strings.Replace(whole, "build: worker", "build: worker, x-paas: {links: {billing: BILLING_URL}}", 1),
		"opens TCP port 2222":          strings.Replace(whole, "build: worker", `build: worker, x-paas: {tcp: [{port: "2222:22", allow: [192.0.2.1]}]}`, 1),
		"takes over app billing":       whole + "  x: {image: a, x-paas: {app: billing}}",
		"takes over app shop-admin":    whole + "  admin: {image: a}",
		"the name bank does not begin": whole + "  x: {image: a, x-paas: {app: bank}}",
	} {
		if last := f.Push(forgetest.Files{"compose.yaml": text}, cluster.CommitHeld); !strings.Contains(last.Reason, reason) {
			t.Errorf("want %q in: %s", reason, last.Reason)
		}
	}
	stale, err := f.Client.HeldCommit(ctx, "shop")
	f.Must(err)
	last := f.Push(forgetest.Files{"compose.yaml": servertest.CommittedFile}, cluster.CommitHeld)
	f.Restart()
	wantReleases(f, 1, 1)
	ann := f.Invite(api.CreateUser{Name: "ann", Projects: map[cluster.ProjectName]cluster.Role{"shop": cluster.RoleDeveloper}})
	held, err := ann.HeldCommit(ctx, "shop")
	f.Must(err)
	if !slices.Equal(held.Reasons, []string{"destroys service db"}) || f.Repo.Status(last.Commit, "paas/project/shop").State != forge.Pending {
		t.Errorf("%+v", held)
	}
	f.WantError(ann.ApproveCommit(ctx, "shop", api.ApproveCommit{ID: held.ID}), cluster.KindInvalid, "operator")
	f.WantError(f.Client.ApproveCommit(ctx, "shop", api.ApproveCommit{ID: stale.ID}), cluster.KindConflict, "nothing was approved")
	f.Must(f.Share("shop", "OTHER=1"))
	f.AwaitCommit(last.Commit, cluster.CommitHeld)
	f.WantError(f.Client.ApproveCommit(ctx, "shop", api.ApproveCommit{ID: held.ID}), cluster.KindConflict, "nothing was approved")
	held, err = f.Client.HeldCommit(ctx, "shop")
	f.Must(err)
	f.Must(f.Client.ApproveCommit(ctx, "shop", api.ApproveCommit{ID: held.ID}))
	f.AwaitCommit(last.Commit, cluster.CommitDeployed)
	if st := f.Server.Store.State(); st.LookupApp("shop-db") != nil || !st.HasData("shop-db") || st.LookupApp("shop-admin") == nil {
		t.Errorf("services: %v", st.Members("shop"))
	}
}

func awaitReview(f *servertest.FollowedProject, id cluster.ReviewID, state api.ReviewState) (found api.ReviewInfo) {
	f.T.Helper()
	await.Within(f.T, fmt.Sprintf("review %s is %s", id, state), servertest.LongEnough, func() string {
		list, err := f.Client.ProjectReviews(f.T.Context(), "shop")
		f.Must(err)
		if i := slices.IndexFunc(list.Reviews, func(r api.ReviewInfo) bool { return r.ID == id && r.State == state }); i >= 0 {
			found = list.Reviews[i]
			return ""
		}
		return fmt.Sprintf("%+v", list)
	})
	return found
}

func TestAPullRequestGetsAnEnvironmentOfTheProject(t *testing.T) {
	t.Parallel()
	f, ctx := servertest.FollowProject(servertest.NewHostWithDatabases(t)), t.Context()
	f.Must(f.Share("shop", "GREETING=hi", "STRIPE_KEY=live"))
	f.Must(servertest.ErrorOf(f.Client.ChangeTraffic(ctx, "shop-web", api.ChangeTraffic{SignIn: new(true)})))
	greedy := strings.Replace(servertest.CommittedFile, "build: worker", `build: worker, ports: ["80"], mem_limit: 64g, x-paas: {app: shop-worker, links: {shop-web: SHOP_URL}}`, 1)
	f.Repo.Git("branch", "feature", "main")
	f.Repo.Git("branch", "fork", "main")
	own := f.Repo.Commit("feature", forgetest.Files{"compose.yaml": greedy + servertest.CommittedDatabase})
	foreign := f.Repo.Commit("fork", forgetest.Files{"compose.yaml": servertest.CommittedFile[:strings.Index(servertest.CommittedFile, "  worker:")]})
	f.Repo.Git("update-ref", "refs/pull/1/head", own)
	f.Repo.Git("update-ref", "refs/pull/2/head", foreign)
	f.Repo.Git("branch", "-D", "fork")
	f.Repo.SetMembers(forgetest.Member{Name: "ann", Writes: true})
	f.Repo.SetPullRequests(forge.PullRequest{Number: 1, Branch: "feature", Commit: own, BaseBranch: "main", Author: "ann"},
		forge.PullRequest{Number: 2, Branch: "fork", Commit: foreign, BaseBranch: "main", Author: "eve"})
	f.Must(servertest.ErrorOf(f.Client.SetProjectReviews(ctx, "shop", cluster.ReviewSettings{Inherit: []string{"GREET*"}})))

	if r := awaitReview(f, "1", api.ReviewLive); r.Project != "shop-pr-1" || r.App != "shop-pr-1-web" {
		t.Errorf("%+v", r)
	}
	f.WantConfig("shop-pr-1-web", "GREETING=hi", "REVIEW_APP_PULL_REQUEST=1", "-STRIPE_KEY")
	st := f.Server.Store.State()
	web, worker := st.RoutesOf("shop-pr-1-web", nil), st.RoutesOf("shop-pr-1-worker", nil)
	if len(web.Routes) != 1 || !web.Routes[0].Traffic.RequiresSignIn() || !web.Routes[0].NoIndex || worker != nil ||
		f.ConfigOf("shop-pr-1-web")["KEY"] == f.ConfigOf("shop-web")["KEY"] {
		t.Errorf("routes of web: %+v; of worker: %+v", web, worker)
	}
	f.Must(servertest.ErrorOf(f.Client.UpdateProject(ctx, "shop", api.UpdateProject{Protected: new(true)})))
	ann := f.Invite(api.CreateUser{Name: "ann", Role: cluster.RoleDeveloper})
	f.WantError(servertest.ErrorOf(ann.ProjectConfigValues(ctx, "shop-pr-1")), cluster.KindForbidden, "protected")
	f.WantError(servertest.ErrorOf(ann.ServiceURL(ctx, "shop-pr-1-db")), cluster.KindForbidden, "protected")
	awaitReview(f, "2", api.ReviewUnapproved)
	f.Must(servertest.ErrorOf(f.Client.ApproveProjectReview(ctx, "shop", api.ReviewApproval{ID: "2", Commit: foreign})))
	awaitReview(f, "2", api.ReviewLive)
	f.WantConfig("shop-pr-2-web", "GREETING=hello")
	wantReleases(f, 2, 2)

	f.Repo.SetPullRequests()
	f.Notify()
	await.Within(t, "nothing of the environments is left", servertest.LongEnough, func() string {
		st := f.Server.Store.State()
		for v := range st.Volumes() {
			if strings.Contains(string(v.App), "-pr-") && !v.Destroyed {
				return "volume of " + string(v.App)
			}
		}
		if st.LookupApp("shop-pr-1-db") != nil || len(st.Environments("shop")) > 0 {
			return "an app or a project"
		}
		return ""
	})
}

func TestTheNextCommitKeepsAnUpdate(t *testing.T) {
	t.Parallel()
	f := servertest.FollowProject(servertest.NewHostWithDatabases(t))
	file := servertest.CommittedFile + servertest.CommittedDatabase + `  notes: {image: "web:1.0.0", x-paas: {updates: patch}, environment: {A: "1"}}`
	f.Push(forgetest.Files{"compose.yaml": file}, cluster.CommitDeployed)
	// This test runs in real time, so it begins the update as a window would.
	f.Must(servertest.ErrorOf(f.Server.Store.Propose(t.Context(), command.RecordImageCheck{By: control.Platform(), App: "shop-notes",
		ID: f.Server.Store.State().LookupApp("shop-notes").Identity(), Check: cluster.ImageCheck{Image: "web:1.0.0"},
		Begin: &cluster.Base{Name: "web:1.0.2", Digest: servertest.StubDigest("1.0.2", 0)}})))
	await.Within(t, "the update", servertest.LongEnough, func() string {
		if image := f.CurrentRelease("shop-notes").Prebuilt; image != "web:1.0.2" {
			return image
		}
		return ""
	})
	f.Push(forgetest.Files{"compose.yaml": strings.Replace(file, `A: "1"`, `A: "2"`, 1)}, cluster.CommitDeployed)
	if r := f.CurrentRelease("shop-notes"); r.Version != 3 || r.Prebuilt != "web:1.0.2" {
		t.Errorf("the commit has made %s with %s", r.Version, r.Prebuilt)
	}
}
