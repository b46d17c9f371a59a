//go:build slow

package integration

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/internal/testutil/await"
	"paas/internal/testutil/fixture"
	"paas/server/control"
	"paas/server/servertest"
	"paas/store/command"
)

func slowSource() map[string]string {
	return map[string]string{"Procfile": "web: ok\n", "build": "slow"}
}

func labelBuilds(h *servertest.Host, mode string) {
	h.T.Helper()
	if _, err := h.Client.UpdateNode(h.T.Context(), string(h.Server.Self), api.UpdateNode{SetLabels: map[string]string{"builds": mode}}); err != nil {
		h.T.Fatal(err)
	}
}

// buildBed is a cluster of 3 servers with the app blog. Its first server leads.
type buildBed struct {
	servertest.Group
	t *testing.T
}

func newBuildBed(t *testing.T) buildBed {
	b := buildBed{servertest.NewGroup(t, 3), t}
	b.Group[0].CreateApp("blog")
	return b
}

// A connectFunc returns a client of a server with a token.
type connectFunc func(h *servertest.Host, token string) *api.Client

// withEachClient runs a test in a bubble with a client whose deployment is a task, and with a released one, whose build
// is handed over.
func withEachClient(t *testing.T, name string, test func(*testing.T, connectFunc)) {
	for kind, connect := range map[string]connectFunc{"task": (*servertest.Host).As, "released client": (*servertest.Host).AsReleased} {
		servertest.RunInBubble(t, strings.TrimSpace(name+" "+kind), func(t *testing.T) { test(t, connect) })
	}
}

// deploySlowly starts a deployment, and returns when its build runs.
func (b buildBed) deploySlowly(ctx context.Context, client *api.Client) (result func() (*api.DeployResult, error)) {
	var res *api.DeployResult
	done := make(chan error, 1)
	in := api.DeploySource{Archive: servertest.SourceArchive(b.t, slowSource()), Description: "Slow"}
	go func() {
		var err error
		res, err = client.DeploySource(ctx, "blog", in, nil)
		done <- err
	}()
	b.Await("the build runs", func() bool { return slices.Max(b.SlowBuilds()) > 0 })
	servertest.PassTime(time.Second)
	return func() (*api.DeployResult, error) { err := <-done; return res, err }
}

func (b buildBed) stepDown() {
	b.t.Helper()
	at, _ := b.Leader()
	if err := b.Group[at].StepDown(); err != nil {
		b.t.Fatal(err)
	}
}

// onlyBuild is like settledBuild, but also waits until the build's source is deleted.
func (b buildBed) onlyBuild() *cluster.Build {
	b.t.Helper()
	b.settledBuild()
	b.Await("the source is deleted", func() bool {
		return !slices.ContainsFunc(b.Group, func(h *servertest.Host) bool {
			files, _ := os.ReadDir(filepath.Join(h.Dir, "build-sources"))
			return h.Stop != nil && len(files) > 0
		})
	})
	return b.settledBuild()
}

