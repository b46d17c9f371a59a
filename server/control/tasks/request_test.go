package tasks_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
	"paas/identity"
	"paas/server/servertest"
	"paas/store"
	"paas/store/command"
)

// link is a client's network, which a test can cut.
type link struct {
	mu    sync.Mutex
	conns []net.Conn
	down  bool
}

func (l *link) client(h *servertest.Host) *api.Client {
	address := h.Server.Addr().String()
	c, err := api.NewClient(api.ClientConfig{URL: "https://" + address, Token: cluster.Redacted(h.Token), TLS: identity.PinnedConfig(h.Server.CAPEM()),
		Dial: func(ctx context.Context) (net.Conn, error) {
			l.mu.Lock()
			defer l.mu.Unlock()
			if l.down {
				return nil, errors.New("network is unreachable")
			}
			conn, err := servertest.Dial(ctx, "tcp", address)
			if err == nil {
				l.conns = append(l.conns, conn)
			}
			return conn, err
		}})
	h.Must(err)
	return c
}

func (l *link) cutFor(d time.Duration) {
	l.mu.Lock()
	for _, conn := range l.conns {
		_ = conn.Close()
	}
	l.down = true
	l.mu.Unlock()
	servertest.PassTime(d)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.down = false
}

// applyUntilGate begins to apply gatedProject as the CLI does.
func applyUntilGate(ctx context.Context, h *servertest.Host, c *api.Client) (cluster.TaskID, *servertest.Progress, <-chan error) {
	in, progress, result := gatedProject(h).Project.Project, &servertest.Progress{}, make(chan error, 1)
	go func() { result <- servertest.ErrorOf(c.ApplyProject(ctx, in, nil, progress.Add)) }()
	h.Await("the first service starts", func() bool { return h.Agent.Running("shop-one") == 1 })
	synctest.Wait()
	return progress.Last().Task, progress, result
}

func TestAClientReconnectsToItsTask(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, network := servertest.NewHost(t), &link{}
		_, progress, result := applyUntilGate(t.Context(), h, network.client(h))
		time.AfterFunc(time.Second, func() { h.Agent.OpenGate("gate") })
		network.cutFor(30 * time.Second)
		h.Must(<-result)
		for _, text := range []string{"Preparing shop", "shop-one v1 is live", "shop-two v1 is live", "project shop is applied"} {
			if n := strings.Count(progress.String(), text); n != 1 {
				t.Errorf("%q was reported %d times:\n%s", text, n, progress)
			}
		}
	})
}

func TestATaskAndItsResultOutlastItsClient(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, network := servertest.NewHost(t), &link{}
		id, _, result := applyUntilGate(t.Context(), h, network.client(h))
		time.AfterFunc(time.Second, func() { h.Agent.OpenGate("gate") })
		network.cutFor(2 * time.Minute)
		e := servertest.WantKind(t, <-result, cluster.KindUnavailable, api.CodeTaskContinues)
		servertest.WantText(t, e.Hint, "paas tasks watch "+string(id))
		h.Restart()
		all, err := h.Client.RecentTasks(t.Context())
		if err != nil || len(all) != 1 || all[0].Result != "project shop is applied" {
			t.Errorf("the tasks are %+v, %v", all, err)
		}
	})
}

func TestAnInterruptedApplyLetsItsRolloutContinue(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		ctx, interrupt := context.WithCancel(t.Context())
		id, _, result := applyUntilGate(ctx, h, h.Client)
		interrupt()
		if !errors.Is(<-result, context.Canceled) || h.AwaitTask(id).State != cluster.TaskCancelled {
			t.Fatal("the task was not interrupted")
		}
		h.Agent.OpenGate("gate")
		h.Await("the first service is live", func() bool { return h.Server.Store.State().LookupApp("shop-one").Current == 1 })
		if h.LatestOf("shop-two") != 0 {
			t.Error("the second service was released")
		}
	})
}

