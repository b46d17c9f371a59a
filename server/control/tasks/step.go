package tasks

import (
	"context"
	"fmt"

	"paas/api"
	"paas/cluster"
	"paas/project"
	"paas/project/compose"
	"paas/project/sample"
	"paas/server/control"
)

// step is one attempt at a step of a task.
type step struct {
	*Manager
	task  *cluster.Task // as this leader found it
	data  *data
	index int
	// stale is set if the task was older than maxAge when this leader found it.
	stale bool
	// id is the request ID of the step's changes in the audit log.
	id     string
	in     api.TaskStep
	app    cluster.AppName
	report *control.Report
}

func (m *Manager) stepOf(st *cluster.State, t *cluster.Task, d *data, i int) *step {
	app, _ := d.appOf(st, i)
	return &step{Manager: m, task: t, data: d, index: i, id: fmt.Sprintf("%s-%d", t.ID, i+1), in: d.Inputs[i], app: app,
		report: control.NewReport(m.outputOf(t.ID).add)}
}

// run performs the operation from its beginning.
func (s *step) run(ctx context.Context) (err error) {
	switch in, all, send := s.in, s.services, s.report.Send; {
	case in.Git != nil:
		_, err = all.Sources.DeployGit(ctx, s.app, *in.Git, send)
	case in.Image != nil:
		_, err = all.Deploys.DeployImage(ctx, s.app, *in.Image, send)
	case in.Promote != nil:
		_, err = all.Releases.Promote(ctx, s.app, *in.Promote, send)
	case in.Rebuild:
		_, err = all.Builds.Rebuild(ctx, s.app, api.Rebuild{}, send)
	case in.Database != nil:
		_, err = all.Databases.CreateService(ctx, *in.Database, send)
	case in.Rotate:
		_, err = all.Databases.RotatePassword(ctx, s.app, send)
	case in.Standby != nil:
		_, err = all.Databases.ChangeStandby(ctx, s.app, *in.Standby, send)
	case in.Upgrade != nil:
		_, err = all.Databases.UpgradeService(ctx, s.app, *in.Upgrade, send)
	case in.Backup != nil:
		_, err = all.Backups.BackUp(ctx, s.app, in.Volume, *in.Backup, send)
	case in.Copy != nil:
		_, err = all.Backups.CopyVolume(ctx, s.app, in.Volume, *in.Copy, send)
	case in.Link != nil:
		s.report.Step("Linking %s to %s", s.app, in.Link.To)
		if _, err = all.Links.Link(ctx, s.app, *in.Link); err == nil {
			_, err = s.watchDeployments(ctx)
		}
	case in.Rollback != nil:
		if _, err = all.Releases.Rollback(ctx, s.app, *in.Rollback); err == nil {
			_, err = s.watchDeployments(ctx)
		}
	case in.Sample:
		source := api.DeploySource{Description: "Deploy the sample", AppFolder: true}
		if source.Archive, err = sample.Archive(); err == nil {
			_, err = all.Deploys.DeploySource(ctx, s.app, source, send)
		}
	case in.Redeploy:
		return s.redeploy(ctx)
	case in.Source:
		return s.followSource(ctx)
	case in.Clone != nil:
		return s.config.Environments.Clone(ctx, s.report, *in.Clone)
	case in.PromoteProject != nil:
		return s.config.Environments.Promote(ctx, s.report, *in.PromoteProject)
	case in.Project != nil:
		return s.apply(ctx, in.Project.Project)
	}
	return err
}

func (s *step) redeploy(ctx context.Context) error {
	res, err := s.services.Builds.Rebuild(ctx, s.app, api.Rebuild{}, s.report.Send)
	if nothingNew := cluster.HasCode(err, api.CodeSourceNotKept) || err == nil && res.Release == 0; !nothingNew {
		return err
	}
	s.report.Step("Restarting %s", s.app)
	if err := s.services.Processes.Restart(ctx, s.app, api.Restart{}); err != nil {
		return err
	}
	return s.services.Processes.Settle(ctx, s.app, nil, s.report.Send)
}

func (s *step) apply(ctx context.Context, in api.Project) error {
	accepted := in.IfPlan
	in.IfPlan = ""
	plan, err := s.services.Projects.PlanProject(ctx, in)
	if err == nil {
		err = project.Refusal(plan)
	}
	if err != nil {
		return err
	}
	if accepted != "" && plan.ID != accepted {
		return cluster.Conflict("plan_stale", "nothing was applied").Because("the cluster has changed since the plan was made").
			WithHint("go back, and review the new plan")
	}
	s.report.Step("Preparing %s", in.Name)
	_, err = project.Apply(ctx, s.config.Projects, &compose.Result{Project: in}, plan, s.report.Prefixed)
	return err
}
