package server

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"

	"paas/api"
	"paas/cluster"
	"paas/internal/testutil/await"
	"paas/server/git/forge"
	"paas/server/git/forge/forgetest"
)

const (
	committedFile = `name: another
services:
  web: {build: web, ports: ["3000"], environment: {GREETING: "${GREETING:-hello}", KEY: $SERVICE_PASSWORD_KEY}, x-paas: {domains: [shop.example.com]}}
  worker: {build: worker, volumes: ["files:/files"]}
`
	committedDatabase = "  db: {image: valkey/valkey, x-paas: {managed: {plan: tiny}}}\n"
)

// followedProject is the project shop, whose source is on a fake GitHub.
type followedProject struct {
	*host
	repo *forgetest.Project
}

func followProject(h *host) *followedProject {
	f := &followedProject{h, forgetest.New(h.t, cluster.ForgeGitHub).Project("team/shop")}
	commit := f.repo.Commit("main", forgetest.Files{"compose.yaml": committedFile + committedDatabase,
		"web/Dockerfile": "FROM base", "web/Procfile": "web: ok", "worker/Dockerfile": "FROM base", "worker/Procfile": "web: ok"})
	h.must(errorOf(h.client.SetProjectSource(h.t.Context(), "shop",
		api.SourceSettings{RepositoryAccess: api.RepositoryAccess{URL: f.repo.URL, Token: forgetest.Token}})))
	f.awaitCommit(commit, cluster.CommitDeployed)
	return f
}

func (f *followedProject) notify() {
	hook, body := f.repo.Hooks()[0], []byte("{}")
	id := hook.URL[strings.LastIndex(hook.URL, "/")+1:]
	f.must(f.as("").ReceiveHook(f.t.Context(), id, forgetest.Signature(hook.Secret, body), bytes.NewReader(body)))
}

// push commits files, and waits until the commit has a state.
func (f *followedProject) push(files forgetest.Files, state cluster.CommitState) *cluster.SourceCommit {
	f.t.Helper()
	commit := f.repo.Commit("main", files)
	f.notify()
	return f.awaitCommit(commit, state)
}

func (f *followedProject) awaitCommit(commit string, state cluster.CommitState) (last *cluster.SourceCommit) {
	f.t.Helper()
	await.Within(f.t, fmt.Sprintf("commit %.7s is %s and posted", commit, state), longEnough, func() string {
		last = f.server.Store.State().SourceOf(cluster.Unit{Project: "shop"}).Last
		if last == nil || last.Commit != commit || last.State != state || !last.Posted {
			return fmt.Sprintf("%+v", last)
		}
		return ""
	})
	return last
}

func (f *followedProject) wantReleases(web, worker cluster.ReleaseVersion) {
	f.t.Helper()
	if f.latestOf("shop-web") != web || f.latestOf("shop-worker") != worker {
		f.t.Errorf("web is at %s and worker at %s, want %s and %s", f.latestOf("shop-web"), f.latestOf("shop-worker"), web, worker)
	}
}

func TestAProjectReleasesOnlyWhatACommitChanges(t *testing.T) {
	t.Parallel()
	f := followProject(newHostWithDatabases(t))
	last := f.push(forgetest.Files{"web/new": "1"}, cluster.CommitDeployed)
	if f.wantReleases(2, 1); f.currentRelease("shop-web").Commit != last.Commit || f.repo.Status(last.Commit, "paas/project/shop").State != forge.Success {
		t.Errorf("the release is %+v, and the status %+v", f.currentRelease("shop-web"), f.repo.Status(last.Commit, "paas/project/shop"))
	}
	f.must(f.share("shop", "GREETING=hi"))
	f.awaitCommit(last.Commit, cluster.CommitDeployed)
	f.wantConfig("shop-web", "GREETING=hi")
	f.wantReleases(3, 2)
	for text, reason := range map[string]string{"": "compose.yaml", "services: [": "compose.yaml", "services: {}": "no services",
		strings.Replace(committedFile, "build: worker", "build: ../..", 1) + committedDatabase: "outside",
		committedFile + committedDatabase + "  x: {image: a, privileged: true}":                "compose.yaml:6"} {
		last := f.push(forgetest.Files{"compose.yaml": text + "\n"}, cluster.CommitFailed)
		if !strings.Contains(last.Reason, reason) || strings.Contains(last.Reason, "commit-") {
			t.Errorf("want %q in: %s", reason, last.Reason)
		}
	}
	f.wantReleases(3, 2)
}

