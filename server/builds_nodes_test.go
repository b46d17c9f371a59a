package server

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/internal/testutil/await"
	"paas/internal/testutil/fixture"
	"paas/server/control"
	"paas/store/command"
)

// slowBuildTime is the duration of a stub's build whose file "build" contains "slow". It outlasts 2 leader changes.
const slowBuildTime = 2*stepDownTime + 4*time.Second

func slowSource() map[string]string {
	return map[string]string{"Procfile": "web: ok\n", "build": "slow"}
}

func (h *host) labelBuilds(mode string) {
	h.t.Helper()
	if _, err := h.client.UpdateNode(h.t.Context(), string(h.server.Self), api.UpdateNode{SetLabels: map[string]string{"builds": mode}}); err != nil {
		h.t.Fatal(err)
	}
}

// slowBuilds returns the number of slow builds that each server has started.
func (g group) slowBuilds() (counts []int32) {
	for _, h := range g {
		counts = append(counts, h.images.slow.Load())
	}
	return counts
}

// buildBed is a cluster of 3 servers with the app blog. Its first server leads.
type buildBed struct {
	group
	t *testing.T
}

func newBuildBed(t *testing.T) buildBed {
	b := buildBed{newGroup(t, 3), t}
	b.group[0].createApp("blog")
	return b
}

// deploySlowly starts a deployment, and returns when its build runs.
func (b buildBed) deploySlowly(ctx context.Context, client *api.Client) (result func() (*api.DeployResult, error)) {
	var res *api.DeployResult
	done := make(chan error, 1)
	in := api.DeploySource{Archive: sourceArchive(b.t, slowSource()), Description: "Slow"}
	go func() {
		var err error
		res, err = client.DeploySource(ctx, "blog", in, nil)
		done <- err
	}()
	b.await("the build runs", func() bool { return slices.Max(b.slowBuilds()) > 0 })
	passTime(time.Second)
	return func() (*api.DeployResult, error) { err := <-done; return res, err }
}

func (b buildBed) stepDown() {
	b.t.Helper()
	at, _ := b.leader()
	if err := b.group[at].stepDown(); err != nil {
		b.t.Fatal(err)
	}
}

// onlyBuild is like settledBuild, but also waits until the build's source is deleted.
func (b buildBed) onlyBuild() *cluster.Build {
	b.t.Helper()
	b.settledBuild()
	b.await("the source is deleted", func() bool {
		return !slices.ContainsFunc(b.group, func(h *host) bool {
			files, _ := os.ReadDir(filepath.Join(h.dir, "build-sources"))
			return h.stop != nil && len(files) > 0
		})
	})
	return b.settledBuild()
}

// settledBuild waits until the app's single build is settled.
func (b buildBed) settledBuild() *cluster.Build {
	b.t.Helper()
	var all []*cluster.Build
	b.await("the build is settled", func() bool {
		all = slices.Collect(b.state().Builds("blog"))
		return all[0].Settled()
	})
	if len(all) != 1 {
		b.t.Fatalf("the app has %d builds", len(all))
	}
	return all[0]
}

func TestADeploymentOutlivesItsLeaderAndItsNode(t *testing.T) {
	for name, c := range map[string]struct {
		label   bool // reserves the third server
		fault   func(b buildBed)
		starts  int32
		resumes int
	}{
		"the leader builds and steps down": {false, buildBed.stepDown, 1, 1},
		"the leader builds and stops":      {false, func(b buildBed) { b.group[0].stop() }, 2, 1},
		"the leader of a build node stops": {true, func(b buildBed) { b.group[0].stop() }, 1, 1},
		"the leader changes twice":         {true, func(b buildBed) { b.stepDown(); passTime(2 * time.Second); b.stepDown() }, 1, 2},
		"the build node stops":             {true, func(b buildBed) { b.group[2].stop() }, 2, 0},
		"the only build node restarts": {true, func(b buildBed) {
			b.group[0].labelBuilds("off")
			b.group[1].labelBuilds("off")
			b.group[2].stop()
			b.group[2].start()
		}, 2, 0},
	} {
		runInBubble(t, name, func(t *testing.T) {
			b := newBuildBed(t)
			if c.label {
				b.group[2].labelBuilds("only")
			}
			client := b.group[1].client
			result := b.deploySlowly(t.Context(), client)
			c.fault(b)
			res, err := result()
			if err != nil || res.Release != 1 || res.URL == "" {
				t.Fatalf("the client got %+v, %v", res, err)
			}
			build, n := b.onlyBuild(), b.slowBuilds()
			if build.State != cluster.BuildSucceeded || build.Resumes != c.resumes || n[0]+n[1]+n[2] != c.starts {
				t.Errorf("the servers started %v builds for %+v", n, build)
			}
			if r, err := client.Release(t.Context(), "blog", 1); err != nil || r.Description != "Slow" || r.CreatedBy != build.CreatedBy {
				t.Errorf("the release is %+v, %v", r, err)
			}
			b.stepDown()
			var log bytes.Buffer
			if err := client.BuildLog(t.Context(), "blog", build.ID, &log); err != nil {
				t.Fatal(err)
			}
			contains(t, log.String(), "compiling blog")
			contains(t, log.String(), "compiled slowly")
		})
	}
}

