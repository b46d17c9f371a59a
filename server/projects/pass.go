package projects

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
	"paas/cluster/effect"
	"paas/server/control"
	"paas/store/command"
)

// pass is one plan, or one step of an apply.
type pass struct {
	*Manager
	project api.Project
	actor   rest.Actor
	by      command.By
	// before is the state in which the pass began. st includes its changes.
	before, st *cluster.State
	// report is nil in a plan. propose stores a command in an apply.
	report  *control.Report
	propose func(command.Command) error
	// findImage returns the new image of a service in a plan. If it is nil, the plan uses the placeholder.
	findImage func(*service, *update) cluster.Image

	services []*service
	// apps has the app of each service, including those that are not in the file.
	apps    map[string]cluster.AppName
	orphans []api.ServicePlan

	notes, refusals []api.PlanNote
	effects         effect.List
	// failure is the first error of an apply, which ends it.
	failure error
}

// service is a service of the file with its plan.
type service struct {
	api.ProjectService
	plan    api.ServicePlan
	refused bool
	// mounts are ProjectService.Mounts with their owners and process types resolved.
	mounts []mount
}

// begin validates a request and checks the caller's roles. r is nil for a plan.
func (m *Manager) begin(ctx context.Context, in api.Project, r *control.Report) (*pass, error) {
	st, err := m.ReadState(ctx)
	if err != nil {
		return nil, err
	}
	return m.beginIn(ctx, st, in, r)
}

func (m *Manager) beginIn(ctx context.Context, st *cluster.State, in api.Project, r *control.Report) (*pass, error) {
	if err := cmp.Or(validate(in), checkFile(in.File), command.CheckLevel(st, command.JoinProject{})); err != nil {
		return nil, err
	}
	p := &pass{Manager: m, project: in, actor: rest.ActorFrom(ctx), by: m.By(ctx), before: st, st: st, report: r,
		apps: map[string]cluster.AppName{}}
	p.propose = func(c command.Command) error { _, err := m.Store.Propose(ctx, c); return err }
	for name, app := range st.Members(in.Name) {
		p.apps[name] = app.Name
	}
	for _, spec := range in.Services {
		p.apps[spec.Name] = cmp.Or(p.apps[spec.Name], spec.App)
		s := &service{ProjectService: spec, plan: api.ServicePlan{Service: spec.Name, App: p.apps[spec.Name], Action: api.ActionCreate}}
		if app := p.app(s); app != nil {
			s.plan.Action, s.plan.Latest = api.ActionKeep, app.Latest
		}
		p.adaptRestart(s)
		p.resolveShared(s)
		p.services = append(p.services, s)
	}
	return p, p.authorize()
}

// authorize refuses a caller who may not change the project, before a plan reveals anything about its apps.
func (p *pass) authorize() error {
	for _, name := range slices.Sorted(maps.Values(p.apps)) {
		join := command.JoinProject{By: p.by, App: name, Member: cluster.ProjectMember{Name: p.project.Name}}
		join.Create = p.st.LookupApp(name) == nil
		if denied, ok := errors.AsType[*cluster.Error](command.Authorize(p.st, join)); ok && join.Create {
			return denied.Because("the file creates app %s; %s", name, denied.Reason)
		} else if ok {
			return denied
		}
	}
	return nil
}

// validate checks what the steps rely on. The commands check the rest.
func validate(in api.Project) error {
	if err := in.Name.Validate(); err != nil {
		return err
	}
	if len(in.Services) > cluster.MaxServices {
		return cluster.Invalid("project", "the project has %d services", len(in.Services)).Because("the limit is %d", cluster.MaxServices)
	}
	seen := map[string]bool{}
	for _, s := range in.Services {
		if err := (&cluster.ProjectMember{Name: in.Name, Service: s.Name, Aliases: s.Aliases}).Validate(); err != nil {
			return err
		}
		bad, builds := cluster.Invalid("project", "service %s is not valid", s.Name), s.Image != "" || s.Build != nil || s.Archive != nil
		switch {
		case seen[s.Name]:
			return bad.Because("it is listed twice")
		case s.Image != "" && s.Build != nil, s.Database != nil && (builds || s.Declaration != nil):
			return bad.Because("it can have only one of image, build and database")
		case s.Archive != nil && (s.Image != "" || s.Build != nil):
			return bad.Because("it cannot have an archive together with an image or a build")
		case builds && s.Declaration == nil, s.Declaration != nil && !declaresService(s.Declaration):
			return bad.Because("it must declare one process, web or main")
		}
		seen[s.Name] = true
	}
	return checkSize(in)
}

