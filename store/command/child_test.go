package command

import (
	"slices"
	"strings"
	"testing"

	"paas/cluster"
)

func (g *commands) drawChild() Command {
	id := pick[cluster.ReviewID](g.t, "review", "1", "2", "branch:new")
	head := cluster.ReviewHead{Commit: testHash(pick(g.t, "commit", 1, 2)), Trusted: pick(g.t, "trusted", true, false)}
	return pick[Command](g.t, "child",
		SetReviews{By: g.by(), App: g.app(), Settings: &cluster.ReviewSettings{}}, SetReviews{By: g.by(), App: g.app()},
		RecordReviews{By: g.by(), App: g.app(), Heads: map[cluster.ReviewID]cluster.ReviewHead{id: head, "3": head}},
		RecordReviews{By: g.by(), App: g.app(), Closed: []cluster.ReviewID{id}},
		ChangeReview{By: g.by(), App: g.app(), ID: id, Action: pick(g.t, "action", ReviewDeploy, ReviewApprove, ReviewDestroy), Commit: head.Commit},
		CreateChild{By: g.by(), Name: g.app(), Child: cluster.Child{Parent: g.app(), Review: id}},
		CreateChild{By: g.by(), Name: g.app(), Child: cluster.Child{Parent: g.app(), Build: cluster.BuildID(g.id("b"))}},
		ConfigureChild{By: g.by(), App: g.app(), Set: g.config(), Setup: &ChildSetup{}})
}

func pullRequest(id cluster.ReviewID, commit int, trusted bool) RecordReviews {
	return RecordReviews{By: by(3), App: "blog",
		Heads: map[cluster.ReviewID]cluster.ReviewHead{id: {Commit: testHash(commit), Trusted: trusted}}}
}

// withReviewApp returns the app blog with the review app blog-pr-1, which is linked to its database blog-pr-1-db.
func withReviewApp(t *testing.T, trusted bool) *replica {
	r := withApp(t)
	r.withNode(nodeA)
	r.must(SetReviews{By: by(2), App: "blog", Settings: &cluster.ReviewSettings{}}, pullRequest("1", 1, trusted),
		CreateChild{By: by(4), Name: "blog-pr-1", Child: cluster.Child{Parent: "blog", Review: "1", Trusted: trusted}},
		CreateService{By: by(5), Name: "blog-pr-1-db", Service: postgres, Path: "/data", Parent: "blog-pr-1", Node: nodeA},
		ConfigureChild{By: by(6), App: "blog-pr-1", Set: set("DATABASE_URL", "url"),
			Setup: &ChildSetup{Links: []cluster.Link{{To: "blog-pr-1-db", Host: "db.internal", Variable: "DATABASE_URL"}}}})
	return r
}

// removeDestroyed does the scheduler's part, and returns the remaining apps.
func (r *replica) removeDestroyed() (left []cluster.AppName) {
	r.tb.Helper()
	var plan cluster.Plan
	for a := range r.state.Apps() {
		if a.Destroying {
			plan.RemoveApps = append(plan.RemoveApps, a.Name)
		} else {
			left = append(left, a.Name)
		}
	}
	r.must(ApplyPlan{By: by(20), Plan: plan})
	return left
}

func TestAForkGetsNoCommandsOfItsParent(t *testing.T) {
	all := cluster.BuildSettings{StartCommand: "serve --password x", BuildCommand: "TOKEN=x make", Dockerfile: "ops/web"}
	for trusted, want := range map[bool]cluster.BuildSettings{true: all, false: {Dockerfile: all.Dockerfile}} {
		r := withReviewApp(t, trusted)
		r.must(UpdateApp{By: by(7), Name: "blog", Build: &all}, ConfigureChild{By: by(8), App: "blog-pr-1", Setup: &ChildSetup{}})
		if got := r.state.LookupApp("blog-pr-1").OwnBuildSettings(); got != want {
			t.Errorf("trusted %t: got %+v", trusted, got)
		}
	}
}

func TestReviewAppEndsWithItsData(t *testing.T) {
	for name, end := range map[string]Command{
		"closed":           RecordReviews{By: by(9), App: "blog", Closed: []cluster.ReviewID{"1"}},
		"turned off":       SetReviews{By: by(9), App: "blog"},
		"review destroyed": ChangeReview{By: by(9), App: "blog", ID: "1", Action: ReviewDestroy},
		"app destroyed":    DestroyApp{By: by(9), Name: "blog-pr-1"},
		"parent destroyed": DestroyApp{By: by(9), Name: "blog"},
	} {
		t.Run(name, func(t *testing.T) {
			r := withReviewApp(t, true)
			r.must(CreateVolume{By: by(7), App: "blog", Name: "uploads", Node: nodeA},
				CreateVolume{By: by(7), App: "blog-pr-1", Name: "uploads", Node: nodeA}, end)
			if left := r.removeDestroyed(); slices.ContainsFunc(left, func(n cluster.AppName) bool { return n != "blog" }) {
				t.Errorf("apps left: %v", left)
			}
			for v := range r.state.Volumes() {
				if v.Destroyed == (v.App == "blog") {
					t.Errorf("volume %s of %s: destroyed is %v", v.Name, v.App, v.Destroyed)
				}
			}
			if n := len(r.state.DestroyedOn(nodeA)); n != 2 {
				t.Errorf("the node has to delete %d volumes, want 2", n)
			}
		})
	}
}

