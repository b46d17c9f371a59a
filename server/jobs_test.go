package server

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"paas/api"
	"paas/cluster"
)

// playRun moves a run on: "exit CODE" ends at once, and any other command runs until it is stopped. The caller holds
// mu.
func (a *stubAgent) playRun(r *stubReplica) {
	command := r.a.Run.Command
	if command == nil {
		command = r.a.Process.Command
	}
	if !r.obs.State.Terminal() {
		command = a.programs.migrate(command, &r.a)
	}
	code, exits := strings.CutPrefix(strings.Join(command, " "), "exit ")
	switch {
	case r.obs.State.Terminal():
	case r.a.Desired == cluster.DesiredStop:
		r.obs = cluster.Observation{State: cluster.AllocationStopped, Result: cluster.RunStopped, Reason: "was stopped"}
	case exits && code == "0":
		r.obs = cluster.Observation{State: cluster.AllocationStopped, Result: cluster.RunSucceeded, Reason: "exited with code 0"}
	case exits:
		r.obs = cluster.Observation{State: cluster.AllocationFailed, Result: cluster.RunFailed, Reason: "exited with code " + code}
	default:
		r.obs = cluster.Observation{State: cluster.AllocationHealthy}
	}
}

func TestJobRunsOnScheduleAndByHand(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h, ctx := newHost(t), t.Context()
		h.createApp("blog")
		_, said, err := h.deploy("blog", map[string]string{"Procfile": "web: ok\ntick: exit 3\nslow: hang\n",
			"tick.cron": "* * * * *", "slow.cron": "@yearly"})
		if err != nil || strings.Contains(said.String(), "no replicas yet") {
			t.Fatalf("%v\n%s", err, said)
		}
		_, err = h.client.Scale(ctx, "blog", api.Scale{Changes: []api.ScaleChange{{Type: "tick", Quantity: 1}}})
		wantKind(t, err, cluster.KindInvalid, "process_type")
		_, err = h.client.RunJob(ctx, "blog", "web")
		wantKind(t, err, cluster.KindNotFound, "job")
		run, err := h.client.RunJob(ctx, "blog", "slow")
		if err != nil || run.Instance != "slow.1" {
			t.Fatalf("got %+v, %v", run, err)
		}
		_, err = h.client.RunJob(ctx, "blog", "slow")
		wantKind(t, err, cluster.KindConflict, "job_running")
		if ps, err := h.client.Processes(ctx, "blog"); err != nil || len(ps.Allocations) != 1 || len(ps.Formation) != 1 {
			t.Errorf("ps shows runs or jobs: %+v, %v", ps, err)
		}
		h.mustDeploy("blog", map[string]string{"Procfile": "web: ok 2\ntick: exit 3\nslow: hang\n",
			"tick.cron": "* * * * *", "slow.cron": "@yearly"})
		if err := h.client.Settle(ctx, "blog", nil, func(api.Progress) {}); err != nil {
			t.Errorf("settle with a run: %v", err)
		}
		if err := h.client.StopRun(ctx, "blog", "slow.1"); err != nil {
			t.Fatal(err)
		}
		time.Sleep(2 * time.Minute)
		synctest.Wait()
		jobs, err := h.client.Jobs(ctx, "blog")
		if err != nil || len(jobs) != 2 || jobs[0].Last.Status != cluster.RunStopped || jobs[0].Last.Release != 1 {
			t.Errorf("got %+v, %v", jobs, err)
		}
		if runs, err := h.client.JobRuns(ctx, "blog", "tick"); err != nil || len(runs) != 2 || runs[1].Reason != "exited with code 3" {
			t.Errorf("got %+v, %v", runs, err)
		}
		events, err := h.client.Events(ctx, "blog", 100)
		if failed := slices.DeleteFunc(events, func(e cluster.Event) bool { return e.Action != "job.failed" }); len(failed) != 1 {
			t.Errorf("got %+v, %v; want one event for both failures", failed, err)
		}
	})
}

func TestDetachedCommandSurvivesARestartOfTheLeader(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		h.createApp("blog")
		h.mustDeploy("blog", procfile("web: ok\n"))
		run, err := h.client.StartRun(t.Context(), "blog", api.StartRun{Command: []string{"hang", "hunter2"},
			Env: map[string]cluster.Redacted{"KEY": "hunter3"}})
		if err != nil {
			t.Fatal(err)
		}
		h.restart()
		h.await("the agent has the command", func() bool {
			h.agent.mu.Lock()
			defer h.agent.mu.Unlock()
			for _, r := range h.agent.have {
				if r.a.Run != nil && r.a.Run.Started {
					return slices.Equal(r.a.Run.Command, []string{"hang", "hunter2"}) && r.a.Env["KEY"] == "hunter3"
				}
			}
			return false
		})
		if list, err := h.client.Runs(t.Context(), "blog"); err != nil || len(list) != 1 || list[0].Instance != run.Instance {
			t.Errorf("got %+v, %v", list, err)
		}
		st := h.server.Store.State()
		stored := st.ActiveRuns("blog", cluster.ProcessRun)[0].Run.Command.Box
		if text := fmt.Sprint(string(stored), st.Snapshot().Events); strings.Contains(text, "hunter") {
			t.Errorf("the state has the command in plain text: %s", text)
		}
	})
}

func TestAJobNamesTheVolumeThatItDoesNotSee(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h, ctx := newHost(t), t.Context()
		must := func(_ any, err error) {
			t.Helper()
			if err != nil {
				t.Fatal(err)
			}
			passTime(time.Minute)
		}
		h.createApp("blog")
		h.mustDeploy("blog", procfile("web: ok\n"))
		must(h.client.CreateVolume(ctx, "blog", api.CreateVolume{Name: "data"}))
		must(h.client.AttachVolume(ctx, "blog", "data", api.AttachVolume{Path: "/data"}))
		job := api.SetJob{Command: "hang", Cron: "@every 90s"}
		p, err := h.client.Preview(ctx, "blog", api.PreviewRequest{Job: &api.JobChange{Name: "archive", Set: &job}})
		if err != nil || p.Downtime == "" || len(p.Warnings) != 1 || !strings.Contains(p.Warnings[0], "attach data '/data' --process archive") {
			t.Fatalf("got %+v, %v", p, err)
		}
		must(h.client.SetJob(ctx, "blog", "archive", job))
		if jobs, err := h.client.Jobs(ctx, "blog"); err != nil || !slices.Equal(jobs[0].Warnings, p.Warnings) {
			t.Errorf("got %+v, %v", jobs, err)
		}
		u := signInToDashboard(h)
		defer u.web.CloseIdleConnections()
		if page := u.submit("/apps/blog/jobs/archive", "does not see volume data", "action", "resume"); !strings.Contains(page, p.Downtime) {
			t.Error("the job's form does not name the downtime")
		}
		u.submit("/apps/blog/volumes/attach", "Volumes of blog", "name", "data", "path", "/data", "process", "archive", "share", "yes")
		passTime(time.Minute)
		if jobs, err := h.client.Jobs(ctx, "blog"); err != nil || len(jobs[0].Warnings) > 0 || len(jobs[0].Active) != 1 {
			t.Errorf("with the volume, and after its interval: got %+v, %v", jobs, err)
		}
	})
}
