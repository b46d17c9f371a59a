package projects

import (
	"cmp"
	"context"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/scheduler"
	"paas/server/control"
	"paas/server/deploy"
	"paas/store/command"
)

// cleanupTime limits awaitCleanup. It is below the time for which a client waits for a response.
const cleanupTime = 20 * time.Second

// Databases manages the databases of projects.
type Databases interface {
	CreateService(ctx context.Context, in api.CreateService, report func(api.Progress)) (*api.DeployResult, error)
	ScaleService(ctx context.Context, name cluster.AppName, in api.ScaleService) (*api.DeployResult, error)
	ChangeStandby(ctx context.Context, name cluster.AppName, in api.ChangeStandby, report func(api.Progress)) (*api.DeployResult, error)
	DraftService(ctx context.Context, in api.CreateService) (command.CreateService, command.CreateRelease, error)
}

// Jobs starts the services that run once.
type Jobs interface {
	RunJob(ctx context.Context, app cluster.AppName, job cluster.ProcessType) (*api.JobRun, error)
}

// Config configures a Manager.
type Config struct {
	Perform   control.PerformFunc
	Deployer  *deploy.Deployer
	Databases Databases
	Jobs      Jobs
	// MarkMigration records a restore point before the run of a service.
	MarkMigration func(context.Context, *control.Report, cluster.AppName) error
	// CheckPort refuses a public TCP port that the server listens on.
	CheckPort func(cluster.PublicPort) error
	// SaveLast backs up the latest changes of a database that is about to be destroyed.
	SaveLast func(context.Context, cluster.AppName)
	// URL returns the public URL of a host name.
	URL func(cluster.Hostname) string
}

// Manager implements api.ComposeService.
type Manager struct {
	*control.Plane
	config Config
	// preparations admits one request per project, so that two never generate different values for a variable.
	preparations *deploy.Queue
	services     *api.Services
}

// New returns a Manager. It starts nothing.
func New(p *control.Plane, c Config) *Manager {
	return &Manager{Plane: p, config: c, preparations: deploy.NewQueue()}
}

// Part returns the API services of projects. They use those of apps.
func (m *Manager) Part() control.Part {
	return control.Part{Operations: []control.Operation{m.operation()}, API: func(all *api.Services) {
		all.ProjectTasks = m
		all.Projects, all.ProjectRecords, all.ProjectAccess, m.services = m, records{m}, records{m}, all
	}}
}

func (m *Manager) PlanProject(ctx context.Context, in api.Project) (*api.ProjectPlan, error) {
	if err := in.Name.Validate(); err != nil {
		return nil, err
	}
	m.awaitCleanup(ctx, in)
	plan, _, err := m.plan(ctx, in)
	return plan, err
}

// awaitCleanup waits a little for what an interrupted apply is still undoing, so that the next one can start at once.
func (m *Manager) awaitCleanup(ctx context.Context, in api.Project) {
	ctx, cancel := context.WithTimeout(ctx, cleanupTime)
	defer cancel()
	if leave, err := m.preparations.Enter(ctx, cluster.AppName(in.Name), "a plan", func(string) {}); err == nil {
		leave()
	}
	_ = m.Until(ctx, func(st *cluster.State) (bool, error) { // the plan refuses an app that is still there
		return !slices.ContainsFunc(in.Services, func(s api.ProjectService) bool {
			app, err := st.App(s.App)
			return err == nil && app.Destroying
		}), nil
	})
}

// plan also returns what the first replica lacks for which no node has room.
func (m *Manager) plan(ctx context.Context, in api.Project) (*api.ProjectPlan, scheduler.Lack, error) {
	st, err := m.ReadState(ctx)
	if err != nil {
		return nil, scheduler.Lack{}, err
	}
	return m.planIn(ctx, st, in)
}

// PlanIn is PlanProject for a state that may be simulated.
func (m *Manager) PlanIn(ctx context.Context, st *cluster.State, in api.Project) (*api.ProjectPlan, error) {
	plan, _, err := m.planIn(ctx, st, in)
	return plan, err
}

func (m *Manager) planIn(ctx context.Context, st *cluster.State, in api.Project) (_ *api.ProjectPlan, lack scheduler.Lack, _ error) {
	p, err := m.beginIn(ctx, st, in, nil)
	if err != nil {
		return nil, lack, err
	}
	p.settleDeployments()
	p.prepare(ctx)
	p.each("", p.planRelease)
	p.each("", p.noteRestrictions)
	p.listOrphans()
	if len(p.refusals) == 0 {
		p.noteContestedRoom()
	}
	if project, _ := st.Project(in.Name); project.Source != nil && !project.Source.Paused && !in.Committed {
		p.notes = append(p.notes, api.PlanNote{Text: "the project follows " + project.Source.URL + ", whose next commit overwrites this file"}.
			WithFix("commit the change instead, or pause the source", "paas source pause -p %s", in.Name))
	}
	plan := p.result()
	plan.AcceptsShown = st.Supports(cluster.LevelConsent)
	noteProject(st, plan)
	if len(plan.Refusals) == 0 {
		plan.Verdict, lack = p.verdict()
	}
	return plan, lack, nil
}

