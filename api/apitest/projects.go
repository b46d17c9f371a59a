package apitest

import (
	"cmp"
	"context"
	"io"

	"paas/api"
	"paas/cluster"
)

// PlanProject plans to create each service.
func (f *Fake) PlanProject(ctx context.Context, in api.Project) (*api.ProjectPlan, error) {
	plan := &api.ProjectPlan{ID: "0123456789ab", Project: in.Name, Verdict: &api.PlanVerdict{Tolerates: "zone"}}
	for _, s := range in.Services {
		plan.Services = append(plan.Services, api.ServicePlan{Service: s.Name, App: s.App, Action: api.ActionCreate,
			Changes: []api.PlanChange{{Op: "add", Subject: "image", Text: s.Image}}, Pending: s.Database == nil, NeedsSource: s.Build != nil})
	}
	return plan, f.record(ctx, "PlanProject", in.Name)
}

func (f *Fake) PrepareProject(ctx context.Context, in api.Project, _ func(api.Progress)) (*api.DeployResult, error) {
	return &api.DeployResult{}, f.record(ctx, "PrepareProject", in.Name, in.IfPlan)
}

func (f *Fake) ApplyService(ctx context.Context, app cluster.AppName, in api.ApplyService, report func(api.Progress)) (*api.DeployResult, error) {
	report(api.Progress{Kind: api.ProgressStep, Text: "Releasing"})
	if in.Source != nil {
		if _, err := io.Copy(io.Discard, in.Source); err != nil {
			return nil, err
		}
	}
	return &api.DeployResult{App: app, Release: in.IfRelease + 1}, f.record(ctx, "ApplyService", app, in.Service.Name)
}

// ExportProject describes the app blog, whose code was pushed.
func (f *Fake) ExportProject(ctx context.Context, project cluster.ProjectName, apps []cluster.AppName) (*api.ProjectExport, error) {
	blog := api.ProjectService{Name: "blog", App: "blog", Adopt: true, Env: map[string]cluster.Redacted{"TOKEN": ""}}
	return &api.ProjectExport{Project: api.Project{Name: "apps", Services: []api.ProjectService{blog}}}, f.record(ctx, "ExportProject", project, apps)
}

// ApplyProject makes its caller apply each service, as servers do during an upgrade.
func (f *Fake) ApplyProject(ctx context.Context, in api.Project, _ api.Uploads, _ func(api.Progress)) (*api.DeployResult, error) {
	singly := cluster.Conflict(api.CodeApplySingly, "the project cannot be applied in a task").Because("not all servers are upgraded")
	return nil, cmp.Or[error](f.record(ctx, "ApplyProject", in.Name), singly)
}
