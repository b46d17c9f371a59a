package server

import (
	"context"
	"io"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"paas/api"
	"paas/builder"
	"paas/cluster"
	"paas/internal/wait"
	"paas/server/deploy"
)

// A holdPoint stops the next call of pass after each call of arm. All servers of a group share it.
type holdPoint struct {
	next atomic.Pointer[chan struct{}]
	// ignoresContext makes pass wait like a stalled disk.
	ignoresContext atomic.Bool
}

func (p *holdPoint) arm() (release func()) {
	released := make(chan struct{})
	p.next.Store(&released)
	return func() { close(released) }
}

func (p *holdPoint) reached() bool { return p.next.Load() == nil }

func (p *holdPoint) pass(ctx context.Context) error {
	if p.ignoresContext.Load() {
		ctx = context.WithoutCancel(ctx)
	}
	if released := p.next.Swap(nil); released != nil && !wait.For(ctx, *released) {
		return context.Cause(ctx)
	}
	return nil
}

// heldReplication holds a deployment between its build and its release.
type heldReplication struct {
	*stubImages
	point *holdPoint
}

func (h heldReplication) Ensure(ctx context.Context, _ cluster.Image) error { return h.point.pass(ctx) }

func newBedWithHeldReplication(t *testing.T) (buildBed, *holdPoint) {
	point := &holdPoint{}
	g := newGroupWith(t, 3, func(s *stubImages, _ builder.Config) (deploy.Images, error) { return heldReplication{s, point}, nil })
	g[0].createApp("blog")
	return buildBed{g, t}, point
}

// regainLead changes the leader until it is the first server.
func (b buildBed) regainLead() {
	b.t.Helper()
	for range 20 {
		passTime(time.Second)
		if at, _ := b.leader(); at == 0 {
			return
		}
		b.stepDown()
	}
	b.t.Fatal("the first server does not get the lead")
}

func (b buildBed) state() *cluster.State {
	at, _ := b.leader()
	return b.group[at].server.Store.State()
}

func TestAnUploadFromAnEarlierTermStartsNoBuild(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		b, done := newBuildBed(t), make(chan error, 1)
		stall, resume := io.Pipe()
		archive := sourceArchive(t, slowSource())
		in := api.DeploySource{Archive: io.MultiReader(io.LimitReader(archive, 20), stall, archive)}
		go func() { done <- errorOf(b.group[0].client.DeploySource(t.Context(), "blog", in, nil)) }()
		passTime(time.Second)
		b.stepDown()
		b.regainLead()
		_ = resume.Close()
		passTime(time.Second)
		if builds := slices.Collect(b.state().Builds("blog")); len(builds) > 0 {
			t.Fatalf("the app has the build %+v", builds[0])
		}
		if err := <-done; cluster.KindOf(err) != cluster.KindUnavailable {
			t.Errorf("the client got %v", err)
		}
	})
}

func TestASessionOfAnEarlierTermDoesNotRepeatTheRelease(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		b, point := newBedWithHeldReplication(t)
		point.ignoresContext.Store(true)
		release, result := point.arm(), b.deploySlowly(t.Context(), b.group[0].client)
		passTime(slowBuildTime)
		b.await("the image is being replicated", point.reached)
		b.stepDown()
		passTime(slowBuildTime)
		b.await("the next leader has deployed it", func() bool { return b.state().LookupApp("blog").Current == 1 })
		b.regainLead()
		release()
		if res, err := result(); err != nil || res.Release != 1 || b.state().LookupApp("blog").Latest != 1 {
			t.Errorf("the client got %+v, %v", res, err)
		}
	})
}

func TestTheBuildOfAKilledClientIsCancelled(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		b := newBuildBed(t)
		in := api.DeploySource{Archive: sourceArchive(t, slowSource())}
		ctx, disconnect := context.WithCancel(t.Context())
		go func() {
			defer disconnect()
			_, _ = b.group[0].client.DeploySource(ctx, "blog", in, func(p api.Progress) {
				if p.Resumable != nil {
					runtime.Goexit() // the client gets no chance to ask for the cancellation
				}
			})
		}()
		<-ctx.Done()
		passTime(time.Second)
		b.stepDown()
		// A follower may not have seen so short a build, and then keeps its source until a sweep.
		if build := b.settledBuild(); build.State != cluster.BuildCancelled || build.Resumes != 0 {
			t.Errorf("the build is %+v", build)
		}
	})
}

func TestAResumedDeploymentCanBeCancelledUntilItsRelease(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		b, point := newBedWithHeldReplication(t)
		defer point.arm()()
		h := b.group[0]
		result := b.deploySlowly(t.Context(), h.client)
		b.stepDown()
		passTime(slowBuildTime)
		b.await("the image is being replicated", point.reached)
		if err := h.client.CancelBuild(t.Context(), "blog", slices.Collect(b.state().Builds("blog"))[0].ID); err != nil {
			t.Fatal(err)
		}
		if _, err := result(); err == nil || b.onlyBuild().State != cluster.BuildCancelled {
			t.Errorf("the client got %v, and the build is %+v", err, b.onlyBuild())
		}
		ctx, cancel := context.WithTimeout(t.Context(), longEnough)
		defer cancel()
		if res, _, err := h.deployCtx(ctx, "blog", procfile("web: ok\n")); err != nil || res.Release != 1 {
			t.Errorf("the next deployment got %+v, %v", res, err)
		}
	})
}

func TestAFormerLeaderGetsTheWholeLogFromAThirdServer(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		b := newBuildBed(t)
		result := b.deploySlowly(t.Context(), b.group[1].client)
		b.group[0].stop()
		res, err := result()
		if err != nil {
			t.Fatal(err)
		}
		passTime(time.Second) // the third server copies the log
		finisher, _ := b.leader()
		b.group[finisher].stop()
		b.group[0].start()
		b.regainLead()
		var log strings.Builder
		if err := b.group[0].client.BuildLog(t.Context(), "blog", res.Build, &log); err != nil {
			t.Fatal(err)
		}
		contains(t, log.String(), "compiled slowly")
	})
}