func declaresService(d *cluster.Declaration) bool {
	others := maps.Clone(d.Processes)
	delete(others, cluster.ProcessRelease)
	p, declared := others[d.Type()]
	return declared && len(others) == 1 && (!d.Once || p.Job != nil)
}

// do proposes a command, or in a plan applies it to the private state.
func (p *pass) do(c command.Command) (err error) {
	if p.report == nil {
		return p.simulate(c)
	}
	err = p.propose(c)
	p.st = p.Store.State()
	return err
}

// each runs a step for all services. key is the key of the file that its errors refer to by default.
func (p *pass) each(key string, step func(*service) error) {
	for _, s := range p.services {
		p.try(s, key, step)
	}
}

// try runs a step, unless the service was refused or the apply has failed.
func (p *pass) try(s *service, key string, step func(*service) error) {
	if s.refused || p.failure != nil {
		return
	}
	err := step(s)
	if err == nil {
		return
	}
	s.refused = true
	if p.report != nil {
		p.failure = err
	}
	all := []error{err}
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		all = joined.Unwrap()
	}
	for _, err := range all {
		note := api.PlanNote{Service: s.Name, Key: key, Text: control.ErrorLine(err)}
		if keyed, ok := errors.AsType[keyError](err); ok {
			note.Key = keyed.key
		}
		if unset, ok := errors.AsType[unsetError](err); ok {
			note.Unset = unset.name
		}
		if e, ok := errors.AsType[*cluster.Error](err); ok {
			note = note.WithFixes(e.AllFixes()...)
		}
		p.refusals = append(p.refusals, note)
	}
}

// keyError is an error about a key of the file.
type keyError struct {
	error
	key string
}

func (e keyError) Unwrap() error { return e.error }

// at attributes err to a key. It returns nil for nil.
func at(key string, err error) error {
	if err == nil {
		return nil
	}
	return keyError{err, key}
}

func (p *pass) note(s *service, key, hint, format string, args ...any) {
	p.noteWithFix(s, key, cluster.Fix{Text: hint}, format, args...)
}

func (p *pass) noteWithFix(s *service, key string, fix cluster.Fix, format string, args ...any) {
	p.notes = append(p.notes, api.PlanNote{Service: s.Name, Key: key, Text: fmt.Sprintf(format, args...)}.WithFixes(fix))
}

// app returns the app of a service, or nil.
func (p *pass) app(s *service) *cluster.App {
	app, _ := p.st.App(s.plan.App)
	return app
}

// current returns the release that a service serves, or nil.
func (p *pass) current(s *service) *cluster.Release {
	app := p.app(s)
	if app == nil {
		return nil
	}
	r, _ := p.st.Release(app.Name, app.Current)
	return r
}

// The operations of api.PlanChange.
const (
	add    = api.OpAdd
	change = api.OpChange
	remove = api.OpRemove
)

func (s *service) record(op, subject, format string, args ...any) {
	s.plan.Changes = append(s.plan.Changes, api.PlanChange{Op: op, Subject: subject, Text: fmt.Sprintf(format, args...)})
}

// processType returns the type that the file's settings apply to.
func (s *service) processType() cluster.ProcessType {
	if s.Declaration == nil {
		return cluster.ProcessWeb
	}
	return s.Declaration.Type()
}

// isJob reports whether the service has runs instead of replicas.
func (s *service) isJob() bool {
	return s.Declaration != nil && s.Declaration.Processes[s.processType()].Job != nil
}

// settleDeployments makes a plan assume that the deployments in progress succeed. An interrupted apply leaves them.
func (p *pass) settleDeployments() {
	for _, s := range p.services {
		if x := p.st.ActiveDeployment(s.plan.App); x != nil {
			s.record(change, "wait", "for the rollout of %s", x.Release)
			s.plan.Pending, s.plan.NeedsSource = s.Database == nil, s.uploads()
			s.plan.NewRelease = s.plan.Pending
			p.serve(s)
		}
	}
}

// serve ends the app's deployment in the private state of a plan, as if it had succeeded.
func (p *pass) serve(s *service) { p.st = command.Settled(p.st, s.plan.App) }

// sorted returns the distinct elements of lists in order, or nil.
func sorted[T cmp.Ordered](lists ...[]T) []T {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(lists...))))
}
