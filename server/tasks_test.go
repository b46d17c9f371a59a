package server

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"paas/api"
	"paas/cluster"
	"paas/project/compose"
)

func (h *host) startTask(c *api.Client, steps ...api.TaskStep) cluster.TaskID {
	h.t.Helper()
	task, err := c.StartTask(h.t.Context(), api.StartTask{Steps: steps})
	if err != nil {
		h.t.Fatal(err)
	}
	return task.ID
}

func (h *host) awaitTask(id cluster.TaskID) (task *api.TaskInfo) {
	h.t.Helper()
	h.await("the task ends", func() bool {
		task, _ = h.client.Task(h.t.Context(), id) // fails during an election
		return task != nil && task.State != cluster.TaskRunning
	})
	return task
}

func (h *host) wantTask(id cluster.TaskID, state cluster.TaskState) {
	h.t.Helper()
	if state == cluster.TaskCancelled {
		if err := h.client.CancelTask(h.t.Context(), id); err != nil {
			h.t.Fatal(err)
		}
	}
	if task := h.awaitTask(id); task.State != state {
		h.t.Fatalf("the task has %s, want %s: %v", task.State, state, task.Error)
	}
}

func TestANewLeaderFinishesOrCancelsAProject(t *testing.T) {
	const text = `services:
  one: {image: x, command: [boot, gate], environment: {KEY: hunter2}}
  two: {image: x, command: [ok], depends_on: [one]}`
	for state, release := range map[cluster.TaskState]cluster.ReleaseVersion{cluster.TaskSucceeded: 1, cluster.TaskCancelled: 0} {
		runInBubble(t, string(state), func(t *testing.T) {
			g := newGroup(t, 3)
			first, _ := g.leader()
			file, err := compose.LoadText(t.Context(), compose.Options{Name: "shop"}, []byte(text), nil)
			if err != nil {
				t.Fatal(err)
			}
			h := g[first]
			id := h.startTask(h.client, api.TaskStep{Project: &api.TaskProject{Project: file.Project}})
			h.await("the first service starts", func() bool { return h.server.Store.State().ActiveDeployment("shop-one") != nil })
			if stored, _ := json.Marshal(h.server.Store.State().Snapshot()); strings.Contains(string(stored), "hunter2") {
				t.Error("the state has a secret in plaintext")
			}
			h.stop()
			h = g.left(first)
			for _, other := range g {
				if state == cluster.TaskSucceeded && other != g[first] {
					other.agent.release("gate")
				}
			}
			h.wantTask(id, state)
			var st *cluster.State
			h.await("this server has the result", func() bool {
				st = h.server.Store.State()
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
		runInBubble(t, string(state), func(t *testing.T) {
			h, source, other := withTwoNodes(t, "web: ok\n")
			h.agent.disk.write(source.ID, "all files")
			backUp := api.TaskStep{App: "blog", Volume: "data", Backup: &api.BackUp{Action: api.BackUpNow}}
			restore := api.TaskStep{App: "blog", Volume: "data",
				Copy: &api.CopyVolume{Action: api.CopyRestore, InPlace: true, Node: string(other.agent.node.ID)}}
			started := make(chan cluster.TaskID, 1)
			startCopy(h, other, "blog", func(ctx context.Context, c *api.Client) error {
				started <- h.startTask(c, backUp, restore)
				<-ctx.Done()
				return nil
			})
			id := <-started
			h.restart()
			if other.stopAgent(); state == cluster.TaskSucceeded {
				other.server = h.server
				other.startAgent()
				t.Cleanup(other.stopAgent)
			}
			h.wantTask(id, state)
			count := map[string]int{}
			for e := range h.server.Store.State().EventsSince(0) {
				count[e.Action]++
			}
			if count["copy.started"] != 1 || count[event] != 1 {
				t.Errorf("events: %v", count)
			}
		})
	}
}

func TestATaskHasTheRightsOfItsToken(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h, ctx := newHost(t), t.Context()
		tokens := map[cluster.AppName]*api.NewToken{}
		for _, app := range []cluster.AppName{"blog", "shop"} {
			h.createApp(app)
			tokens[app], _ = h.client.CreateToken(ctx, api.CreateToken{Name: string(app), Scope: cluster.ScopeDeploy, Apps: []cluster.AppName{app}})
		}
		go func() { _, _, _ = h.deploy("blog", procfile("web: boot gate\n")) }() // the task waits behind it
		h.await("the deployment starts", func() bool { return h.server.Store.State().ActiveDeployment("blog") != nil })
		step, stranger := api.TaskStep{App: "blog", Image: &api.DeployImage{Image: "blog:2"}}, h.as(tokens["shop"].Text)
		id := h.startTask(h.as(tokens["blog"].Text), step)
		for _, err := range []error{errorOf(stranger.Task(ctx, id)), stranger.CancelTask(ctx, id),
			errorOf(stranger.StartTask(ctx, api.StartTask{Steps: []api.TaskStep{step}}))} {
			if cluster.KindOf(err) != cluster.KindForbidden {
				t.Errorf("the developer of another app got %v", err)
			}
		}
		if all, err := stranger.Tasks(ctx); len(all) != 0 || err != nil {
			t.Errorf("the developer of another app lists %v, %v", all, err)
		}
		if err := h.client.RevokeToken(ctx, tokens["blog"].Token.ID); err != nil {
			t.Fatal(err)
		}
		h.wantTask(id, cluster.TaskFailed)
	})
}

func TestBadTasksAreRefused(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		h.createApp("blog")
		before := h.server.Store.State()
		for _, step := range []api.TaskStep{{App: "blog"}, {Sample: true}, {App: "blog", Sample: true, Rotate: true},
			{App: "../blog", Sample: true}, {App: "missing", Sample: true}, {App: "blog", Rotate: true},
			{App: "blog", Image: &api.DeployImage{Image: "-x"}}, {App: "blog", Standby: &api.ChangeStandby{Action: "?"}},
			{Database: &api.CreateService{Name: "db", Kind: "?"}}, {Project: &api.TaskProject{}}} {
			_, err := h.client.StartTask(t.Context(), api.StartTask{Steps: []api.TaskStep{step}})
			if err == nil || cluster.KindOf(err) == cluster.KindInternal || len(h.server.Store.State().Since(before).ChangedApps()) > 0 {
				t.Errorf("%+v: %v", step, err)
			}
		}
	})
}

func TestATaskWithACycleOfServicesEnds(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		file, err := compose.LoadText(t.Context(), compose.Options{Name: "shop"}, []byte("services: {a: {image: x}, b: {image: x}}"), nil)
		if err != nil {
			t.Fatal(err)
		}
		all := file.Project.Services
		all[0].DependsOn, all[1].DependsOn = []string{all[1].Name}, []string{all[0].Name}
		h.wantTask(h.startTask(h.client, api.TaskStep{Project: &api.TaskProject{Project: file.Project}}), cluster.TaskFailed)
	})
}

func TestOnlyRecentTasksAreKept(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		for range 60 {
			_, _ = h.client.StartTask(t.Context(), api.StartTask{Steps: []api.TaskStep{{App: "missing", Sample: true}}})
		}
		if n := len(slices.Collect(h.server.Store.State().Snapshot().State().Tasks())); n != 50 {
			t.Errorf("a snapshot has %d tasks", n)
		}
	})
}
