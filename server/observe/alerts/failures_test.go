package alerts

import (
	"encoding/json"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"paas/cluster"
	"paas/scheduler"
	"paas/server/control"
	"paas/server/control/controltest"
	"paas/store/command"
)

// release deploys blog with the given result.
func release(t *testing.T, p *control.Plane, result cluster.DeploymentState, why *cluster.Failure) {
	t.Helper()
	out := controltest.Propose(t, p, command.CreateRelease{By: control.Platform(), App: "blog", Description: "Deploy",
		Commit: strings.Repeat("a", 40), Processes: map[cluster.ProcessType]cluster.Process{"web": {}},
		Image: cluster.Image{Repository: "blog", Digest: "sha256:" + strings.Repeat("0", 64)}})
	controltest.Propose(t, p, command.ApplyPlan{By: control.Platform(),
		Plan: cluster.Plan{Deployments: []cluster.DeploymentUpdate{{ID: out.Deployment, State: result, Failure: why}}}})
}

func TestTheAlertOfAFailedDeploymentFollowsTheStateWithinSeconds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := controltest.New(t)
		controltest.CreateApp(t, p, "blog")
		controltest.Run(t, New(p, &fakeMetrics{}, nil).Part().Leading...)
		wantFiring(t, p, alertsEvery)
		release(t, p, cluster.DeploymentFailed, nil)
		wantFiring(t, p, failuresEvery) // its excerpt may follow
		wantFiring(t, p, failuresEvery, cluster.AlertDeployFailed)
		release(t, p, cluster.DeploymentFailed, nil)
		wantFiring(t, p, failuresEvery, cluster.AlertDeployFailed)
		release(t, p, cluster.DeploymentSucceeded, nil)
		wantFiring(t, p, failuresEvery)
	})
}

// chat is a Slack channel that can be down, with the alerter that notifies it.
type chat struct {
	*Alerter
	down  atomic.Bool
	texts chan string
}

func newChat(t *testing.T) *chat {
	c := &chat{texts: make(chan string, 10)}
	n := withTarget(t, cluster.TargetSlack, func(w http.ResponseWriter, r *http.Request) {
		var body struct{ Text string }
		_ = json.NewDecoder(r.Body).Decode(&body) // an error shows as a wrong text
		if c.down.Load() {
			w.WriteHeader(http.StatusBadGateway)
		} else {
			c.texts <- body.Text
		}
	})
	c.Alerter = New(n.Plane, &fakeMetrics{}, nil)
	controltest.CreateApp(t, c.Plane, "blog")
	return c
}

func (c *chat) evaluate(t *testing.T) {
	t.Helper()
	if err := c.Evaluate(t.Context(), time.Now().Add(excerptWait)); err != nil {
		t.Fatal(err)
	}
}

// want delivers what is due, and checks the start of the only message. "" stands for none.
func (c *chat) want(t *testing.T, start string) (got string) {
	t.Helper()
	deliverDue(t, c.notifier, time.Hour)
	if len(c.texts) > 0 {
		got = <-c.texts
	}
	if !strings.HasPrefix(got, start) || start == "" && got != "" {
		t.Errorf("got %q, want %q", got, start)
	}
	return got
}

func TestACrashedReleaseIsOneMessageAndSoIsItsEnd(t *testing.T) {
	c := newChat(t)
	release(t, c.Plane, cluster.DeploymentFailed, &cluster.Failure{Code: cluster.CodeRelapsed, Message: "web.1 exited"})
	c.evaluate(t)
	got := c.want(t, "Warning: blog v1 crashed after going live\n`web.1 exited`\nCommit `aaaaaaa`\n<http")
	if len(Firing(c.Store.State())) != 2 || strings.Count(got, "/apps/blog/deploys/d-") != 1 {
		t.Errorf("%v fire, and the chat got %q", Firing(c.Store.State()), got)
	}
	c.want(t, "")
	release(t, c.Plane, cluster.DeploymentSucceeded, nil)
	c.evaluate(t)
	if got := c.want(t, "Resolved: blog v2 is live\n"); strings.Count(got, "Resolved") != 1 {
		t.Errorf("got %q", got)
	}
}

func TestARetryDoesNotReportAFailureThatIsOver(t *testing.T) {
	c := newChat(t)
	c.down.Store(true)
	release(t, c.Plane, cluster.DeploymentFailed, nil)
	c.evaluate(t)
	c.want(t, "")
	c.down.Store(false)
	release(t, c.Plane, cluster.DeploymentSucceeded, nil)
	c.want(t, "") // its alert still fires
	c.evaluate(t)
	c.want(t, "")
	for a := range c.Store.State().Alerts() {
		t.Errorf("%+v is still stored", a)
	}
}

func TestAnAlertWhoseConditionHasEndedWaitsForItToReturn(t *testing.T) {
	c := newChat(t)
	fire(t, c.notifier, 1)
	// The node was down until a moment ago, so its alert does not resolve yet.
	c.notifier.noteFading(firing(c.Store.State()), nodeFinding(false, true))
	c.want(t, "")
	c.notifier.noteFading(firing(c.Store.State()), nodeFinding(true, false))
	c.want(t, "Critical: down\n")
}

func TestAnAlertDescribesItsNewestFailure(t *testing.T) {
	at := time.Unix(1e9, 0)
	build, rollout, run := &cluster.Secret{Key: "build"}, &cluster.Secret{Key: "rollout"}, &cluster.Secret{Key: "run"}
	app, job := map[string]string{"app": "blog"}, map[string]string{"app": "blog", "process": "report"}
	for _, c := range []struct {
		alert    cluster.Alert
		buildLag time.Duration
		title    string
		excerpt  *cluster.Secret
	}{
		{cluster.Alert{Rule: "deploy-failed", Labels: app}, time.Minute, "the build of blog failed", build},
		{cluster.Alert{Rule: "deploy-failed", Labels: app}, -time.Minute, "blog v2 failed to start", rollout},
		{cluster.Alert{Rule: "job-failed", Labels: job}, 0, "job report of blog failed", run},
		{cluster.Alert{Rule: "error-rate", Labels: app}, 0, "", nil},
	} {
		s := &cluster.Snapshot{
			Apps: []cluster.App{{Name: "blog", Current: 1, Jobs: map[cluster.ProcessType]cluster.JobState{
				"report": {Results: []cluster.RunResult{{Status: cluster.RunFailed, SealedExcerpt: run}, {Status: cluster.RunSkipped}}}}}},
			Releases: []cluster.Release{{App: "blog", Version: 1, Processes: map[cluster.ProcessType]cluster.Process{"report": {Job: &cluster.Job{}}}}},
			Builds:   []cluster.Build{{ID: "b-1", App: "blog", State: cluster.BuildFailed, FinishedAt: at.Add(c.buildLag), SealedExcerpt: build}},
			Deployments: []cluster.Deployment{{ID: "d-2", App: "blog", Release: 2, State: cluster.DeploymentFailed, FinishedAt: at,
				SealedExcerpt: rollout}},
		}
		if got, _ := failureBehind(s.State(), &c.alert); got.excerpt != c.excerpt || got.detail.Title != c.title {
			t.Errorf("%s with a build %s later: got %+v", c.alert.Rule, c.buildLag, got)
		}
	}
}

func nodeFinding(held ...bool) []scheduler.Finding {
	return []scheduler.Finding{{Rule: cluster.AlertRule{Name: cluster.AlertNodeDown}, Measured: []bool{true, true},
		Series: []scheduler.Condition{{Labels: map[string]string{"node": "h0"}, Held: held}}}}
}
