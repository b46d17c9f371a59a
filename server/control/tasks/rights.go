package tasks

import (
	"context"
	"slices"

	"paas/api/rest"
	"paas/cluster"
	"paas/server/control"
)

func maySee(a rest.Actor, t *cluster.Task) error {
	switch {
	case t.Token != "" && a.Token == t.Token, t.User != "" && a.Personal && a.User == t.User:
		return nil
	case a.Restriction != "":
		return a.Restriction.Refusal("use the tasks of others")
	}
	return a.Need(cluster.RoleDeveloper, "")
}

// mayHold is false for a lock on data that the actor cannot change. A step is refused only when it runs, and until then
// its lock would delay others, and show the actor their tasks.
func mayHold(st *cluster.State, a rest.Actor, l cluster.TaskLock) bool {
	develops := func(app *cluster.App) bool { return app != nil && a.May(cluster.RoleDeveloper, app.Name) }
	switch p, err := st.FindProject(l.Project); {
	case l.App != "":
		return develops(st.AppWithID(l.App))
	case err != nil: // the task creates it
		return l.Project != "" || l.NewApp != ""
	default:
		return a.RoleIn(p) >= cluster.RoleDeveloper || slices.ContainsFunc(st.MembersInOrder(p.Name), develops)
	}
}

// actorOf returns the actor of a task, or an error if that has lost its token or its role in a project of the task.
func (m *Manager) actorOf(ctx context.Context, st *cluster.State, t *cluster.Task) (rest.Actor, error) {
	if t.Token == "" {
		return rest.ActorFrom(control.AsPlatform(ctx)), nil
	}
	stopped := cluster.Conflict("task", "the task was stopped").WithHint("work that can no longer be undone continues; start the rest again")
	token := st.TokenOf(t)
	if token == nil {
		return rest.Actor{}, stopped.Because("the session or token that started it was revoked")
	}
	actor := m.config.Actor(st, token)
	for _, l := range t.OwnDetails().Locks {
		if l.Project != "" && !mayHold(st, actor, l) {
			return actor, stopped.Because("%s is no longer a developer of project %s", t.CreatedBy, l.Project)
		}
	}
	return actor, nil
}
