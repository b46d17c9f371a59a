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

// keepTasksOf lets the tasks of a token continue after its sign-out or expiry.
func keepTasksOf(d *cluster.Draft, token cluster.Token) {
	token.Hash = nil
	for t := range d.State().Tasks() {
		if t.Token == token.ID && t.Details != nil {
			d.PutTask(withDetails(*t, func(x *cluster.TaskDetails) { x.Token = &token }))
		}
	}
}

// keepTasksOfExpiredTokens follows every command, because several of them remove the tokens that have expired.
func keepTasksOfExpiredTokens(c Command, before *cluster.State, d *cluster.Draft) {
	switch c.(type) {
	case RevokeToken, SetPassword, ResetLogin: // these revoke expired tokens too
		return
	}
	if !d.CredentialsChanged(before) {
		return
	}
	for t := range before.Tasks() {
		if token, err := before.Token(t.Token); err == nil && token.Expired(c.by().At) && d.State().TokenOf(t) == nil {
			keepTasksOf(d, *token)
		}
	}
}

// stopTasksOfEndedSessions extends the revocation of a user's sessions to those that have signed out or expired.
func stopTasksOfEndedSessions(d *cluster.Draft, user cluster.UserName) {
	for t := range d.State().Tasks() {
		if kept := t.OwnDetails().Token; kept != nil && kept.User == user && kept.Session {
			d.PutTask(withDetails(*t, func(x *cluster.TaskDetails) { x.Token = nil }))
		}
	}
}

// migrateTasks gives the tasks in progress their details, when the cluster reaches cluster.LevelTaskResults.
func migrateTasks(d *cluster.Draft) {
	s := d.State()
	for found := range s.Tasks() {
		if t := *found; t.State == cluster.TaskRunning && s.HasResultsOf(found) {
			t.Details = &cluster.TaskDetails{Results: s.ResultsOf(found)}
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
