package deploy

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"paas/api"
	"paas/builder"
	"paas/builder/detect"
	"paas/cluster"
	"paas/identity"
	"paas/scheduler"
	"paas/server/control"
	"paas/services"
	"paas/services/jdbc"
	"paas/store/command"
)

// RoomFor refuses a plan that does not fit on the node of the service's data. A rollout would stop the database and
// then wait for room.
func RoomFor(st *cluster.State, name cluster.AppName, service cluster.Service, plan services.Plan) error {
	var node cluster.NodeID
	if volume, err := st.Volume(name, service.Volume()); err == nil {
		node = volume.Node
	}
	if standby, err := st.Volume(name, service.StandbyVolume()); err == nil && standby.Attached() {
		return cmp.Or(RoomOn(st, name, plan, node), RoomOn(st, name, plan, standby.Node))
	}
	return RoomOn(st, name, plan, node)
}

// RoomOn refuses a plan that does not fit on a node, or with "" on any.
func RoomOn(st *cluster.State, name cluster.AppName, plan services.Plan, node cluster.NodeID) error {
	reasons := scheduler.NoRoomFor(st, name, cluster.Process{MemoryBytes: plan.MemoryBytes, CPUMilli: cluster.DefaultCPUMilli}, node)
	if reasons == nil {
		return nil
	}
	return cluster.Errorf(cluster.KindUnplaceable, "unplaceable", "no node has room for plan %s; nothing was changed",
		plan).Because("%s", strings.Join(reasons, "; ")).
		WithHint("choose a smaller one with --plan: " + services.Plans())
}

// roomForRollback calls RoomFor if a rollback gives a service an earlier plan. It also refuses a release that lacks an
// extension of the current one, or the TLS that linked apps expect.
func roomForRollback(st *cluster.State, c command.Rollback) error {
	app, _ := st.App(c.App)
	release, _ := c.Target(st) // applying the command reports the error
	if release == nil || app.Service == nil {
		return nil
	}
	if current, err := st.Release(c.App, app.Current); err == nil {
		installed := *app.Service
		installed.Extensions = services.ExtensionsOf(installed, current)
		if missing := services.MissingExtensions(installed, release); len(missing) > 0 {
			return cluster.Conflict("service", "cannot roll back to %s of %s", release.Version, c.App).
				Because("its image lacks %s, which the data may need", strings.Join(missing, " and ")).
				WithHint("to change only the plan: paas databases scale " + string(c.App) + " --plan PLAN")
		}
		if err := checkKeepsTLS(st, app, current, release); err != nil {
			return err
		}
	}
	return RoomFor(st, c.App, *app.Service, services.PlanOf(*app.Service, release))
}

// checkKeepsTLS refuses to take TLS away from a service while apps are linked to it, because their URLs do not disable it.
func checkKeepsTLS(st *cluster.State, app *cluster.App, current, target *cluster.Release) error {
	recipe, err := services.Find(app.Service.Kind)
	if err != nil {
		return err
	}
	process, linked := app.Service.Process(), st.LinkedTo(app.Name)
	if len(linked) == 0 || recipe.LacksTLS(current.Processes[process]) || !recipe.LacksTLS(target.Processes[process]) {
		return nil
	}
	return cluster.Conflict("service", "cannot roll back to %s of %s", target.Version, app.Name).
		Because("that release has no TLS, which linked apps such as %s may require", linked[0]).
		WithHint(fmt.Sprintf("unlink each app, roll back, and link it again: paas unlink %s %s\n"+
			"to change only the plan: paas databases scale %[2]s --plan PLAN", linked[0], app.Name))
}

// ServiceJob returns the job that releases a service: on the official image, or on one that is built from it with the
// service's extensions.
func ServiceJob(name cluster.AppName, recipe *services.Recipe, service cluster.Service, plan services.Plan) Job {
	j := Job{App: name, Plan: &plan}
	if len(service.Extensions) == 0 {
		j.Image = recipe.ImageOf(service.Version)
		return j
	}
	j.Unpack = func(_ context.Context, dir string) error {
		text, err := recipe.Dockerfile(service)
		if err != nil {
			return err
		}
		return os.WriteFile(filepath.Join(dir, "Dockerfile"), []byte(text), 0o600)
	}
	return j
}

// explainServiceBuild replaces the hint of a failed build, because a service has no source that a user could fix.
func explainServiceBuild(j Job, err error) error {
	e, ok := errors.AsType[*cluster.Error](err)
	if !ok || j.Plan == nil || j.Unpack == nil || e.Kind != cluster.KindBuildFailed || cancelled(err) {
		return err
	}
	return e.WithHint("see the output above; to install extensions, builds must reach apt.postgresql.org and deb.debian.org")
}

