package command

import (
	"cmp"
	"reflect"

	"paas/cluster"
)

// SetJob adds, replaces or removes a job that the app's source does not have. It makes a release from the current one,
// with a deployment. It is refused before the first release, and for a process type of the source.
type SetJob struct {
	By
	App  cluster.AppName
	Name cluster.ProcessType
	// Job is nil to remove the job.
	Job *cluster.ManualJob
}

func (c SetJob) apply(d *cluster.Draft) (Outcome, error) {
	const refusal = "the job was not changed"
	app, err := liveApp(d, c.App)
	if err != nil {
		return Outcome{}, err
	}
	if err := cmp.Or(app.NoService(refusal), app.NoChild(refusal), c.Name.Validate(), noActiveDeployment(d, c.App)); err != nil {
		return Outcome{}, err
	}
	current, err := d.State().Release(c.App, app.Current)
	if err != nil {
		return Outcome{}, cluster.Conflict("job", refusal).Because("%s has no release yet", c.App).WithHint("deploy the app first")
	}
	old, exists := current.Processes[c.Name]
	next := *current
	next.Processes, next.RollbackOf = cluster.CloneConfig(current.Processes), 0
	event := cluster.Event{App: c.App, Target: string(c.Name)}
	switch {
	case exists && old.ManualJob() == nil:
		return Outcome{}, cluster.Conflict("job", refusal).Because("the app's source defines the process type %s", c.Name).
			WithHint("change it there and deploy, or choose another name")
	case c.Job == nil && !exists:
		return Outcome{}, cluster.NotFound("job", "%s has no job %s", c.App, c.Name).WithHint("list its jobs with: paas jobs")
	case c.Job == nil:
		delete(next.Processes, c.Name)
		next.Description, event.Action, event.Text = "Remove job "+string(c.Name), "job.removed", "removed job "+string(c.Name)
	case len(c.Job.Command) == 0:
		return Outcome{}, cluster.Invalid("job", refusal).Because("it has no command")
	case exists && reflect.DeepEqual(old.ManualJob(), c.Job):
		return Outcome{}, errUnchanged
	default:
		if !exists {
			old = current.JobProcess()
		}
		next.Processes[c.Name] = old.With(cluster.ManualSettings{Job: c.Job})
		next.Description, event.Action, event.Text = "Set job "+string(c.Name), "job.set", "set job "+string(c.Name)
	}
	if err := cluster.ValidateProcesses(next.Processes); err != nil {
		return Outcome{}, err
	}
	c.event(d, event)
	return c.startRelease(d, next, nil, nil)
}
