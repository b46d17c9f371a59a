package control

import (
	"cmp"
	"context"
	"encoding/json"
	"io"
	"slices"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/store/command"
)

const (
	// maxAttempts keeps a step that makes its server crash, as by running out of memory, from doing so forever.
	maxAttempts = 4
	// MaxTaskPause is the time since a step's last attempt after which it begins nothing new, because no user expects it.
	MaxTaskPause = 2 * time.Hour
)

// An Attempt is one call of an operation for a step. In it, App is the app's current name.
type Attempt struct {
	*Plane
	Step Step
	App  cluster.AppName
	// Services do their work directly, and start no further tasks.
	Services *api.Services
	Report   *Report
	// TaskID is "" if the step runs in a request, because older servers cannot store its task.
	TaskID cluster.TaskID
	// Stale is set if this leader has found the task after MaxTaskPause.
	Stale bool
	// Interrupted tells Operation.Cancel to let the rollouts and runs continue that have started.
	Interrupted bool
	// Follows is that of the Operation.
	Follows func(*cluster.State, cluster.AppName) cluster.StepResults
	// ReadUpload calls use with the content of a value of Step.Uploads.
	ReadUpload func(ctx context.Context, stored string, use func(io.Reader) error) error
}

// Task returns the newest record of the task, or the zero value.
func (a *Attempt) Task() *cluster.Task {
	t, _ := a.Store.State().Task(a.TaskID)
	return cmp.Or(t, &cluster.Task{})
}

// Results returns what this attempt and the earlier ones have committed.
func (a *Attempt) Results() cluster.StepResults { return a.Store.State().ResultsOf(a.Task()) }

// Interrupted returns the error of a step that a new leader cannot finish.
func Interrupted(reason string) error {
	return cluster.Conflict("task", "the task was interrupted by a restart or a leader change").Because("%s", reason).
		WithHint("check the events, and start it again if necessary")
}

// MayRepeat returns an error if the attempt may only follow the work of earlier ones.
func (a *Attempt) MayRepeat() error {
	switch t := a.Task(); {
	case t.Attempts > maxAttempts:
		return Interrupted("this has happened too often")
	case a.Stale || t.Attempts > 1 && !a.Store.State().HasResultsOf(t):
		return Interrupted("it was started too long ago")
	}
	return nil
}

// Save stores a checkpoint without secrets for later attempts. It does nothing below cluster.LevelTaskResults.
func (a *Attempt) Save(ctx context.Context, checkpoint any) error {
	encoded, err := json.Marshal(checkpoint)
	if t := a.Task(); err == nil && t.Details != nil {
		_, err = a.Store.Propose(ctx, command.AdvanceTask{By: Platform(), ID: t.ID, Step: t.Step, Checkpoint: encoded})
	}
	return err
}

// Load reads the latest checkpoint, and reports whether there is one.
func (a *Attempt) Load(checkpoint any) bool {
	return json.Unmarshal(a.Results().Checkpoint, checkpoint) == nil
}

// Deployments returns the step's newest build and deployment of each app, except for the temporary apps of its tests
// and rehearsals.
func (a *Attempt) Deployments() (all []api.DeployResult) {
	results := a.Results()
	st := a.Store.State()
	if a.Follows != nil {
		results = a.Follows(st, a.App)
	}
	entry := func(name cluster.AppName) *api.DeployResult {
		if app := st.LookupApp(name); app == nil || app.Child != nil && name != a.App {
			return &api.DeployResult{}
		}
		i := slices.IndexFunc(all, func(res api.DeployResult) bool { return res.App == name })
		if i < 0 {
			i, all = len(all), append(all, api.DeployResult{App: name, URL: a.AppURL(st, name)})
		}
		return &all[i]
	}
	for _, id := range results.Builds {
		if b, err := st.Build(id); err == nil {
			entry(b.App).Build = id
		}
	}
	for _, id := range results.Deployments {
		if x, err := st.Deployment(id); err == nil {
			res := entry(x.App)
			res.Release, res.Deployment, res.Problem = x.Release, id, x.Problem
		}
	}
	return all
}

// FollowRollouts reports the step's deployments until they end, and returns the last one, or nil if there is none.
func (a *Attempt) FollowRollouts(ctx context.Context) (last *api.DeployResult, err error) {
	for _, res := range a.Deployments() {
		if res.Deployment != "" && err == nil {
			last, err = &res, a.Services.Deploys.WatchDeployment(ctx, res.App, res.Deployment, res.RecordProblem(a.Report.Send))
		}
	}
	return last, err
}

// AwaitCopy waits for the step's first copy, which the leader continues without the step. It returns nil if there is none.
func (a *Attempt) AwaitCopy(ctx context.Context) (c *cluster.CopyResult, err error) {
	err = a.Until(ctx, func(st *cluster.State) (bool, error) {
		t, gone := st.Task(a.TaskID)
		if gone != nil || len(st.ResultsOf(t).Copies) == 0 {
			return true, nil
		}
		switch c = new(st.ResultsOf(t).Copies[0]); {
		case c.Failure != "":
			return true, cluster.Conflict("data_backup", "%s", c.Failure)
		case !c.Ended && st.CopyTarget(c.ID) == nil:
			return true, Interrupted("the destination volume was removed")
		}
		return c.Ended, nil
	})
	return c, err
}
