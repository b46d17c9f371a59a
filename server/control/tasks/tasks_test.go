package tasks_test

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"paas/api"
	"paas/cluster"
	"paas/project/compose"
	"paas/server/servertest"
)

func TestANewLeaderFinishesOrCancelsAProject(t *testing.T) {
	const text = `services:
  one: {image: x, command: [boot, gate], environment: {KEY: hunter2}}
  two: {image: x, command: [ok], depends_on: [one]}`
	for state, release := range map[cluster.TaskState]cluster.ReleaseVersion{cluster.TaskSucceeded: 1, cluster.TaskCancelled: 0} {
		servertest.RunInBubble(t, string(state), func(t *testing.T) {
			g := servertest.NewGroup(t, 3)
			first, _ := g.Leader()
			file, err := compose.LoadText(t.Context(), compose.Options{Name: "shop"}, []byte(text), nil)
			if err != nil {
				t.Fatal(err)
			}
			h := g[first]
			id := h.StartTask(h.Client, api.TaskStep{Project: &api.TaskProject{Project: file.Project}})
			h.Await("the first service starts", func() bool { return h.Server.Store.State().ActiveDeployment("shop-one") != nil })
			if stored, _ := json.Marshal(h.Server.Store.State().Snapshot()); strings.Contains(string(stored), "hunter2") {
				t.Error("the state has a secret in plaintext")
			}
			h.Stop()
			h = g.Left(first)
			for _, other := range g {
				if state == cluster.TaskSucceeded && other != g[first] {
					other.Agent.OpenGate("gate")
				}
			}
			h.WantTask(id, state)
			var st *cluster.State
			h.Await("this server has the result", func() bool {
				st = h.Server.Store.State()
				task, err := st.Task(id)
				return err == nil && task.State == state
			})
			one, two := st.LookupApp("shop-one"), st.LookupApp("shop-two")
			if one.Latest != 1 || one.Current != release || two.Latest != release || st.ActiveDeployment(one.Name) != nil {
				t.Errorf("one is at %s of %s, and two at %s", one.Current, one.Latest, two.Latest)
			}
		})
	}
}

func TestARestoreInATaskRunsOnceAcrossARestart(t *testing.T) {
	for state, event := range map[cluster.TaskState]string{cluster.TaskSucceeded: "copy.finished", cluster.TaskCancelled: "copy.failed"} {
		servertest.RunInBubble(t, string(state), func(t *testing.T) {
			h, source, other := servertest.WithTwoNodes(t, "web: ok\n")
			h.Agent.Disk.Write(source.ID, "all files")
			backUp := api.TaskStep{App: "blog", Volume: "data", Backup: &api.BackUp{Action: api.BackUpNow}}
			restore := api.TaskStep{App: "blog", Volume: "data",
				Copy: &api.CopyVolume{Action: api.CopyRestore, InPlace: true, Node: string(other.Agent.Node.ID)}}
			started := make(chan cluster.TaskID, 1)
			servertest.StartCopy(h, other, "blog", func(ctx context.Context, c *api.Client) error {
				started <- h.StartTask(c, backUp, restore)
				<-ctx.Done()
				return nil
			})
			id := <-started
			h.Restart()
			other.StopAgent()
			if state == cluster.TaskSucceeded {
				other.Server = h.Server
				other.StartAgent()
				t.Cleanup(other.StopAgent)
			}
			h.WantTask(id, state)
			count := map[string]int{}
			for e := range h.Server.Store.State().EventsSince(0) {
				count[e.Action]++
			}
			if count["copy.started"] != 1 || count[event] != 1 {
				t.Errorf("events: %v", count)
			}
		})
	}
}

func TestATaskHasTheRightsOfItsToken(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, ctx := servertest.NewHost(t), t.Context()
		tokens := map[cluster.AppName]*api.NewToken{}
		for _, app := range []cluster.AppName{"blog", "shop"} {
			h.CreateApp(app)
			tokens[app], _ = h.Client.CreateToken(ctx, api.CreateToken{Name: string(app), Scope: cluster.ScopeDeploy, Apps: []cluster.AppName{app}})
		}
		go func() { _, _, _ = h.Deploy("blog", servertest.Procfile("web: boot gate\n")) }() // the task waits behind it
		h.Await("the deployment starts", func() bool { return h.Server.Store.State().ActiveDeployment("blog") != nil })
		step, stranger := api.TaskStep{App: "blog", Image: &api.DeployImage{Image: "blog:2"}}, h.As(tokens["shop"].Text)
		id := h.StartTask(h.As(tokens["blog"].Text), step)
		for _, err := range []error{servertest.ErrorOf(stranger.Task(ctx, id)), stranger.CancelTask(ctx, id),
			servertest.ErrorOf(stranger.StartTask(ctx, api.StartTask{Steps: []api.TaskStep{step}}))} {
			if cluster.KindOf(err) != cluster.KindForbidden {
				t.Errorf("the developer of another app got %v", err)
			}
		}
		if all, err := stranger.Tasks(ctx); len(all) != 0 || err != nil {
			t.Errorf("the developer of another app lists %v, %v", all, err)
		}
		if err := h.Client.RevokeToken(ctx, tokens["blog"].Token.ID); err != nil {
			t.Fatal(err)
		}
		h.WantTask(id, cluster.TaskFailed)
	})
}

func TestBadTasksAreRefused(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.CreateApp("blog")
		before := h.Server.Store.State()
		for _, step := range []api.TaskStep{{App: "blog"}, {Sample: true}, {App: "blog", Sample: true, Rotate: true},
			{App: "../blog", Sample: true}, {App: "missing", Sample: true}, {App: "blog", Rotate: true},
			{App: "blog", Image: &api.DeployImage{Image: "-x"}}, {App: "blog", Standby: &api.ChangeStandby{Action: "?"}},
			{Database: &api.CreateService{Name: "db", Kind: "?"}}, {Project: &api.TaskProject{}}} {
			_, err := h.Client.StartTask(t.Context(), api.StartTask{Steps: []api.TaskStep{step}})
			if err == nil || cluster.KindOf(err) == cluster.KindInternal || len(h.Server.Store.State().Since(before).ChangedApps()) > 0 {
				t.Errorf("%+v: %v", step, err)
			}
		}
		if all, err := h.Client.RecentTasks(t.Context()); len(all) > 0 || err != nil {
			t.Errorf("the refusals have left %+v, %v", all, err)
		}
	})
}

func TestATaskWithACycleOfServicesEnds(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		file, err := compose.LoadText(t.Context(), compose.Options{Name: "shop"}, []byte("services: {a: {image: x}, b: {image: x}}"), nil)
		if err != nil {
			t.Fatal(err)
		}
		all := file.Project.Services
		all[0].DependsOn, all[1].DependsOn = []string{all[1].Name}, []string{all[0].Name}
		h.WantTask(h.StartTask(h.Client, api.TaskStep{Project: &api.TaskProject{Project: file.Project}}), cluster.TaskFailed)
	})
}

func TestOnlyRecentTasksAreKept(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.CreateApp("blog")
		for range 52 {
			h.WantTask(h.StartTask(h.Client, api.TaskStep{App: "blog", Sample: true}), cluster.TaskFailed) // the stub needs a Procfile
		}
		if n := len(slices.Collect(h.Server.Store.State().Snapshot().State().Tasks())); n != 50 {
			t.Errorf("a snapshot has %d tasks", n)
		}
	})
}
