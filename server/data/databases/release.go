package databases

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"paas/api"
	"paas/builder"
	"paas/cluster"
	"paas/identity"
	"paas/server/control"
	"paas/server/data/backups"
	"paas/server/data/nodeio"
	"paas/server/deploy"
	"paas/server/deploy/releaseplan"
	"paas/services"
	"paas/store/command"
)

// A launch describes a release of a database.
type launch struct {
	recipe  *services.Recipe
	service cluster.Service
	plan    services.Plan
	releaseplan.Overrides
	// renew is that of builder.Request.
	renew time.Time
	// peerPassword is the replication password of a new database; "" generates one.
	peerPassword cluster.Redacted
}

// start makes the first release of a database. It fills the volume from backup first, unless that is nil.
func (s *Manager) start(ctx context.Context, session *deploy.Session, l launch, backup *backups.Restoration) error {
	a, err := s.artifact(ctx, session, l)
	if err == nil && backup != nil {
		l.Description, err = restoreDescription(backup.Archive(), backup.Moment()), s.fill(ctx, session, backup, a.Image)
	}
	if err != nil {
		return err
	}
	return session.Release(ctx, a, l.Overrides)
}

// Rebuild gives a database the latest image of its version, and this version's scripts.
func (s *Manager) Rebuild(ctx context.Context, r *control.Report, name cluster.AppName, since time.Time) (*api.DeployResult, error) {
	res, err := s.renew(ctx, r, name, since, nil)
	return s.Finish(ctx, r, name, res, err)
}

// renew is Rebuild with further extensions. It records them only after their image is built, so a failed build changes
// nothing.
func (s *Manager) renew(
	ctx context.Context, r *control.Report, name cluster.AppName, since time.Time, extensions []string,
) (*api.DeployResult, error) {
	session, err := s.Begin(ctx, r, name)
	if err != nil {
		return nil, err
	}
	defer session.End()
	l, err := renewal(s.Store.State(), name, extensions)
	if err != nil {
		return nil, err
	}
	l.renew = since
	a, err := s.artifact(ctx, session, l)
	if err == nil && len(extensions) > 0 {
		_, err = s.Store.Propose(ctx, command.AddExtensions{By: s.By(ctx), App: name, Names: extensions})
	}
	if err != nil {
		return session.Result, err
	}
	return session.Result, session.Release(ctx, a, l.Overrides)
}

func renewal(st *cluster.State, name cluster.AppName, extensions []string) (l launch, err error) {
	app, recipe, err := nodeio.ServiceIn(st, name)
	if err != nil {
		return l, err
	}
	current, err := st.Release(name, app.Current)
	if err != nil {
		return l, err
	}
	l.recipe, l.service, l.Description = recipe, *app.Service, "Rebuild of "+current.Version.String()
	if len(extensions) > 0 {
		l.service, err = l.service.WithExtensions(extensions...)
		l.Description, err = "Install "+strings.Join(l.service.Extensions, ", "), cmp.Or(app.NoUpgrade("no extension was added"), err)
	}
	l.plan, l.IfNewer = services.PlanOf(l.service, current), !recipe.Outdated(l.service, current)
	return l, err
}

// artifact returns the image of a database with the processes of its recipe.
func (s *Manager) artifact(ctx context.Context, session *deploy.Session, l launch) (_ *releaseplan.Artifact, err error) {
	app := session.App
	made := s.existingImage(ctx, app)
	if made == nil {
		made, err = s.buildImage(ctx, session, l)
	} else {
		made.Method, made.Reason = "image", "the cluster already has "+cmp.Or(l.officialImage(), "the image")
		err = session.Reuse(ctx, made)
	}
	if err != nil {
		return nil, err
	}
	releaseplan.ChooseImages(s.Store.State(), app, made)
	a := &releaseplan.Artifact{Result: &builder.Result{Image: made.Image, Variants: made.Variants}, Build: session.Result.Build,
		Prebuilt: l.officialImage()}
	a.Processes, a.Rollout = l.recipe.Release(l.service, l.plan)
	if app.Child != nil { // it has no earlier plan to revert to
		a.Rollout.MinHealthy = time.Millisecond
	}
	if a.Defaults, err = s.defaults(app, l.peerPassword); err != nil {
		return nil, err
	}
	return a, session.Replicate(ctx, a)
}

// defaults returns the variables that a database gets unless it has them. An empty password generates one.
func (s *Manager) defaults(app *cluster.App, peerPassword cluster.Redacted) (map[string]cluster.Secret, error) {
	return s.Seal(app.Key(), map[string]cluster.Redacted{services.PeerPassword: cmp.Or(peerPassword, identity.NewSecret())})
}

// officialImage returns "" if extensions need an image that is built from the official one.
func (l launch) officialImage() string {
	if len(l.service.Extensions) > 0 {
		return ""
	}
	return l.recipe.ImageOf(l.service.Version)
}

func (s *Manager) buildImage(ctx context.Context, session *deploy.Session, l launch) (*builder.Result, error) {
	req := builder.Request{Image: l.officialImage(), Renew: l.renew, AcceptStale: true}
	if current, err := s.Store.State().Release(session.App.Name, session.App.Current); err == nil && l.IfNewer {
		req.Before = current.Image
	}
	if req.Image != "" {
		return session.Build(ctx, req, deploy.Tests{})
	}
	dir, discard, err := session.Receive(ctx, func(_ context.Context, dir string) error {
		text, err := l.recipe.Dockerfile(l.service)
		if err != nil {
			return err
		}
		return os.WriteFile(filepath.Join(dir, "Dockerfile"), []byte(text), 0o600)
	})
	defer discard()
	if err != nil {
		return nil, err
	}
	req.Dir = dir
	made, err := session.Build(ctx, req, deploy.Tests{})
	if e, ok := errors.AsType[*cluster.Error](err); ok && e.Kind == cluster.KindBuildFailed && !deploy.Cancelled(err) {
		// The usual hint is about the source, which a user cannot change here.
		return nil, e.WithHint("see the output above; to install extensions, builds must reach Debian's package mirrors")
	}
	return made, err
}

// existingImage returns the newest image of a service's kind, version and extensions that the cluster has, if the
// service is restored from a backup or is a child. A restore must not depend on a registry, and a child
// must start quickly. It returns nil if there is no such image.
func (s *Manager) existingImage(ctx context.Context, app *cluster.App) *builder.Result {
	st := s.Store.State()
	v, err := st.Volume(app.Name, app.Service.Volume())
	if err != nil || !v.Incomplete && v.Copy == nil && (app.Child == nil || app.Current != 0) {
		return nil
	}
	archs := releaseplan.Architectures(st, app) // only that of its volume's node, if it has one
	var newest *cluster.Release
	for other := range st.Apps() {
		r, err := st.Release(other.Name, other.Current)
		if err != nil || other.Service == nil || other.Service.String() != app.Service.String() || !slices.Contains(archs, r.Image.Arch) {
			continue
		}
		if !slices.Equal(services.ExtensionsOf(*other.Service, r), app.Service.Extensions) {
			continue
		}
		if (newest == nil || r.CreatedAt.After(newest.CreatedAt)) && s.EnsureImage(ctx, r.Image) == nil {
			newest = r
		}
	}
	if newest == nil {
		return nil
	}
	return &builder.Result{Image: newest.Image}
}
