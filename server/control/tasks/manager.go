package tasks

import (
	"context"
	"encoding/json"
	"slices"
	"sync"
	"time"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
	"paas/cluster/format"
	"paas/identity"
	"paas/project"
	"paas/server/control"
	"paas/store/command"
)

const (
	// refusalWait limits how long StartTask waits for the first step to be accepted or refused.
	refusalWait = 5 * time.Second
	// maxNote limits the length of a note.
	maxNote = 2000
)

// Environments clones and promotes projects. Both continue where an earlier call has stopped.
type Environments interface {
	Clone(ctx context.Context, r *control.Report, in api.CloneProject) error
	Promote(ctx context.Context, r *control.Report, in api.PromoteProject) error
}

// Config configures a Manager.
type Config struct {
	Projects      project.Client
	Environments  Environments
	DataRollbacks DataRollbacks
	// Actor returns the holder of a token with its rights in a state.
	Actor func(*cluster.State, *cluster.Token) rest.Actor
}

// Manager runs tasks, and implements api.TaskService.
type Manager struct {
	*control.Plane
	config   Config
	services *api.Services
	outputs  sync.Map // *output by cluster.TaskID
}

// New returns a Manager. It starts nothing.
func New(p *control.Plane, c Config) *Manager { return &Manager{Plane: p, config: c} }

// Part returns the API service and the leader's loop. The steps use the services of all other parts.
func (m *Manager) Part() control.Part {
	return control.Part{
		Leading: []control.Loop{{Name: "tasks", Run: m.runTasks}},
		API:     func(all *api.Services) { all.Tasks, m.services = m, all },
	}
}

// data is the plaintext of cluster.Task.Data. Inputs is dropped when the task ends.
type data struct {
	Inputs []api.TaskStep `json:"inputs,omitempty"`
	Steps  []api.StepInfo `json:"steps"`
	// AppIDs has the app of each step, or "" if it did not exist at the start.
	AppIDs  []cluster.AppID `json:"app_ids"`
	Notes   []string        `json:"notes,omitempty"`
	Address string          `json:"address,omitempty"`
	Error   *cluster.Error  `json:"error,omitempty"`
	// Deployments is set when the task ends. Until then it is derived from the audit log.
	Deployments []api.DeployResult `json:"deployments,omitempty"`
}

func (m *Manager) seal(id cluster.TaskID, d *data) (cluster.Secret, error) {
	plain, err := json.Marshal(d)
	if err != nil {
		return cluster.Secret{}, err
	}
	return m.Sealer.Seal(plain, "task/"+string(id))
}

// open returns empty data with an error.
func (m *Manager) open(t *cluster.Task) (*data, error) {
	d := &data{}
	plain, err := m.Sealer.Open(t.Data, "task/"+string(t.ID))
	if err != nil {
		return d, err
	}
	return d, json.Unmarshal(plain, d)
}

// appOf returns the name that the app of step i has in st. It returns false if that app was destroyed.
func (d *data) appOf(st *cluster.State, i int) (cluster.AppName, bool) {
	name, id := d.Steps[i].App, d.AppIDs[i]
	if id == "" || st.IdentityOf(name) == id {
		return name, true
	}
	for app := range st.Apps() {
		if app.Identity() == id {
			return app.Name, true
		}
	}
	return name, false
}

// dataOf validates and authorizes the steps of a new task.
func dataOf(ctx context.Context, st *cluster.State, in api.StartTask) (*data, error) {
	d := &data{Inputs: in.Steps, Address: rest.Address(ctx)}
	for _, s := range in.Steps {
		info, route, err := s.Describe()
		if err == nil && info.Kind != "project" {
			err = info.App.Validate()
		}
		if err == nil {
			err = route.Allow(rest.ActorFrom(ctx), s.App)
		}
		if err != nil {
			return nil, err
		}
		info.Name = format.Excerpt(info.Name, maxNote) // the step validates it
		d.Steps, d.AppIDs = append(d.Steps, info), append(d.AppIDs, st.IdentityOf(s.App))
	}
	if d.Notes = in.Notes; slices.ContainsFunc(in.Notes, func(text string) bool { return len(text) > maxNote }) {
		return nil, cluster.Invalid("task", "the task was not started").Because("a note has more than %d bytes", maxNote)
	}
	return d, nil
}

func (m *Manager) StartTask(ctx context.Context, in api.StartTask) (*api.TaskInfo, error) {
	d, err := dataOf(ctx, m.Store.State(), in)
	if err != nil {
		return nil, err
	}
	c := command.StartTask{By: m.By(ctx), ID: cluster.TaskID(identity.NewID()), Token: rest.ActorFrom(ctx).Token}
	if c.Data, err = m.seal(c.ID, d); err != nil {
		return nil, err
	}
	if _, err := m.Store.Propose(ctx, c); err != nil {
		return nil, err
	}
	select {
	case <-m.outputOf(c.ID).begun:
	case <-time.After(refusalWait):
	case <-ctx.Done():
	}
	// The local state is used, because a failed read would make the forwarder send this request to the next leader.
	info, err := m.describe(ctx, m.Store.State(), c.ID)
	if err == nil && info.Error != nil && info.Step == 0 && !slices.ContainsFunc(info.Output, isProgress) {
		return nil, info.Error
	}
	return info, err
}

func (m *Manager) Task(ctx context.Context, id cluster.TaskID) (*api.TaskInfo, error) {
	st, err := m.ReadState(ctx)
	if err != nil {
		return nil, err
	}
	return m.describe(ctx, st, id)
}

func (m *Manager) Tasks(ctx context.Context) ([]api.TaskInfo, error) {
	st, err := m.ReadState(ctx)
	if err != nil {
		return nil, err
	}
	all := []api.TaskInfo{}
	for _, id := range runningTasks(st) {
		if info, err := m.describe(ctx, st, id); err == nil {
			info.Output = nil
			all = append(all, *info)
		} else if cluster.KindOf(err) != cluster.KindForbidden {
			return nil, err
		}
	}
	slices.SortStableFunc(all, func(a, b api.TaskInfo) int { return a.CreatedAt.Compare(b.CreatedAt) })
	return all, nil
}

func (m *Manager) CancelTask(ctx context.Context, id cluster.TaskID) error {
	_, err := m.Task(ctx, id)
	if err == nil {
		_, err = m.Store.Propose(ctx, command.CancelTask{By: m.By(ctx), ID: id})
	}
	return err
}

// describe returns a task if the caller may see it.
func (m *Manager) describe(ctx context.Context, st *cluster.State, id cluster.TaskID) (*api.TaskInfo, error) {
	t, err := st.Task(id)
	if err != nil {
		return nil, err
	}
	if a := rest.ActorFrom(ctx); a.Token != t.Token && (!a.Personal || a.User != t.User) {
		if err := a.Need(cluster.RoleDeveloper, ""); err != nil {
			return nil, err
		}
	}
	d, err := m.open(t)
	if err != nil {
		return nil, err
	}
	if t.State == cluster.TaskRunning {
		d.Deployments = m.stepOf(st, t, d, t.Step).deployments(st)
	}
	for i := range d.Steps {
		d.Steps[i].App, _ = d.appOf(st, i)
	}
	return &api.TaskInfo{ID: id, State: t.State, Steps: d.Steps, Step: t.Step, Notes: d.Notes, CreatedBy: t.CreatedBy,
		CancelledBy: t.CancelledBy, CreatedAt: t.CreatedAt, Error: d.Error, Deployments: d.Deployments,
		Output: m.outputOf(id).all()}, nil
}