// settledBuild waits until the app's single build is settled.
func (b buildBed) settledBuild() *cluster.Build {
	b.t.Helper()
	var all []*cluster.Build
	b.Await("the build is settled", func() bool {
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
		"the leader builds and stops":      {false, func(b buildBed) { b.Group[0].Stop() }, 2, 1},
		"the leader of a build node stops": {true, func(b buildBed) { b.Group[0].Stop() }, 1, 1},
		"the leader changes twice":         {true, func(b buildBed) { b.stepDown(); servertest.PassTime(2 * time.Second); b.stepDown() }, 1, 2},
		"the build node stops":             {true, func(b buildBed) { b.Group[2].Stop() }, 2, 0},
		"the only build node restarts": {true, func(b buildBed) {
			labelBuilds(b.Group[0], "off")
			labelBuilds(b.Group[1], "off")
			b.Group[2].Stop()
			b.Group[2].Start()
		}, 2, 0},
	} {
		withEachClient(t, name, func(t *testing.T, connect connectFunc) {
			b := newBuildBed(t)
			if c.label {
				labelBuilds(b.Group[2], "only")
			}
			client := connect(b.Group[1], b.Group[1].Token)
			result := b.deploySlowly(t.Context(), client)
			c.fault(b)
			res, err := result()
			if err != nil || res.Release != 1 || res.URL == "" {
				t.Fatalf("the client got %+v, %v", res, err)
			}
			build, n := b.onlyBuild(), b.SlowBuilds()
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
			servertest.WantText(t, log.String(), "compiling blog")
			servertest.WantText(t, log.String(), "compiled slowly")
		})
	}
}

func TestTheNextLeaderDoesNotDeployWhatIsNoLongerWanted(t *testing.T) {
	for name, withdraw := range map[string]func(b buildBed, token cluster.TokenID, hangUp func()) error{
		"the client hangs up": func(_ buildBed, _ cluster.TokenID, hangUp func()) error { hangUp(); return nil },
		"the client hangs up after a leader change": func(b buildBed, _ cluster.TokenID, hangUp func()) error {
			b.stepDown()
			servertest.PassTime(time.Second)
			hangUp()
			return nil
		},
		"the token is revoked": func(b buildBed, token cluster.TokenID, _ func()) error {
			return servertest.ErrorOf(b.Group[0].Server.Store.Propose(b.t.Context(), command.RevokeToken{By: control.Platform(), ID: token}))
		},
		"the build is cancelled before it is resumed": func(b buildBed, _ cluster.TokenID, _ func()) error {
			b.Group[0].Adopt("node-4").Stop() // a task waits for it
			b.stepDown()
			return b.Group[0].Client.CancelBuild(b.t.Context(), "blog", slices.Collect(b.Group[0].Server.Store.State().Builds("blog"))[0].ID)
		},
		"the build is cancelled while the next leader fetches its source": func(b buildBed, _ cluster.TokenID, _ func()) error {
			for _, h := range b.Group[1:] {
				sources, _ := filepath.Glob(filepath.Join(h.Dir, "build-sources", "*")) // the pattern is valid
				for _, source := range sources {
					if err := os.Remove(source); err != nil {
						return err
					}
				}
			}
			b.stepDown()
			return b.Group[0].Client.CancelBuild(b.t.Context(), "blog", slices.Collect(b.Group[0].Server.Store.State().Builds("blog"))[0].ID)
		},
		"the resumed build is cancelled": func(b buildBed, _ cluster.TokenID, _ func()) error {
			b.stepDown()
			servertest.PassTime(time.Second)
			return b.Group[0].Client.CancelBuild(b.t.Context(), "blog", slices.Collect(b.Group[0].Server.Store.State().Builds("blog"))[0].ID)
		},
	} {
		withEachClient(t, name, func(t *testing.T, connect connectFunc) {
			b := newBuildBed(t)
			token, err := b.Group[0].Client.CreateToken(t.Context(), api.CreateToken{Name: "ci", Scope: cluster.ScopeDeploy})
			if err != nil {
				t.Fatal(err)
			}
			ctx, hangUp := context.WithCancel(t.Context())
			defer hangUp()
			result := b.deploySlowly(ctx, connect(b.Group[0], string(token.Text)))
			if err := withdraw(b, token.ID, hangUp); err != nil {
				t.Fatal(err)
			}
			servertest.PassTime(time.Second)
			b.stepDown()
			b.onlyBuild()
			servertest.PassTime(time.Second)
			if b.Group[0].Images.SlowEnded.Load() != 1 {
				t.Error("the build still takes a slot on its node")
			}
			servertest.PassTime(servertest.SlowBuildTime)
			_, err = result()
			if build := b.onlyBuild(); err == nil || build.State == cluster.BuildSucceeded || b.Group[0].Server.Store.State().LookupApp("blog").Latest != 0 {
				t.Errorf("the client got %v, and the build is %+v", err, build)
			}
		})
	}
}

func TestLaterChangesWaitForAResumedBuild(t *testing.T) {
	withEachClient(t, "", func(t *testing.T, connect connectFunc) {
		b := newBuildBed(t)
		result := b.deploySlowly(t.Context(), connect(b.Group[0], b.Group[0].Token))
		b.stepDown()
		later := b.Group[1].MustDeploy("blog", servertest.Procfile("web: ok later\n"))
		if first, err := result(); err != nil || first.Release != 1 || later.Release != 2 {
			t.Errorf("the first deployment got %+v, %v, and the later one %+v", first, err, later)
		}
	})
}

func TestABuildThatNobodyRepeatsFails(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		b := newBuildBed(t)
		first := b.Group[0]
		first.Propose(command.StartBuild{By: control.Platform(), App: "blog", Node: first.Server.Self, Resumable: true})
		id := slices.Collect(b.state().Builds("blog"))[0].ID
		fixture.AddFile(t, filepath.Join(first.Dir, "builds"), string(id)+".log", "compiling blog\n")
		b.stepDown()
		var log bytes.Buffer
		if err := first.Client.BuildLog(t.Context(), "blog", id, &log); err != nil {
			t.Fatal(err)
		}
		servertest.WantText(t, log.String(), "compiling blog")
		servertest.WantText(t, b.onlyBuild().Failure, "the deployment was not repeated")
	})
}