func (m *Manager) PrepareProject(ctx context.Context, in api.Project, send func(api.Progress)) (*api.DeployResult, error) {
	if err := in.Name.Validate(); err != nil {
		return nil, err
	}
	r := control.NewReport(send)
	leave, err := m.preparations.Enter(ctx, cluster.AppName(in.Name), "an apply by "+m.By(ctx).Actor,
		func(ahead string) { r.Step("Waiting for %s", ahead) })
	if err != nil {
		return nil, err
	}
	defer leave()
	if in.MoveData {
		ctx = control.WithConsent(ctx, in.Shown.Consent())
	}
	plan, lack, err := m.plan(ctx, in)
	if err == nil { // the store would refuse an effect only when the project is partly applied
		err = cmp.Or(control.WithRoomFixes(ctx, m.Store.State(), lack, applicable(plan, lack, in.IfPlan, in.Shown)),
			confirmWithApply(m.By(ctx).Terms.Check(plan.Effects), in.Name))
	}
	if err != nil {
		return nil, err
	}
	p, err := m.begin(ctx, in, r)
	if err != nil {
		return nil, err
	}
	p.prepare(ctx)
	for i, s := range p.services {
		if !plan.Services[i].Pending {
			p.try(s, "", p.finish)
			p.try(s, "", func(s *service) error { return p.resolveFailures(ctx, s) })
		}
	}
	if p.failure != nil {
		return &api.DeployResult{}, p.failure
	}
	return &api.DeployResult{}, p.storeFile()
}

// applicable returns the reason why a plan cannot be applied. id and shown describe the plan that the user has accepted.
func applicable(plan *api.ProjectPlan, lack scheduler.Lack, id string, shown *api.Shown) error {
	const refusal = "nothing was applied"
	switch {
	case id != "" && !plan.Within(id):
		reason := fmt.Sprintf("the cluster or the file has changed since plan %.20s", id)
		if news := shown.Differences(plan.Shown()); news != nil {
			reason += ": " + strings.Join(news, "; ")
		}
		return cluster.Conflict("plan_stale", refusal).Because("%s", reason).WithFix("review the new plan", "paas apply --dry-run")
	case len(plan.Refusals) > 0:
		first := plan.Refusals[0]
		if first.Hint == "" {
			first = first.WithFix("see all refusals", "paas apply --dry-run")
		}
		return cluster.Invalid("plan_refused", refusal).Because("%s: %s", first.Service, first.Text).WithFixes(first.AllFixes()...)
	case len(plan.Verdict.Unplaced) > 0:
		first := plan.Verdict.Unplaced[0]
		return cluster.Errorf(cluster.KindUnplaceable, "unplaceable", refusal).
			Because("no node has room for %s.%d of %s", first.Type, first.Slot, first.App).
			WithFix(roomAdvice(lack), "paas join create")
	}
	return nil
}

// roomAdvice returns what to do about a service for which no node has room.
func roomAdvice(lack scheduler.Lack) string {
	switch {
	case lack.Memory && lack.CPU:
		return "lower its memory and CPU reservations, or add a node"
	case lack.Memory:
		return "lower its memory reservation, or add a node"
	case lack.CPU:
		return "lower its CPU reservation, or add a node"
	}
	return "check its constraints and the state of the nodes, or add a node"
}

// result returns the plan that a pass has made.
func (p *pass) result() *api.ProjectPlan {
	plan := &api.ProjectPlan{Project: p.project.Name, Notes: p.notes, Refusals: p.refusals, Effects: p.effects, Moves: api.MovesOf(p.effects)}
	id := p.Sealer.NewMAC()
	_ = json.NewEncoder(id).Encode(p.project.Services) // they were decoded from JSON; the changes omit their values
	for _, s := range p.services {
		if s.plan.Action == api.ActionKeep && len(s.plan.Changes) > 0 {
			s.plan.Action = api.ActionUpdate
		}
		plan.Services = append(plan.Services, s.plan)
	}
	plan.Services = append(plan.Services, p.orphans...)
	withDowntime := byte(0) // a project has at most 200 services
	for _, s := range plan.Services {
		if s.Downtime {
			withDowntime++
		}
		// A rollout or a run that an interrupted apply has left may end at any moment, which makes no plan stale.
		changes := slices.DeleteFunc(slices.Clone(s.Changes), func(c api.PlanChange) bool { return c.Subject == "wait" || c.Subject == "run" })
		_, _ = fmt.Fprintf(id, "%s %s %d %d %t %q %q %q\n", s.Service, s.App, p.before.BornOf(s.App), s.Latest,
			s.Action == api.ActionDestroy, changes, s.Public, s.Restricted) // a hash never fails
	}
	_, _ = fmt.Fprintf(id, "%q\n", plan.Effects.Risks().Texts()) // a hash never fails
	plan.ID = hex.EncodeToString(append(id.Sum(nil)[:5], withDowntime))
	return plan
}
