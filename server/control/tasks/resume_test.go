package tasks_test

import (
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/server/control"
	"paas/server/servertest"
	"paas/store/command"
)

func deployImage(app cluster.AppName) api.TaskStep {
	return api.TaskStep{App: app, Image: &api.DeployImage{Image: "site:2"}}
}

// gatedProject returns a step whose first service starts only when the gate opens.
func gatedProject(h *servertest.Host) api.TaskStep {
	return api.TaskStep{Project: &api.TaskProject{Project: h.Translate(`services:
  one: {image: x, command: [boot, gate]}
  two: {image: x, command: [ok], depends_on: [one]}`)}}
}

func startUntilGate(h *servertest.Host, steps ...api.TaskStep) cluster.TaskID {
	id := h.StartTask(h.Client, steps...)
	h.Await("the first service starts", func() bool { return h.Agent.Running("shop-one") == 1 })
	return id
}

func wantFailure(h *servertest.Host, id cluster.TaskID, step int, reason string) {
	h.T.Helper()
	task := h.AwaitTask(id)
	if task.State != cluster.TaskFailed || task.Step != step || !strings.Contains(task.Error.Error(), reason) {
		h.T.Errorf("the task has %s at step %d with %v, want a failure at %d with %q", task.State, task.Step, task.Error, step, reason)
	}
}

func TestATaskStopsAtItsFirstFailure(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.CreateApp("blog")
		h.CreateApp("wiki")
		h.Images.Unpulled = "gone:1"
		broken := api.TaskStep{App: "blog", Image: &api.DeployImage{Image: "gone:1"}}
		wantFailure(h, h.StartTask(h.Client, deployImage("blog"), broken, deployImage("wiki")), 1, "cannot be pulled")
		if h.LatestOf("blog") != 1 || h.LatestOf("wiki") != 0 {
			t.Errorf("blog is at %s and wiki at %s", h.LatestOf("blog"), h.LatestOf("wiki"))
		}
	})
}

func TestALaterStepFollowsARename(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.CreateApp("blog")
		id := startUntilGate(h, gatedProject(h), deployImage("blog"))
		h.Must(servertest.ErrorOf(h.Client.RenameApp(t.Context(), "blog", api.RenameApp{Name: "news"})))
		running, err := h.Client.Tasks(t.Context())
		if err != nil || len(running) != 1 || running[0].Steps[1].App != "news" {
			t.Errorf("the running tasks are %+v, %v", running, err)
		}
		h.Agent.OpenGate("gate")
		h.WantTask(id, cluster.TaskSucceeded)
		if h.LatestOf("news") != 1 {
			t.Errorf("the renamed app is at %s", h.LatestOf("news"))
		}
	})
}

func TestALaterStepSparesANewAppOfTheSameName(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.CreateApp("blog")
		id := startUntilGate(h, gatedProject(h), deployImage("blog"))
		h.Must(h.Client.DestroyApp(t.Context(), "blog", "blog"))
		h.CreateApp("blog")
		h.Agent.OpenGate("gate")
		wantFailure(h, id, 1, "destroyed meanwhile")
		if h.LatestOf("blog") != 0 {
			t.Error("the task has deployed the new app")
		}
	})
}

func TestAnInterruptedStepIsRepeatedOnlyIfThatIsSafe(t *testing.T) {
	for reason, c := range map[string]struct {
		restarts int
		outage   time.Duration
	}{
		"too often":    {restarts: 4},
		"too long ago": {restarts: 1, outage: 3 * time.Hour},
	} {
		servertest.RunInBubble(t, reason, func(t *testing.T) {
			h := servertest.NewHost(t)
			id := startUntilGate(h, gatedProject(h))
			for i := range c.restarts {
				h.Stop()
				servertest.PassTime(c.outage)
				h.Start()
				h.Await("the step continues", func() bool {
					task, err := h.Server.Store.State().Task(id)
					return err == nil && task.Attempts == i+2
				})
			}
			h.Agent.OpenGate("gate")
			wantFailure(h, id, 0, reason)
			if h.LatestOf("shop-two") != 0 {
				t.Error("the rest of the project was applied")
			}
		})
	}
}