func TestBuildsSpreadOverBuildNodesAndReturnToTheirCaches(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		g := servertest.NewGroup(t, 3)
		labelBuilds(g[1], "on")
		labelBuilds(g[2], "only")
		apps, done := []cluster.AppName{"app-a", "app-b", "app-c", "app-d", "app-e"}, make(chan error, 5)
		for _, app := range apps {
			g[0].CreateApp(app)
			go func() { _, _, err := g[0].Deploy(app, slowSource()); done <- err }()
		}
		servertest.PassTime(servertest.SlowBuildTime / 2)
		if got := g.SlowBuilds(); !slices.Equal(got, []int32{0, 2, 2}) {
			t.Errorf("the servers run %v builds", got)
		}
		page, err := g[1].Client.ListBuilds(t.Context(), api.BuildQuery{})
		queued := slices.DeleteFunc(page.Items, func(b cluster.Build) bool { return !b.Queued })
		if err != nil || len(queued) != 1 {
			t.Fatalf("the queued builds are %+v, %v", queued, err)
		}
		if own, err := g[1].Client.Builds(t.Context(), queued[0].App); err != nil || !own[0].Queued || own[0].State != cluster.BuildRunning {
			t.Errorf("the app lists %+v, %v", own, err)
		}
		for _, name := range apps {
			want := map[bool]string{true: "build queued", false: "building"}[name == queued[0].App]
			if app, err := g[1].Client.App(t.Context(), name); err != nil || app.Status() != api.AppIsBuilding || app.StatusText() != want {
				t.Errorf("%s is not shown as %q: %+v, %v", name, want, app, err)
			}
		}
		servertest.PassTime(servertest.SlowBuildTime)
		for range apps {
			if err := await.Receive(t, "a deployment ends", done); err != nil {
				t.Fatal(err)
			}
		}
		if b, err := g[0].Server.Store.State().Build(queued[0].ID); err != nil || b.Waited < servertest.SlowBuildTime/2 ||
			b.Duration(time.Now()) > servertest.SlowBuildTime+2*time.Second {
			t.Errorf("the duration of the queued build includes its wait: %+v, %v", b, err)
		}
		for _, app := range apps {
			g[0].MustDeploy(app, servertest.Procfile("web: ok again\n"))
			st := g[0].Server.Store.State()
			if builds := slices.Collect(st.Builds(app)); len(builds[0].Builders) != 1 || !slices.Equal(builds[0].Builders, builds[1].Builders) {
				t.Errorf("%s was built on %v and then on %v", app, builds[0].Builders, builds[1].Builders)
			}
			for a := range st.Allocations() {
				if a.Node == g[2].Server.Self {
					t.Errorf("%s has a replica on the reserved node", a.App)
				}
			}
		}
		for _, h := range g {
			labelBuilds(h, "off")
		}
		_, _, err = g[0].Deploy(apps[0], slowSource())
		servertest.WantText(t, fmt.Sprint(err), "each one has the label builds=off")
	})
}
