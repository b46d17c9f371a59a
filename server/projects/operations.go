package projects

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"

	"paas/api"
	"paas/cluster"
	"paas/cluster/format"
	"paas/project"
	"paas/project/compose"
	"paas/scheduler"
	"paas/server/control"
)

// operation applies a project. A cancellation keeps the services that are done, like a failure.
func (m *Manager) operation() control.Operation {
	return control.Operation{
		Name:     "project",
		Describe: func(s control.Step) string { return "apply project " + string(s.Project.Name) },
		Locks:    func(st *cluster.State, s control.Step) []cluster.TaskLock { return applyLocks(st, &s.Project.Project) },
		Run:      m.applyInTask,
		Cancel:   control.CancelWork,
	}
}

// applyLocks also covers the apps that an apply adopts, and the databases outside the project that it links.
func applyLocks(st *cluster.State, p *api.Project) []cluster.TaskLock {
	locks := st.ProjectLocks(p.Name)
	for _, s := range p.Services {
		if s.Adopt {
			locks = append(locks, st.ReleaseLocks(s.App)...)
		}
		for _, l := range s.Links {
			inside := slices.ContainsFunc(p.Services, func(other api.ProjectService) bool { return other.Name == l.To })
			if db := st.LookupApp(cluster.AppName(l.To)); !inside && db != nil && db.Service != nil {
				locks = append(locks, cluster.TaskLock{App: db.Identity(), Shared: true})
			}
		}
	}
	return locks
}

// ApplyProject implements api.ProjectTaskService.
func (m *Manager) ApplyProject(ctx context.Context, in api.Project, sources api.Uploads, send func(api.Progress)) (*api.DeployResult, error) {
	singly := cluster.Conflict(api.CodeApplySingly, "the project cannot be applied in a task")
	if !m.Store.State().Supports(cluster.LevelTaskResults) {
		return nil, singly.Because("not all servers are upgraded")
	}
	if encoded, _ := json.Marshal(in); len(encoded) > maxStoredBytes { // it was decoded from JSON
		return nil, singly.Because("it has more than %s with its files", format.Bytes(maxStoredBytes))
	}
	if _, err := m.begin(ctx, in, nil); err != nil { // refuse before the uploads
		return nil, err
	}
	return m.config.Perform(ctx, control.Step{TaskStep: api.TaskStep{Project: &api.TaskProject{Project: in}}}, sourcesOf(in, sources), send)
}

// maxStoredBytes limits a project in a task, which has to fit into one entry of the Raft log.
const maxStoredBytes = 8 << 20

// sourcesOf returns sources with an error in place of one that no service of p needs.
func sourcesOf(p api.Project, sources api.Uploads) api.Uploads {
	return func(yield func(api.Upload, error) bool) {
		needed := map[string]bool{}
		for _, s := range p.Services {
			needed[s.Name] = s.Build != nil || s.Archive != nil
		}
		for source, err := range sources {
			if err == nil && !needed[source.Name] {
				err = cluster.Invalid("body", "invalid request").Because("the source %s is repeated, or no service needs it", cluster.Quote(source.Name))
			}
			delete(needed, source.Name)
			if !yield(source, err) || err != nil {
				return
			}
		}
	}
}

// accepted is the checkpoint of an apply. The rest of a plan has another ID, so a later attempt compares its risks instead.
type accepted struct {
	Destroys []cluster.AppID `json:"destroys,omitempty"`
	Moves    []api.DataMove  `json:"moves,omitempty"`
}

func risksOf(st *cluster.State, plan *api.ProjectPlan) accepted {
	risks := accepted{Moves: plan.Moves}
	for _, s := range plan.Services {
		if s.Action == api.ActionDestroy {
			risks.Destroys = append(risks.Destroys, st.IdentityOf(s.App))
		}
	}
	return risks
}

func (a accepted) covers(rest accepted) bool {
	return !slices.ContainsFunc(rest.Destroys, func(id cluster.AppID) bool { return !slices.Contains(a.Destroys, id) }) &&
		!slices.ContainsFunc(rest.Moves, func(move api.DataMove) bool { return !slices.Contains(a.Moves, move) })
}

func (m *Manager) applyInTask(ctx context.Context, a *control.Attempt) (*api.DeployResult, error) {
	reporter := func(name string) func(api.Progress) {
		return func(p api.Progress) {
			p.Service = name
			a.Report.Send(p)
		}
	}
	if err := cmp.Or(followServices(ctx, a, reporter), a.MayRepeat()); err != nil {
		return nil, err
	}
	in := a.Step.Project.Project
	plan, err := m.planRest(ctx, a, in)
	if err != nil {
		return nil, err
	}
	if plan.Changed() {
		a.Report.Step("Preparing %s", in.Name)
	}
	if _, err := project.Apply(ctx, uploadClient{m.Client(), a}, &compose.Result{Project: in}, plan, reporter); err != nil {
		return nil, err
	}
	a.Report.Done(fmt.Sprintf("project %s is applied", in.Name), &api.DeployResult{})
	return nil, nil
}

// followServices reports the rollouts of earlier attempts until they end.
func followServices(ctx context.Context, a *control.Attempt, reporter func(string) func(api.Progress)) error {
	for _, res := range a.Deployments() {
		if app := a.Store.State().LookupApp(res.App); res.Deployment != "" && app != nil && app.Project != nil {
			if err := a.Services.Deploys.WatchDeployment(ctx, res.App, res.Deployment, reporter(app.Project.Service)); err != nil {
				return project.OfService(app.Project.Service, err)
			}
		}
	}
	return nil
}

// planRest returns the plan of what earlier attempts have left to do, if the user has accepted that.
func (m *Manager) planRest(ctx context.Context, a *control.Attempt, in api.Project) (*api.ProjectPlan, error) {
	id := in.IfPlan
	in.IfPlan = ""
	plan, err := m.PlanProject(ctx, in)
	if err == nil {
		err = project.Refusal(plan)
	}
	if err != nil {
		return nil, err
	}
	var before accepted
	risks := risksOf(m.Store.State(), plan)
	if a.Results().Changed {
		a.Load(&before)
		if !before.covers(risks) {
			return nil, control.Interrupted("the rest of the plan needs a new confirmation")
		}
		return plan, nil
	}
	if !plan.Changed() { // such as a repeated apply that has waited for the first
		id = ""
	}
	if err := applicable(plan, scheduler.Lack{}, id, in.Shown); err != nil || before.covers(risks) { // Refusal has covered a lack of room
		return plan, err
	}
	return plan, a.Save(ctx, risks)
}

// uploadClient gives each service the source that was uploaded for it.
type uploadClient struct {
	project.Client
	attempt *control.Attempt
}

func (c uploadClient) ApplyService(
	ctx context.Context, app cluster.AppName, in api.ApplyService, send func(api.Progress),
) (res *api.DeployResult, err error) {
	stored, uploaded := c.attempt.Step.Uploads[in.Service.Name]
	if !uploaded {
		return c.Client.ApplyService(ctx, app, in, send)
	}
	err = c.attempt.ReadUpload(ctx, stored, func(source io.Reader) (err error) {
		in.Source = source
		res, err = c.Client.ApplyService(ctx, app, in, send)
		return err
	})
	return res, err
}