func TestTestAppEndsWithItsBuild(t *testing.T) {
	r := withApp(t)
	first, second := r.must(StartBuild{By: by(2), App: "blog"}).Build, r.must(StartBuild{By: by(2), App: "blog"}).Build
	r.must(CreateChild{By: by(3), Name: "blog-test", Child: cluster.Child{Parent: "blog", Build: first}},
		CreateChild{By: by(3), Name: "blog-test-2", Child: cluster.Child{Parent: "blog", Build: second}},
		CreateService{By: by(4), Name: "blog-test-db", Service: postgres, Path: "/data", Parent: "blog-test"})
	if routes := r.state.Routes().Routes; len(routes) != 1 {
		t.Errorf("test apps have routes: %v", routes)
	}
	r.must(FinishBuild{By: by(5), ID: first, State: cluster.BuildFailed})
	r.refuse(CreateService{By: by(6), Name: "late", Service: postgres, Path: "/data", Parent: "blog-test"}, cluster.KindConflict, "app_destroying")
	if left := r.removeDestroyed(); !slices.Equal(left, []cluster.AppName{"blog", "blog-test-2"}) {
		t.Errorf("apps left: %v", left)
	}
	r.refuse(CreateChild{By: by(7), Name: "blog-test", Child: cluster.Child{Parent: "blog", Build: first}}, cluster.KindConflict, "child_app")
}

func TestChildNeverTakesANameWithData(t *testing.T) {
	r := withApp(t)
	r.must(CreateApp{By: by(2), Name: "blog-test"}, CreateVolume{By: by(2), App: "blog-test", Name: "data"}, DestroyApp{By: by(3), Name: "blog-test"},
		CreateApp{By: by(4), Name: "blog-test-2"}, RenameApp{By: by(5), Name: "blog-test-2", To: "other"})
	r.removeDestroyed()
	child := cluster.Child{Parent: "blog", Build: r.must(StartBuild{By: by(21), App: "blog"}).Build}
	r.refuse(CreateChild{By: by(22), Name: "blog-test", Child: child}, cluster.KindConflict, "app_exists")
	for _, c := range []struct{ parent, suffix, want string }{
		{"blog", "test", "blog-test-4"},
		{"blog", "br-Feature/Größe_2", "blog-br-feature-gr-e-2"},
		{"blog", "br-" + strings.Repeat("x", 99), "blog-br-xxxxxxxxxxxxxxxx"},
		{strings.Repeat("a", 33) + "-bcdefg", "pr-12", strings.Repeat("a", 33) + "-pr-12"},
	} {
		got := r.state.ChildName(cluster.AppName(c.parent), c.suffix, func(n cluster.AppName) bool { return n == "blog-test-3" })
		if string(got) != c.want {
			t.Errorf("ChildName(%s, %s) = %s, want %s", c.parent, c.suffix, got, c.want)
		}
	}
}

func TestChildrenAreNotMadePermanent(t *testing.T) {
	r := withReviewApp(t, true)
	for _, c := range []Command{
		RenameApp{By: by(9), Name: "blog-pr-1", To: "kept"}, AddDomain{By: by(9), App: "blog-pr-1", Host: "example.com"},
		LinkApp{By: by(9), App: "blog", To: "blog-pr-1-db", Variable: "A", URL: sealed("url")},
		LinkApp{By: by(9), App: "blog-pr-1", To: "blog", Variable: "A", URL: sealed("url")},
		KeepArchive{By: by(9), ID: archiveID, App: "blog-pr-1-db", Volume: postgres.Volume()},
		SetTraffic{By: by(9), App: "blog-pr-1"}, SetReviews{By: by(9), App: "blog-pr-1", Settings: &cluster.ReviewSettings{}},
		CreateService{By: by(9), Name: "db", Service: postgres, Path: "/data", Parent: "blog"},
		ConfigureChild{By: by(9), App: "blog"},
		CreateChild{By: by(9), Name: "again", Child: cluster.Child{Parent: "blog", Review: "1"}},
		CreateChild{By: by(9), Name: "closed", Child: cluster.Child{Parent: "blog", Review: "2"}},
	} {
		r.refuse(c, cluster.KindConflict, "child_app")
	}
}

func TestUntrustedReviewAppGetsNothingOfItsParent(t *testing.T) {
	r := withReviewApp(t, false)
	for _, s := range []ChildSetup{{Inherited: []string{"KEY"}}, {Links: []cluster.Link{{To: "blog"}}}} {
		r.refuse(ConfigureChild{By: by(9), App: "blog-pr-1", Setup: &s}, cluster.KindConflict, "child_app")
	}
}

