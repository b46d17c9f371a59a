package command

import (
	"slices"

	"paas/cluster"
)

// withDetails returns t with a changed copy of its details, if it has any.
func withDetails(t cluster.Task, change func(*cluster.TaskDetails)) cluster.Task {
	if t.Details != nil {
		t.Details = new(*t.Details)
		change(t.Details)
	}
	return t
}

// recordStepResults adds the changes since before to the step that b works for, if there is one.
func recordStepResults(b By, before *cluster.State, d *cluster.Draft) {
	if b.Request == "" {
		return
	}
	if t := d.State().TaskAt(b.Request); t != nil && t.Details != nil {
		d.PutTask(withDetails(*t, func(x *cluster.TaskDetails) { x.Results = x.Results.With(d.State().Since(before)) }))
	}
}

// recordCopyResult stores the end of a copy in the step that has begun it. failure is "" after a success.
func recordCopyResult(d *cluster.Draft, id cluster.CopyID, failure string) {
	for t := range d.State().Tasks() {
		copies := slices.Clone(t.OwnDetails().Results.Copies)
		if i := slices.IndexFunc(copies, func(c cluster.CopyResult) bool { return c.ID == id && !c.Ended }); i >= 0 {
			copies[i].Ended, copies[i].Failure = true, oneLine(failure)
			d.PutTask(withDetails(*t, func(x *cluster.TaskDetails) { x.Results.Copies = copies }))
		}
	}
}

// tokenCopy returns the value for cluster.TaskDetails.Token.
func tokenCopy(s *cluster.State, id cluster.TokenID) *cluster.Token {
	token, err := s.Token(id)
	if err != nil {
		return nil
	}
	token = new(*token)
	token.Hash = nil
	return token
}

// keepTasksOf lets the tasks of a token continue after its sign-out.
func keepTasksOf(d *cluster.Draft, token cluster.TokenID) {
	for t := range d.State().Tasks() {
		if t.Token == token && t.Details != nil {
			d.PutTask(withDetails(*t, func(x *cluster.TaskDetails) { x.SignedOut = true }))
		}
	}
}

// migrateTasks gives the tasks in progress their details, when the cluster reaches cluster.LevelTaskResults.
func migrateTasks(d *cluster.Draft) {
	s := d.State()
	for found := range s.Tasks() {
		if t := *found; t.State == cluster.TaskRunning && s.HasResultsOf(found) {
			t.Details = &cluster.TaskDetails{Token: tokenCopy(s, t.Token), Results: s.ResultsOf(found)}
			d.PutTask(t)
		}
	}
}

// withoutRunningTasks fails the tasks of a restored state, because their steps may have run since the backup.
func withoutRunningTasks(s *cluster.State) *cluster.State {
	d := s.Draft(s.Index())
	for found := range s.Tasks() {
		if t := *found; t.State == cluster.TaskRunning {
			t.State, t.Details = cluster.TaskFailed, nil
			d.PutTask(t)
		}
	}
	return d.State()
}