func TestACommitThatGainsRightsOrRemovesDataWaits(t *testing.T) {
	t.Parallel()
	f, ctx := followProject(newHostWithDatabases(t)), t.Context()
	f.createApp("billing")
	f.must(errorOf(f.client.CreateApp(ctx, api.CreateApp{Name: "shop-admin", Project: "shop"})))
	whole := committedFile + committedDatabase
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
		if last := f.push(forgetest.Files{"compose.yaml": text}, cluster.CommitHeld); !strings.Contains(last.Reason, reason) {
			t.Errorf("want %q in: %s", reason, last.Reason)
		}
	}
	stale, err := f.client.HeldCommit(ctx, "shop")
	f.must(err)
	last := f.push(forgetest.Files{"compose.yaml": committedFile}, cluster.CommitHeld)
	f.restart()
	f.wantReleases(1, 1)
	ann := f.invite(api.CreateUser{Name: "ann", Projects: map[cluster.ProjectName]cluster.Role{"shop": cluster.RoleDeveloper}})
	held, err := ann.HeldCommit(ctx, "shop")
	if f.must(err); !slices.Equal(held.Reasons, []string{"destroys service db"}) || f.repo.Status(last.Commit, "paas/project/shop").State != forge.Pending {
		t.Errorf("%+v", held)
	}
	f.wantError(ann.ApproveCommit(ctx, "shop", api.ApproveCommit{ID: held.ID}), cluster.KindInvalid, "operator")
	f.wantError(f.client.ApproveCommit(ctx, "shop", api.ApproveCommit{ID: stale.ID}), cluster.KindConflict, "nothing was approved")
	f.must(f.share("shop", "OTHER=1"))
	f.awaitCommit(last.Commit, cluster.CommitHeld)
	f.wantError(f.client.ApproveCommit(ctx, "shop", api.ApproveCommit{ID: held.ID}), cluster.KindConflict, "nothing was approved")
	held, err = f.client.HeldCommit(ctx, "shop")
	f.must(cmp.Or(err, f.client.ApproveCommit(ctx, "shop", api.ApproveCommit{ID: held.ID})))
	f.awaitCommit(last.Commit, cluster.CommitDeployed)
	if st := f.server.Store.State(); st.LookupApp("shop-db") != nil || !st.HasData("shop-db") || st.LookupApp("shop-admin") == nil {
		t.Errorf("services: %v", st.Members("shop"))
	}
}

func (f *followedProject) awaitReview(id cluster.ReviewID, state api.ReviewState) (found api.ReviewInfo) {
	f.t.Helper()
	await.Within(f.t, fmt.Sprintf("review %s is %s", id, state), longEnough, func() string {
		list, err := f.client.ProjectReviews(f.t.Context(), "shop")
		f.must(err)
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
	f, ctx := followProject(newHostWithDatabases(t)), t.Context()
	f.must(f.share("shop", "GREETING=hi", "STRIPE_KEY=live"))
	f.must(errorOf(f.client.ChangeTraffic(ctx, "shop-web", api.ChangeTraffic{SignIn: new(true)})))
	greedy := strings.Replace(committedFile, "build: worker", `build: worker, ports: ["80"], mem_limit: 64g, x-paas: {app: shop-worker, links: {shop-web: SHOP_URL}}`, 1)
	f.repo.Git("branch", "feature", "main")
	f.repo.Git("branch", "fork", "main")
	own := f.repo.Commit("feature", forgetest.Files{"compose.yaml": greedy + committedDatabase})
	foreign := f.repo.Commit("fork", forgetest.Files{"compose.yaml": committedFile[:strings.Index(committedFile, "  worker:")]})
	f.repo.Git("update-ref", "refs/pull/1/head", own)
	f.repo.Git("update-ref", "refs/pull/2/head", foreign)
	f.repo.Git("branch", "-D", "fork")
	f.repo.SetMembers(forgetest.Member{Name: "ann", Writes: true})
	f.repo.SetPullRequests(forge.PullRequest{Number: 1, Branch: "feature", Commit: own, BaseBranch: "main", Author: "ann"},
		forge.PullRequest{Number: 2, Branch: "fork", Commit: foreign, BaseBranch: "main", Author: "eve"})
	f.must(errorOf(f.client.SetProjectReviews(ctx, "shop", cluster.ReviewSettings{Inherit: []string{"GREETING"}})))

	if r := f.awaitReview("1", api.ReviewLive); r.Project != "shop-pr-1" || r.App != "shop-pr-1-web" {
		t.Errorf("%+v", r)
	}
	f.wantConfig("shop-pr-1-web", "GREETING=hi", "REVIEW_APP_PULL_REQUEST=1", "-STRIPE_KEY")
	st := f.server.Store.State()
	web, worker := st.RoutesOf("shop-pr-1-web", nil), st.RoutesOf("shop-pr-1-worker", nil)
	if len(web.Routes) != 1 || !web.Routes[0].Traffic.RequiresSignIn() || !web.Routes[0].NoIndex || worker != nil ||
		f.configOf("shop-pr-1-web")["KEY"] == f.configOf("shop-web")["KEY"] {
		t.Errorf("routes of web: %+v; of worker: %+v", web, worker)
	}
	f.must(errorOf(f.client.UpdateProject(ctx, "shop", api.UpdateProject{Protected: new(true)})))
	ann := f.invite(api.CreateUser{Name: "ann", Role: cluster.RoleDeveloper})
	f.wantError(errorOf(ann.ProjectConfigValues(ctx, "shop-pr-1")), cluster.KindForbidden, "protected")
	f.wantError(errorOf(ann.ServiceURL(ctx, "shop-pr-1-db")), cluster.KindForbidden, "protected")
	f.awaitReview("2", api.ReviewUnapproved)
	f.must(errorOf(f.client.ApproveProjectReview(ctx, "shop", api.ReviewApproval{ID: "2", Commit: foreign})))
	f.awaitReview("2", api.ReviewLive)
	f.wantConfig("shop-pr-2-web", "GREETING=hello")
	f.wantReleases(2, 2)

	f.repo.SetPullRequests()
	f.notify()
	await.Within(t, "nothing of the environments is left", longEnough, func() string {
		st := f.server.Store.State()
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