func TestSetupRemovesVariablesThatAreNoLongerInherited(t *testing.T) {
	r := withReviewApp(t, true)
	r.must(ConfigureChild{By: by(7), App: "blog-pr-1", Set: set("KEY", "secret"), Setup: &ChildSetup{Inherited: []string{"KEY"}}},
		ConfigureChild{By: by(8), App: "blog-pr-1", Set: set("OWN", "a")}, ConfigureChild{By: by(9), App: "blog-pr-1", Setup: &ChildSetup{}})
	if config := r.app("blog-pr-1").Config; len(config) != 1 || config["OWN"].Box == nil {
		t.Errorf("config: %v", config)
	}
}

func TestReviewAppFollowsItsParent(t *testing.T) {
	r := withReviewApp(t, true)
	r.must(SetTraffic{By: by(7), App: "blog", Rules: &cluster.TrafficRules{User: "team", PasswordHash: "hash"}},
		RenameApp{By: by(8), Name: "blog", To: "news"})
	if root := r.state.RootOf(r.app("blog-pr-1-db")); root == nil || root.Name != "news" {
		t.Errorf("root: %v", root)
	}
	for _, rt := range r.state.Routes().Routes {
		if rt.PasswordHash != "hash" || rt.NoIndex != (rt.App == "blog-pr-1") {
			t.Errorf("route of %s: %+v", rt.App, rt)
		}
	}
}

func TestApprovalIsForOneWholeCommit(t *testing.T) {
	r := withReviewApp(t, false)
	approve := func(commit string) ChangeReview {
		return ChangeReview{By: by(9), App: "blog", ID: "1", Action: ReviewApprove, Commit: commit}
	}
	allowed := func() bool { return r.app("blog").Reviews.Find("1").Allowed() }
	r.refuse(approve(testHash(1)[:12]), cluster.KindConflict, "review_commit")
	r.refuse(approve(testHash(2)), cluster.KindConflict, "review_commit")
	if allowed() {
		t.Error("allowed without an approval")
	}
	r.must(approve(testHash(1)))
	if !allowed() {
		t.Error("not allowed after the approval")
	}
	r.same(approve(testHash(1)))
	r.same(pullRequest("1", 1, false))
	r.must(pullRequest("1", 2, false))
	if allowed() {
		t.Error("the approval applies to the next commit")
	}
	r.must(ChangeReview{By: by(9), App: "blog", ID: "1", Action: ReviewDestroy}, approve(testHash(2)))
	if !r.app("blog").Reviews.Find("1").Outdated() {
		t.Error("an approval after the app has expired deploys nothing")
	}
}

func TestAnInheritedPatternNeedsAMatchAndItsLevel(t *testing.T) {
	r := withReviewApp(t, true)
	r.must(ChangeConfig{By: by(7), App: "blog", Set: set("LOG_LEVEL", "a")})
	at := func(level int, pattern string) SetReviews {
		d, settings := r.state.Draft(r.state.Index()), *r.state.Settings()
		settings.FeatureLevel = level
		d.PutSettings(settings)
		r.state = d.State()
		return SetReviews{By: by(9), App: "blog", Settings: &cluster.ReviewSettings{Inherit: []string{pattern}}}
	}
	r.refuse(at(cluster.LevelInheritPatterns-1, "LOG_*"), cluster.KindInvalid, "config_key")
	r.refuse(at(cluster.LevelInheritPatterns, "TYPO_*"), cluster.KindNotFound, "config_key")
	r.must(at(cluster.LevelInheritPatterns, "LOG_*"))
}

func TestReviewSettingsAreChecked(t *testing.T) {
	r := withReviewApp(t, true)
	r.must(CreateService{By: by(7), Name: "db", Service: postgres, Path: "/data"}, ChangeConfig{By: by(7), App: "blog", Set: set("KEY", "a")},
		LinkApp{By: by(8), App: "blog", To: "db", Variable: "DATABASE_URL", URL: sealed("url")})
	on := func(s cluster.ReviewSettings) SetReviews { return SetReviews{By: by(9), App: "blog", Settings: &s} }
	r.refuse(on(cluster.ReviewSettings{Inherit: []string{"DATABASE_URL"}}), cluster.KindInvalid, "reviews")
	r.refuse(on(cluster.ReviewSettings{Inherit: []string{"TYPO"}}), cluster.KindNotFound, "config_key")
	r.refuse(on(cluster.ReviewSettings{Max: cluster.MaxReviewApps + 1}), cluster.KindInvalid, "reviews")
	r.same(on(cluster.ReviewSettings{}))
	r.must(on(cluster.ReviewSettings{Inherit: []string{"KEY"}}))
	if r.app("blog").Reviews.Find("1").Retries != 1 {
		t.Error("the review app is not deployed with the new variables")
	}
	if r.app("blog-pr-1").Destroying {
		t.Error("a further variable has destroyed the review app")
	}
	r.must(on(cluster.ReviewSettings{}))
	if !r.app("blog-pr-1-db").Destroying || r.app("blog").Reviews.Find("1").Retries != 2 {
		t.Error("the review app that had the variable is not replaced")
	}
}
