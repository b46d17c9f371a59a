package command

import (
	"strings"
	"testing"

	"paas/cluster"
)

func gitSource(id string) cluster.Source {
	return cluster.Source{ID: strings.Repeat(id, 32), URL: "https://git.example.com/team/repo.git", Forge: cluster.ForgeGitea,
		Token: sealed("token"), HookSecret: sealed("hook")}
}

func sourceCommit(n int, state cluster.CommitState) *cluster.SourceCommit {
	return &cluster.SourceCommit{Commit: testHash(n), State: state, At: epoch}
}

func TestSourceKeepsItsProgressUntilItsIDChanges(t *testing.T) {
	r, first := withApp(t), gitSource("a")
	r.must(SetSource{By: by(1), App: "blog", Source: first, Branch: "stable"},
		RecordSource{By: by(2), App: "blog", ID: first.ID, Paused: new(true), Last: sourceCommit(1, cluster.CommitDeployed)},
		SetSource{By: by(3), App: "blog", Source: first})
	if app := r.app("blog"); app.DeployBranch != "stable" || !app.Source.Paused || app.Source.Last == nil {
		t.Fatalf("got branch %q and %+v", app.DeployBranch, app.Source)
	}
	r.must(SetSource{By: by(4), App: "blog", Source: gitSource("b")})
	if s := r.app("blog").Source; s.Paused || s.Last != nil {
		t.Fatalf("the new source is %+v", s)
	}
	r.refuse(RecordSource{By: by(5), App: "blog", ID: first.ID, Paused: new(true)}, cluster.KindNotFound, "git_source")
	r.must(RemoveSource{By: by(6), App: "blog"})
	r.refuse(RemoveSource{By: by(7), App: "blog"}, cluster.KindNotFound, "git_source")
}

func TestPostedAppliesOnlyToTheStateThatWasPosted(t *testing.T) {
	r, s := withApp(t), gitSource("a")
	record := func(c RecordSource) RecordSource {
		c.By, c.App, c.ID = by(2), "blog", s.ID
		return c
	}
	r.must(SetSource{By: by(1), App: "blog", Source: s}, record(RecordSource{Last: sourceCommit(1, cluster.CommitSkipped)}))
	if action := r.lastEvent().Action; action != "source.skipped" {
		t.Errorf("the last event is %s", action)
	}
	r.same(record(RecordSource{Posted: sourceCommit(1, cluster.CommitWaiting)}))
	r.same(record(RecordSource{Posted: sourceCommit(2, cluster.CommitSkipped), Paused: new(false)}))
	r.must(record(RecordSource{Posted: sourceCommit(1, cluster.CommitSkipped)}))
	if !r.app("blog").Source.Last.Posted {
		t.Error("the commit is not marked as posted")
	}
	r.refuse(record(RecordSource{Last: sourceCommit(1, "lost")}), cluster.KindInvalid, "commit")
}

func TestInvalidSourcesAreRefused(t *testing.T) {
	r := withApp(t)
	for _, change := range []func(*cluster.Source){
		func(s *cluster.Source) { s.ID = "../a" },
		func(s *cluster.Source) { s.URL = "ssh://git.example.com/blog.git" }, // without a deploy key
		func(s *cluster.Source) { s.Forge = "other" },
		func(s *cluster.Source) { s.Username = "a:b" },
		func(s *cluster.Source) { s.After = []string{"a\nb"} },
		func(s *cluster.Source) { s.Forge, s.After = cluster.ForgeNone, []string{"ci"} },
	} {
		s := gitSource("a")
		change(&s)
		r.refuse(SetSource{By: by(1), App: "blog", Source: s}, cluster.KindInvalid, "git_source")
	}
}
