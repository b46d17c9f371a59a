package tasks

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
	"paas/cluster/format"
	"paas/identity"
	"paas/server/control"
	"paas/store/command"
)

const (
	// refusalWait limits how long StartTask waits for the first step to be accepted or refused.
	refusalWait = 5 * time.Second
	// maxNote limits the length of a note, and maxTitle that of a title.
	maxNote, maxTitle = 2000, 200
)

func notStarted() *cluster.Error { return cluster.Invalid("task", "the task was not started") }

func (m *Manager) StartTask(ctx context.Context, in api.StartTask) (*api.TaskInfo, error) {
	if slices.ContainsFunc(in.Notes, func(text string) bool { return len(text) > maxNote }) {
		return nil, notStarted().Because("a note has more than %d bytes", maxNote)
	}
	id, d := cluster.TaskID(identity.NewID()), &data{Notes: in.Notes}
	for _, s := range in.Steps {
		if err := m.addStep(ctx, d, control.Step{TaskStep: s}); err != nil {
			return nil, err
		}
	}
	f := m.outputOf(id).follow(0)
	defer f.close()
	if err := m.start(ctx, id, d); err != nil {
		return nil, err
	}
	select {
	case <-f.of.begun:
	case <-time.After(refusalWait):
	case <-ctx.Done():
	}
	f.close() // from here on, only the record can tell the caller about a failure
	if err := f.of.refusalOr(nil); err != nil {
		return nil, err
	}
	// The local state is used, because a failed read would make the forwarder send this request to the next leader.
	info, err := m.describe(ctx, m.Store.State(), id)
	if err == nil && info.Error != nil && info.Step == 0 && !slices.ContainsFunc(info.Output, isProgress) {
		return nil, info.Error
	}
	return info, err
}

// addStep validates and authorizes a step of a new task.
func (m *Manager) addStep(ctx context.Context, d *data, s control.Step) error {
	info, route, err := s.Describe()
	if err == nil && info.App != "" {
		err = info.App.Validate()
	}
	if err == nil {
		err = route.Allow(rest.ActorFrom(ctx), s.App)
	}
	if err != nil {
		return err
	}
	info.Name = format.Excerpt(info.Name, maxNote) // the step validates it
	info.Title = format.Excerpt(control.PlainLine(m.operations[s.Name()].Describe(s)), maxTitle)
	d.Inputs, d.Steps, d.AppIDs = append(d.Inputs, s), append(d.Steps, info), append(d.AppIDs, m.Store.State().IdentityOf(s.App))
	return nil
}

// start records a task, unless one has its ID. It ignores the end of ctx, so that the caller knows whether there is one.
func (m *Manager) start(ctx context.Context, id cluster.TaskID, d *data) (err error) {
	c := command.StartTask{By: m.By(ctx), ID: id, Token: rest.ActorFrom(ctx).Token}
	d.Address = rest.Address(ctx)
	if c.Data, err = m.seal(id, d); err != nil {
		return err
	}
	if st := m.Store.State(); st.Supports(cluster.LevelTaskResults) {
		c.Details = &cluster.TaskDetails{}
		var titles []string
		for i, s := range d.Inputs {
			op := m.operations[s.Name()]
			if op.Locks != nil {
				c.Details.Locks = append(c.Details.Locks, op.Locks(st, s)...)
			}
			c.Details.Uploads = append(c.Details.Uploads, slices.Sorted(maps.Values(s.Uploads))...)
			c.NoWait, titles = c.NoWait || op.NoWait, append(titles, d.Steps[i].Title)
		}
		c.Details.Locks = slices.DeleteFunc(c.Details.Locks, func(l cluster.TaskLock) bool { return !mayHold(st, rest.ActorFrom(ctx), l) })
		c.Details.Title = strings.Join(titles, ", ")
	}
	ctx, cancel := control.CleanupContext(ctx)
	defer cancel()
	_, err = m.Store.Propose(ctx, c)
	return err
}
