//go:build slow

package integration

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"

	"paas/api"
	"paas/builder"
	"paas/cluster"
	"paas/server/deploy"
	"paas/server/git/forge/forgetest"
	"paas/server/servertest"
)

// heldBuildBed is a buildBed whose third server builds any tree, for as long as a test wants.
type heldBuildBed struct {
	buildBed
	point  holdPoint
	starts atomic.Int32
}

type heldBuilds struct {
	*servertest.StubImages
	bed *heldBuildBed
}

func (h heldBuilds) Build(ctx context.Context, r builder.Request) (*builder.Result, error) {
	h.bed.starts.Add(1)
	if err := h.bed.point.pass(ctx); err != nil {
		return nil, err
	}
	if err := os.WriteFile(filepath.Join(r.Dir, "Procfile"), []byte("web: ok\n"), 0o600); err != nil {
		return nil, err
	}
	return h.StubImages.Build(ctx, r)
}

func newHeldBuildBed(t *testing.T) *heldBuildBed {
	b := &heldBuildBed{}
	b.buildBed = buildBed{servertest.NewGroupWith(t, 3, func(s *servertest.StubImages, _ builder.Config) (deploy.Images, error) { return heldBuilds{s, b}, nil }), t}
	b.Group[0].CreateApp("blog")
	labelBuilds(b.Group[2], "only")
	return b
}

// runAcrossLeaders requires that a task leads to one build and one release, although its leader changes during the build.
func (b *heldBuildBed) runAcrossLeaders(step api.TaskStep, endTerm func()) {
	b.t.Helper()
	h, before, release := b.Group[1], int(b.starts.Load()), b.point.arm()
	builds := func() []*cluster.Build { return slices.Collect(b.state().Builds("blog"))[before:] }
	id := h.StartTask(h.Client, step)
	b.Await("the build runs", b.point.reached)
	endTerm()
	b.Await("the next leader has the build", func() bool { return builds()[0].Resumes > 0 || builds()[0].Settled() })
	release()
	h.WantTask(id, cluster.TaskSucceeded)
	all, app := builds(), b.state().LookupApp("blog")
	if len(all) != 1 || all[0].State != cluster.BuildSucceeded || int(b.starts.Load()) != before+1 || int(app.Current) != before+1 {
		b.t.Fatalf("%d starts have led to %s and %d builds, the first of which is %+v", b.starts.Load(), app.Current, len(all), all[0])
	}
}

func TestTheBuildOfATaskOutlivesItsLeader(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		b, step := newHeldBuildBed(t), api.TaskStep{App: "blog", Sample: true}
		b.runAcrossLeaders(step, b.stepDown)
		b.regainLead()
		b.runAcrossLeaders(step, b.Group[0].Stop)
	})
}

// This test takes real time, because git needs real sockets.
func TestTheBuildOfAGitSourceOutlivesItsLeader(t *testing.T) {
	t.Parallel()
	b, repo := newHeldBuildBed(t), forgetest.New(t, cluster.ForgeGitHub).Project("team/blog")
	repo.Commit("main", forgetest.Files{"Procfile": "web: ok\n"})
	source := api.SourceSettings{Paused: true, NoHook: true}
	source.URL, source.Token = repo.URL, forgetest.Token
	if _, err := b.Group[0].Client.SetSource(t.Context(), "blog", source); err != nil {
		t.Fatal(err)
	}
	b.runAcrossLeaders(api.TaskStep{App: "blog", Source: true}, b.stepDown)
	b.Await("the commit is deployed", func() bool { return b.state().LookupApp("blog").Source.Last.State == cluster.CommitDeployed })
	for _, h := range b.Group {
		h.Images.Renew("newer")
	}
	b.runAcrossLeaders(api.TaskStep{App: "blog", Rebuild: true}, b.stepDown)
}