// ExtendService restarts a service on the latest image of its version, with further extensions. It records them only
// after their image is built, so a failed build changes nothing.
func (d *Deployer) ExtendService(
	ctx context.Context, r *control.Report, name cluster.AppName, extensions []string,
) (*api.DeployResult, error) {
	add := command.AddExtensions{App: name, Names: extensions}
	if err := command.CheckLevel(d.Store.State(), add); err != nil {
		return nil, err
	}
	return d.Deploy(ctx, r, Job{App: name, resolve: func(app *cluster.App) (Job, error) {
		if err := cmp.Or(app.IsService(), app.NoUpgrade("no extension was added")); err != nil {
			return Job{}, err
		}
		service, err := app.Service.WithExtensions(extensions...)
		if err != nil {
			return Job{}, err
		}
		j, err := serviceRebuildJob(d.Store.State(), app, service, time.Now())
		j.Description = "Install " + strings.Join(service.Extensions, ", ")
		j.Keep = func() error {
			add.By = d.By(ctx)
			_, err := d.Store.Propose(ctx, add)
			return err
		}
		return j, err
	}})
}

// serviceRebuildJob returns the job that gives app the latest image and this version's scripts for service.
func serviceRebuildJob(st *cluster.State, app *cluster.App, service cluster.Service, since time.Time) (Job, error) {
	rel, err := st.Release(app.Name, app.Current)
	if err != nil {
		return Job{}, err
	}
	recipe, err := services.Find(service.Kind)
	if err != nil {
		return Job{}, err
	}
	j := ServiceJob(app.Name, recipe, service, services.PlanOf(service, rel))
	j.Description, j.renew = "Rebuild of "+rel.Version.String(), since
	if !recipe.Outdated(service, rel) { // otherwise even the same image is released again
		j.serves = rel.Image
	}
	return j, nil
}

// AsService gives a release the recipe of its service. The first release stores the replication password; "" generates
// one.
func AsService(
	c *control.Plane, release *command.CreateRelease, app *cluster.App, plan services.Plan, peerPassword cluster.Redacted,
) error {
	recipe, err := services.Find(app.Service.Kind)
	if err != nil {
		return err
	}
	release.Processes, release.Rollout = recipe.Release(*app.Service, plan)
	if app.Child != nil { // it has no earlier plan to revert to
		release.Rollout.MinHealthy = time.Millisecond
	}
	release.DefaultConfig, err = c.Seal(app.Key(),
		map[string]cluster.Redacted{services.PeerPassword: cmp.Or(peerPassword, identity.NewSecret())})
	return err
}

// existingImage returns the newest image of a service's kind, version and extensions that the cluster has, if the job
// restores that service from a backup or the service is a child. A restore must not depend on a registry, and a child
// must start quickly. It returns nil if there is no such image.
func (d *Deployer) existingImage(ctx context.Context, j Job, app *cluster.App) *builder.Result {
	st := d.Store.State()
	if app.Service == nil {
		return nil
	}
	v, err := st.Volume(app.Name, app.Service.Volume())
	if err != nil || !v.Incomplete && v.Copy == nil && (app.Child == nil || app.Current != 0) {
		return nil
	}
	archs := architectures(st, app) // only that of its volume's node, if it has one
	var newest *cluster.Release
	for other := range st.Apps() {
		r, err := st.Release(other.Name, other.Current)
		if err != nil || other.Service == nil || other.Service.String() != app.Service.String() || !slices.Contains(archs, r.Image.Arch) {
			continue
		}
		if !slices.Equal(services.ExtensionsOf(*other.Service, r), app.Service.Extensions) {
			continue
		}
		if (newest == nil || r.CreatedAt.After(newest.CreatedAt)) && d.images.Ensure(ctx, r.Image) == nil {
			newest = r
		}
	}
	if newest == nil {
		return nil
	}
	return &builder.Result{Image: newest.Image, Method: "image", Reason: "the cluster already has " + cmp.Or(j.Image, "the image")}
}

// addJDBCDefault turns the JDBC variables on for a Java app that has not chosen yet. An app that already runs
// with a database has its own settings, which they would override. Below the feature level, a leader of an older version
// would restart the replicas without them.
func addJDBCDefault(st *cluster.State, r *control.Report, app *cluster.App, made *builder.Result) {
	_, chosen := app.Config[jdbc.Source]
	_, inManifest := made.Env[jdbc.Source]
	_, connects := app.Config[jdbc.DefaultSource]
	if made.Method != string(detect.MethodJava) || chosen || inManifest || connects && app.Current != 0 ||
		st.Settings().FeatureLevel < cluster.LevelDatabaseOptions {
		return
	}
	made.Env = cluster.CloneConfig(made.Env)
	made.Env[jdbc.Source] = jdbc.DefaultSource
	r.Line(fmt.Sprintf("JDBC_DATABASE_* and SPRING_DATASOURCE_* are derived from %s; to turn that off: paas config set %s=off -a %s",
		jdbc.DefaultSource, jdbc.Source, app.Name))
}