func TestATaskOutlastsItsSession(t *testing.T) {
	for name, end := range map[string]func(*servertest.Host, *api.Client){
		"sign-out": func(h *servertest.Host, c *api.Client) { h.Must(c.Logout(h.T.Context())) },
		"expiry": func(h *servertest.Host, _ *api.Client) {
			servertest.PassTime(20 * time.Second)
			h.Must(servertest.ErrorOf(h.Client.CreateToken(h.T.Context(), api.CreateToken{Name: "removes-expired", Scope: cluster.ScopeDeploy})))
		},
	} {
		servertest.RunInBubble(t, name, func(t *testing.T) {
			h := servertest.NewHost(t)
			token, err := h.Client.CreateToken(t.Context(), api.CreateToken{Name: "laptop", Scope: cluster.ScopeDeploy, TTL: time.Minute})
			h.Must(err)
			servertest.PassTime(45 * time.Second)
			id := h.StartTask(h.As(token.Text), gatedProject(h))
			end(h, h.As(token.Text))
			h.Restart()
			h.Agent.OpenGate("gate")
			h.WantTask(id, cluster.TaskSucceeded)
		})
	}
}

func TestASecondApplyWaitsForTheFirst(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		first := startUntilGate(h, gatedProject(h))
		other := api.TaskStep{Project: &api.TaskProject{Project: h.Translate(`services: {three: {image: x}}`)}}
		h.WantTask(h.StartTask(h.Client, other), cluster.TaskCancelled)
		second := h.StartTask(h.Client, other)
		h.Restart()
		servertest.PassTime(5 * time.Second)
		task, err := h.Client.Task(t.Context(), second)
		h.Must(err)
		if task.WaitsFor != first || h.Server.Store.State().LookupApp("shop-three") != nil {
			t.Fatalf("the second task does not wait: %+v", task)
		}
		servertest.WantText(t, task.Output[0].Text, string(first), "apply project shop")
		h.Agent.OpenGate("gate")
		h.WantTask(second, cluster.TaskSucceeded)
	})
}

// A released client sends no rest.HeaderTask, and only disconnects at Ctrl-C.
func TestTheRestoreOfAReleasedClientIsATaskThatEndsWithItsConnection(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, data, other := servertest.WithTwoNodes(t, "web: ok\n")
		h.BackUpFiles(data, "a")
		restore := api.CopyVolume{Action: api.CopyRestore, InPlace: true, Node: string(other.Agent.Node.ID)}
		pending := servertest.StartCopy(h, other, "blog", func(ctx context.Context, _ *api.Client) error {
			body, _ := json.Marshal(restore)
			req := h.NewRequest("/v1/apps/blog/volumes/data/copies").WithContext(ctx)
			req.Method, req.Body, req.ContentLength = http.MethodPost, io.NopCloser(bytes.NewReader(body)), int64(len(body))
			req.Header = http.Header{"Authorization": {"Bearer " + h.Token}, "Content-Type": {rest.JSONType}}
			res, err := h.Transport().RoundTrip(req)
			if err != nil {
				return err
			}
			defer res.Body.Close()
			return servertest.ErrorOf(io.ReadAll(res.Body))
		})
		running, err := h.Client.Tasks(t.Context())
		if err != nil || len(running) != 1 {
			t.Fatalf("the tasks are %+v, %v", running, err)
		}
		_, err = h.Client.CopyVolume(t.Context(), "blog", "data", restore, nil)
		servertest.WantText(t, servertest.WantKind(t, err, cluster.KindConflict, "volume_used").Reason, string(running[0].ID), "in place")
		pending.Interrupt()
		if task := h.AwaitTask(running[0].ID); task.State != cluster.TaskCancelled {
			t.Errorf("the task has %s", task.State)
		}
		if v := h.AwaitVolume("data", "is used again", servertest.InUse); v.ID != data.ID {
			t.Error("the data was replaced")
		}
	})
}