func TestATaskAppliesOnlyTheAcceptedPlan(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.Apply(`services: {web: {image: "web:1"}}`)
		next := h.Translate(`services: {web: {image: "web:2"}}`)
		plan, _ := h.Plan(next)
		next.IfPlan = plan.ID
		h.Apply(`services: {web: {image: "web:3"}}`)
		before := h.LatestOf("shop-web")
		err := h.RunTask(h.Client, api.TaskStep{Project: &api.TaskProject{Project: next}})
		servertest.WantKind(t, err, cluster.KindConflict, "plan_stale")
		if h.LatestOf("shop-web") != before {
			t.Error("the outdated plan was applied")
		}
	})
}

func TestAResumedPruneSparesAServiceThatWasAddedMeanwhile(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		step := gatedProject(h)
		step.Project.Prune = true
		id := startUntilGate(h, step)
		h.Must(h.ApplySteps(h.Translate(`services: {added: {image: x}}`), 2))
		h.Restart()
		h.Agent.OpenGate("gate")
		wantFailure(h, id, 0, "new confirmation")
		if h.Server.Store.State().LookupApp("shop-added") == nil {
			t.Error("the added service was destroyed")
		}
	})
}

func TestATaskResumesWithoutTheAuditLog(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		id := startUntilGate(h, gatedProject(h))
		for range cluster.KeptEvents {
			h.Propose(command.Audit{By: control.Platform(), Action: "files.read", Text: "a file was read"})
		}
		h.Restart()
		h.Agent.OpenGate("gate")
		h.WantTask(id, cluster.TaskSucceeded)
		if h.LatestOf("shop-one") != 1 || h.LatestOf("shop-two") != 1 {
			t.Errorf("the services are at %s and %s", h.LatestOf("shop-one"), h.LatestOf("shop-two"))
		}
	})
}

func TestARestoredClusterRunsNoTaskAgain(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		id := startUntilGate(h, gatedProject(h))
		backup, _ := h.Backup(false)
		h.Replace(backup)
		wantFailure(h, id, 0, "restored from a backup")
	})
}

func TestANewTaskWaitsForTheNodesThatHaveNotFoundTheLeaderYet(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.Agent.Programs = &servertest.StubPrograms{Logins: map[cluster.VolumeID]string{}, Replicates: true}
		standby := func(action string) api.TaskStep {
			return api.TaskStep{App: "db", Standby: &api.ChangeStandby{Action: action}}
		}
		h.Must(h.RunTask(h.Client, api.TaskStep{Database: &api.CreateService{Name: "db", Kind: "postgres", Plan: "tiny"}}))
		other := h.Adopt("node-2")
		servertest.PassTime(5 * time.Second)
		h.Must(h.RunTask(h.Client, standby(api.StandbyAsync)))
		other.StopAgent()
		h.Must(h.StepDown())
		result := make(chan error, 1)
		go func() { result <- h.RunTask(h.Client, standby(api.StandbyFailOver)) }()
		servertest.PassTime(time.Second)
		other.StartAgent()
		h.Must(<-result)
	})
}

func TestATaskDoesNotWaitForANodeThatIsDeclaredDown(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.Agent.Programs = &servertest.StubPrograms{Logins: map[cluster.VolumeID]string{}}
		other := h.Adopt("node-2")
		servertest.PassTime(5 * time.Second)
		other.StopAgent()
		h.Must(h.StepDown())
		elected := time.Now()
		id := h.StartTask(h.Client, api.TaskStep{Database: &api.CreateService{Name: "db", Kind: "postgres", Plan: "tiny"}})
		h.Await("node-2 is down", func() bool {
			for n := range h.Server.Store.State().Nodes() {
				if n.State == cluster.NodeDown {
					return true
				}
			}
			return false
		})
		down := time.Since(elected)
		h.WantTask(id, cluster.TaskSucceeded)
		if ended := time.Since(elected); ended >= 15*time.Second {
			t.Errorf("the node was down after %v, but the task ended after %v", down, ended)
		}
	})
}