func TestTheNextLeaderDoesNotDeployWhatIsNoLongerWanted(t *testing.T) {
	for name, withdraw := range map[string]func(b buildBed, token cluster.TokenID, hangUp func()) error{
		"the client hangs up": func(_ buildBed, _ cluster.TokenID, hangUp func()) error { hangUp(); return nil },
		"the client hangs up after a leader change": func(b buildBed, _ cluster.TokenID, hangUp func()) error {
			b.stepDown()
			passTime(time.Second)
			hangUp()
			return nil
		},
		"the token is revoked": func(b buildBed, token cluster.TokenID, _ func()) error {
			return errorOf(b.group[0].server.Store.Propose(b.t.Context(), command.RevokeToken{By: control.Platform(), ID: token}))
		},
		"the resumed build is cancelled": func(b buildBed, _ cluster.TokenID, _ func()) error {
			b.stepDown()
			passTime(time.Second)
			return b.group[0].client.CancelBuild(b.t.Context(), "blog", slices.Collect(b.group[0].server.Store.State().Builds("blog"))[0].ID)
		},
	} {
		runInBubble(t, name, func(t *testing.T) {
			b := newBuildBed(t)
			token, err := b.group[0].client.CreateToken(t.Context(), api.CreateToken{Name: "ci", Scope: cluster.ScopeDeploy})
			if err != nil {
				t.Fatal(err)
			}
			ctx, hangUp := context.WithCancel(t.Context())
			defer hangUp()
			result := b.deploySlowly(ctx, b.group[0].as(string(token.Text)))
			if err := withdraw(b, token.ID, hangUp); err != nil {
				t.Fatal(err)
			}
			passTime(time.Second)
			b.stepDown()
			b.onlyBuild()
			if passTime(time.Second); b.group[0].images.slowEnded.Load() != 1 {
				t.Error("the build still takes a slot on its node")
			}
			passTime(slowBuildTime)
			_, err = result()
			if build := b.onlyBuild(); err == nil || build.State == cluster.BuildSucceeded || b.group[0].server.Store.State().LookupApp("blog").Latest != 0 {
				t.Errorf("the client got %v, and the build is %+v", err, build)
			}
		})
	}
}

func TestLaterChangesWaitForAResumedBuild(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		b := newBuildBed(t)
		result := b.deploySlowly(t.Context(), b.group[0].client)
		b.stepDown()
		later := b.group[1].mustDeploy("blog", procfile("web: ok later\n"))
		if first, err := result(); err != nil || first.Release != 1 || later.Release != 2 {
			t.Errorf("the first deployment got %+v, %v, and the later one %+v", first, err, later)
		}
	})
}

func TestABuildThatNobodyRepeatsFails(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		b := newBuildBed(t)
		first := b.group[0]
		first.propose(command.StartBuild{By: control.Platform(), App: "blog", Node: first.server.Self, Resumable: true})
		id := slices.Collect(b.state().Builds("blog"))[0].ID
		fixture.AddFile(t, filepath.Join(first.dir, "builds"), string(id)+".log", "compiling blog\n")
		b.stepDown()
		var log bytes.Buffer
		if err := first.client.BuildLog(t.Context(), "blog", id, &log); err != nil {
			t.Fatal(err)
		}
		contains(t, log.String(), "compiling blog")
		contains(t, b.onlyBuild().Failure, "the deployment was not repeated")
	})
}

func TestBuildsSpreadOverBuildNodesAndReturnToTheirCaches(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		g := newGroup(t, 3)
		g[1].labelBuilds("on")
		g[2].labelBuilds("only")
		apps, done := []cluster.AppName{"app-a", "app-b", "app-c", "app-d", "app-e"}, make(chan error, 5)
		for _, app := range apps {
			g[0].createApp(app)
			go func() { _, _, err := g[0].deploy(app, slowSource()); done <- err }()
		}
		passTime(slowBuildTime / 2)
		if got := g.slowBuilds(); !slices.Equal(got, []int32{0, 2, 2}) {
			t.Errorf("the servers run %v builds", got)
		}
		page, err := g[1].client.ListBuilds(t.Context(), api.BuildQuery{})
		queued := slices.DeleteFunc(page.Items, func(b cluster.Build) bool { return !b.Queued })
		if err != nil || len(queued) != 1 {
			t.Fatalf("the queued builds are %+v, %v", queued, err)
		}
		if own, err := g[1].client.Builds(t.Context(), queued[0].App); err != nil || !own[0].Queued || own[0].State != cluster.BuildRunning {
			t.Errorf("the app lists %+v, %v", own, err)
		}
		for _, name := range apps {
			want := map[bool]string{true: "build queued", false: "building"}[name == queued[0].App]
			if app, err := g[1].client.App(t.Context(), name); err != nil || app.Status() != api.AppIsBuilding || app.StatusText() != want {
				t.Errorf("%s is not shown as %q: %+v, %v", name, want, app, err)
			}
		}
		passTime(slowBuildTime)
		for range apps {
			if err := await.Receive(t, "a deployment ends", done); err != nil {
				t.Fatal(err)
			}
		}
		for _, app := range apps {
			g[0].mustDeploy(app, procfile("web: ok again\n"))
			st := g[0].server.Store.State()
			if builds := slices.Collect(st.Builds(app)); len(builds[0].Builders) != 1 || !slices.Equal(builds[0].Builders, builds[1].Builders) {
				t.Errorf("%s was built on %v and then on %v", app, builds[0].Builders, builds[1].Builders)
			}
			for a := range st.Allocations() {
				if a.Node == g[2].server.Self {
					t.Errorf("%s has a replica on the reserved node", a.App)
				}
			}
		}
		for _, h := range g {
			h.labelBuilds("off")
		}
		_, _, err = g[0].deploy(apps[0], slowSource())
		contains(t, fmt.Sprint(err), "each one has the label builds=off")
	})
}