func TestAnAgentReachesOnlyItsOwnTasks(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, ctx := servertest.NewHost(t), t.Context()
		token, err := h.Client.CreateToken(ctx, api.CreateToken{Name: "agent", Scope: cluster.ScopeDeploy, Restriction: cluster.RestrictionAgent})
		h.Must(err)
		agent, id := h.As(token.Text), startUntilGate(h, gatedProject(h))
		for _, err := range []error{agent.InterruptTask(ctx, id), servertest.ErrorOf(agent.WatchTask(ctx, id, 0, nil))} {
			h.WantError(err, cluster.KindForbidden, "tasks of others")
		}
		progress := &servertest.Progress{}
		h.Must(servertest.ErrorOf(agent.ApplyProject(ctx, h.Translate(`{name: own, services: {a: {image: x}}}`), nil, progress.Add)))
		h.Must(servertest.ErrorOf(agent.WatchTask(ctx, progress.Last().Task, 0, nil)))
	})
}

func TestATaskLocksNoProjectOfOthers(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.CreateApp("blog")
		token, err := h.Client.CreateToken(t.Context(), api.CreateToken{Name: "blog", Scope: cluster.ScopeDeploy, Apps: []cluster.AppName{"blog"}})
		h.Must(err)
		startUntilGate(h, gatedProject(h))
		_, err = h.As(token.Text).StartTask(t.Context(), api.StartTask{Steps: []api.TaskStep{gatedProject(h)}})
		h.WantError(err, cluster.KindForbidden, "permission denied")
	})
}

func TestARevocationRollsBackTheRestoreThatALeaderHasInherited(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, data, other := servertest.WithTwoNodes(t, "web: ok\n")
		h.BackUpFiles(data, "a")
		token, err := h.Client.CreateToken(t.Context(), api.CreateToken{Name: "leaked", Scope: cluster.ScopeDeploy})
		h.Must(err)
		other.Agent.Disk.With(func() { other.Agent.Disk.Hang = true })
		id := h.StartTask(h.As(token.Text), api.TaskStep{App: "blog", Volume: "data",
			Copy: &api.CopyVolume{Action: api.CopyRestore, InPlace: true, Node: string(other.Agent.Node.ID)}})
		h.Restart()
		h.Must(h.Client.RevokeToken(t.Context(), token.Token.ID))
		wantFailure(h, id, 0, "revoked")
		for v := range h.Server.Store.State().VolumesOf("blog") {
			if v.Copy != nil {
				t.Errorf("%s continues", v.Operation())
			}
		}
	})
}

func TestCancellingAnApplyStopsItsMigration(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		id := h.StartTask(h.Client, api.TaskStep{Project: &api.TaskProject{Project: h.Translate(`services:
  migrate: {image: x, command: [ok]}
  web: {image: x, depends_on: {migrate: {condition: service_completed_successfully}}}`)}})
		h.Await("the migration runs", func() bool { return h.Agent.Running("shop-migrate") == 1 })
		h.Must(h.Client.InterruptTask(t.Context(), id))
		servertest.PassTime(5 * time.Second)
		if running, err := h.Client.Tasks(t.Context()); len(running) != 1 || h.Agent.Running("shop-migrate") != 1 {
			t.Fatalf("an interruption has ended the task or its migration: %+v, %v", running, err)
		}
		h.WantTask(id, cluster.TaskCancelled)
		if h.Agent.Running("shop-migrate") != 0 {
			t.Error("the migration still runs")
		}
	})
}

func TestAnInterruptedApplyKeepsItsDatabaseLockedDuringAReleaseCommand(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHostWithDatabases(t)
		h.Must(servertest.ErrorOf(h.Client.CreateService(t.Context(), api.CreateService{Name: "outside", Kind: "valkey", Plan: "tiny"}, nil)))
		restore := cluster.TaskLock{App: h.Server.Store.State().IdentityOf("outside")}
		step := api.TaskStep{Project: &api.TaskProject{Project: h.Translate(`services:
  web: {image: x, x-paas: {release: [hang], links: {outside: CACHE_URL}}}`)}}
		id := h.StartTask(h.Client, step)
		h.Await("the release command runs", func() bool {
			x := h.Server.Store.State().ActiveDeployment("shop-web")
			return x != nil && !x.CommandAt.IsZero()
		})
		h.Must(h.Client.InterruptTask(t.Context(), id))
		servertest.PassTime(5 * time.Second)
		st := h.Server.Store.State()
		if task, err := st.Task(id); err != nil || task.State != cluster.TaskRunning || !task.Needs(restore) {
			t.Fatalf("the database is no longer locked: %+v, %v", task, err)
		}
		if !slices.ContainsFunc(st.ProjectLocks("shop"), restore.Conflicts) {
			t.Error("a promotion of the project would not lock the database")
		}
		h.WantTask(id, cluster.TaskCancelled)
	})
}

