package mcp

import (
	"context"
	"fmt"

	"paas/api"
	"paas/cluster"
	"paas/project"
	"paas/project/compose"
)

type planArguments struct {
	File    string `json:"file,omitempty" jsonschema:"default: compose.yaml in the working directory"`
	Project string `json:"project,omitempty" jsonschema:"default: the name in the file, or of its directory"`
}

type planResult struct {
	// ID is omitted if the plan cannot be applied.
	ID      string   `json:"plan_id,omitempty"`
	Changed bool     `json:"changed"`
	Error   *problem `json:"error,omitempty"`
	Lines   []string `json:"plan"`
}

func (s *server) plan(ctx context.Context, in planArguments) (any, error) {
	file, plan, err := s.makePlan(ctx, in)
	if err != nil {
		return nil, err
	}
	err = refusalOf(plan)
	out := planResult{Changed: plan.Changed(), Error: s.problemOf(err)}
	if err == nil {
		out.ID = plan.ID
	}
	project.PrintPlan(func(format string, args ...any) { out.Lines = append(out.Lines, fmt.Sprintf(format, args...)) }, plan, file.LocalFiles)
	return out, err
}

// makePlan takes variables only from the project's .env. The environment of this process may hold the user's secrets.
func (s *server) makePlan(ctx context.Context, in planArguments) (*compose.Result, *api.ProjectPlan, error) {
	path, err := s.localPath(in.File)
	if err != nil {
		return nil, nil, err
	}
	o := compose.Options{Dir: s.dir, Name: in.Project, Home: s.home, CommandLine: "paas apply --dry-run",
		Lookup: func(string) (string, bool) { return "", false }}
	if in.File != "" {
		o.Files = []string{path}
	}
	if o.Deployed, err = project.Deployed(ctx, s.client); err != nil {
		return nil, nil, err
	}
	file, err := compose.Load(ctx, o)
	if err != nil {
		return nil, nil, err
	}
	plan, err := project.Plan(ctx, s.client, file)
	return file, plan, err
}

func refusalOf(plan *api.ProjectPlan) error {
	if err := project.Refusal(plan); err != nil || len(plan.Moves) == 0 {
		return err
	}
	return cluster.Conflict("plan_refused", "the project cannot be applied by an agent").Because("%s", api.ToConfirm(plan.Effects, plan.Moves)).
		WithHint("ask the user to confirm it: paas apply")
}

type applyArguments struct {
	planArguments
	ID string `json:"plan_id" jsonschema:"from plan, with the same file and project"`
}

func (s *server) apply(ctx context.Context, in applyArguments) (any, error) {
	file, plan, err := s.makePlan(ctx, in.planArguments)
	if err == nil {
		err = refusalOf(plan)
	}
	if err != nil {
		return nil, err
	}
	if plan.ID != in.ID {
		return nil, cluster.Conflict("plan_stale", "nothing was applied").Because("the file or the cluster has changed since plan %.20q", in.ID).
			WithHint("call plan again, and review it")
	}
	var apps []cluster.AppName
	for _, service := range plan.Services {
		apps = append(apps, service.App)
	}
	if len(apps) == 0 {
		return outcome{State: stateSucceeded}, nil
	}
	return s.perform(ctx, apps, func(ctx context.Context, op *operation) error {
		releases, err := project.ApplyInTask(ctx, s.client, file, plan, func(string) func(api.Progress) { return op.report })
		op.update(func(o *outcome) { o.Releases = releases })
		return err
	})
}
