package projects

import (
	"context"
	"io"
	"slices"

	"paas/api"
	"paas/cluster"
	"paas/cluster/effect"
	"paas/project/compose"
	"paas/server/control"
	"paas/server/deploy/pipeline"
)

// CheckImages refuses a plan whose new images need an approval that ctx lacks, as effect.Terms.Check does. The apply would
// find that out only after it has changed other services. CheckImages changes nothing, and builds or pulls only the images
// that may have run before. It leaves a failed build for the apply to record.
func (m *Manager) CheckImages(ctx context.Context, r *control.Report, file *compose.Result, plan *api.ProjectPlan, commit string) error {
	if isSingleChange(plan) {
		return nil
	}
	p, err := m.begin(ctx, file.Project, nil)
	if err != nil {
		return err
	}
	p.findImage = func(s *service, u *update) cluster.Image {
		if !p.mayReturn(s) {
			return placeholder()
		}
		r.Step("Checking whether %s returns to an earlier image", s.Name)
		src := pipeline.Source{Image: s.Image, Options: u.build, AppFolder: true, NoTest: true}
		if upload, builds := file.Contexts[s.Name]; builds {
			archive, w := io.Pipe()
			defer archive.Close()
			go func() { w.CloseWithError(upload.Archive(ctx, w)) }()
			src.Tree, src.Commit = pipeline.Archive(archive), commit
		}
		return m.tryBuild(ctx, s.plan.App, src, u)
	}
	p.settleDeployments()
	p.prepare(ctx)
	p.each("", p.planRelease)
	return p.by.Terms.Check(slices.Concat(p.effects.OfKind(effect.Regresses), p.effects.OfKind(effect.Downgrades)))
}

// isSingleChange reports whether nothing can precede the only change of a plan.
func isSingleChange(plan *api.ProjectPlan) bool {
	changes := 0
	for _, s := range plan.Services {
		changes += len(s.Changes)
	}
	return changes <= 1
}

// mayReturn reports whether the digest of a service's new image can reveal rolled-back code or a downgrade.
func (p *pass) mayReturn(s *service) bool {
	app := p.app(s)
	hasHistory := s.Image != "" && (len(s.mounts) > 0 || len(app.OwnUpdates().Lineage) > 0)
	return app.Current != 0 && s.Archive == nil && (len(app.Rejections) > 0 || hasHistory)
}

// tryBuild returns the image of a source without a record of the build, or the placeholder if that fails.
func (m *Manager) tryBuild(ctx context.Context, app cluster.AppName, src pipeline.Source, u *update) cluster.Image {
	session, err := m.config.Deployer.Begin(ctx, control.NewReport(nil), app)
	if err != nil {
		return placeholder()
	}
	defer session.End()
	session.DryRun = true
	a, err := pipeline.Pipeline{Deployer: m.config.Deployer}.BuildArtifact(ctx, session, src, u.Overrides)
	if err != nil {
		return placeholder()
	}
	return a.Image
}