func TestATokenThatRevokesItselfStopsItsTask(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		token, err := h.Client.CreateToken(t.Context(), api.CreateToken{Name: "leaked", Scope: cluster.ScopeAdmin})
		h.Must(err)
		id := h.StartTask(h.As(token.Text), gatedProject(h))
		h.Must(h.As(token.Text).RevokeToken(t.Context(), token.Token.ID))
		wantFailure(h, id, 0, "revoked")
	})
}

func TestARepeatedApplySucceedsWhenTheFirstHasDoneItsWork(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		step := gatedProject(h)
		startUntilGate(h, step)
		plan, _ := h.Plan(step.Project.Project)
		step.Project.IfPlan = plan.ID
		second := h.StartTask(h.Client, step)
		h.Agent.OpenGate("gate")
		h.WantTask(second, cluster.TaskSucceeded)
	})
}

func TestAnApplyStopsWhenItsUserLeavesTheProject(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, ctx := servertest.NewHost(t), t.Context()
		ann := h.Invite(api.CreateUser{Name: "ann", Role: cluster.RoleViewer})
		for _, name := range []cluster.ProjectName{"shop", "other"} {
			h.Must(servertest.ErrorOf(h.Client.CreateProject(ctx, api.CreateProject{Name: name})))
			h.Must(servertest.ErrorOf(h.Client.SetProjectAccess(ctx, name, "ann", api.SetAccess{Role: cluster.RoleDeveloper})))
		}
		id, _, result := applyUntilGate(ctx, h, ann)
		h.Must(h.Client.RemoveProjectAccess(ctx, "shop", "ann"))
		h.WantError(<-result, cluster.KindConflict, "no longer a developer")
		h.WantTask(id, cluster.TaskFailed)
	})
}

func TestAClientReconnectsBeforeItHasAResponse(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, network := servertest.NewHost(t), &link{}
		beforeAnyResponse(h, func() { network.cutFor(5 * time.Second) })
		h.Must(servertest.ErrorOf(network.client(h).ApplyProject(t.Context(), h.Translate(`services: {a: {image: x}}`), nil, nil)))
	})
}

func TestRevokingAnExpiredTokenStopsItsTask(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		token, err := h.Client.CreateToken(t.Context(), api.CreateToken{Name: "leaked", Scope: cluster.ScopeDeploy, TTL: time.Minute})
		h.Must(err)
		servertest.PassTime(55 * time.Second)
		id := h.StartTask(h.As(token.Text), gatedProject(h))
		servertest.PassTime(10 * time.Second)
		h.Must(h.Client.RevokeToken(t.Context(), token.Token.ID))
		wantFailure(h, id, 0, "revoked")
	})
}

// beforeAnyResponse calls f when the first task begins.
func beforeAnyResponse(h *servertest.Host, f func()) {
	var once sync.Once
	h.Proposing = func(_ *store.Store, c command.Command) error {
		if _, begins := c.(command.AdvanceTask); begins {
			once.Do(func() { servertest.PassTime(time.Millisecond); f() })
		}
		return nil
	}
	h.Restart()
}

func TestAnInterruptionThatReachesNoServerNamesTheTask(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, network := servertest.NewHost(t), &link{}
		ctx, interrupt := context.WithCancel(t.Context())
		defer interrupt()
		beforeAnyResponse(h, func() { time.AfterFunc(time.Second, interrupt); network.cutFor(20 * time.Second) })
		_, err := network.client(h).ApplyProject(ctx, h.Translate(`services: {a: {image: x}}`), nil, nil)
		servertest.WantText(t, servertest.WantKind(t, err, cluster.KindConflict, api.CodeTaskContinues).Hint, "paas tasks watch")
	})
}
