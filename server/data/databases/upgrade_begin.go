package databases

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"paas/api"
	"paas/cluster"
	"paas/server/control"
	"paas/server/data/nodeio"
	"paas/server/deploy/datarefs"
	"paas/services"
	"paas/store/command"
)

func (s *Manager) beginUpgrade(
	ctx context.Context, r *control.Report, app *cluster.App, recipe *services.Recipe, in api.UpgradeService,
) (string, error) {
	if leftOver := datarefs.Superseded(s.Store.State(), app); leftOver != "" {
		r.Warn(leftOver)
	}
	wish, err := s.successorOf(ctx, app, recipe, in)
	if err != nil {
		return "", err
	}
	old, next := app.Name, wish.Name
	if in.Offline {
		begin := command.BeginUpgrade{By: s.By(ctx), App: old, New: next, Offline: true}
		create := command.CreateService{By: begin.By, Name: next, Service: *app.Service, Path: recipe.Path}
		create.Service.Version = in.Version
		if err := s.checkMaySwitch(ctx, old, cluster.UpgradeCopying, create, begin); err != nil {
			return "", err
		}
	}
	if err := s.checkCopyable(ctx, app, in); err != nil {
		return "", err
	}
	unlock, err := s.stateOf(old).upgrading.lock(ctx, func() { r.Step("Waiting for another upgrade of %s", old) })
	if err != nil {
		return "", err
	}
	defer unlock()
	if app, err = s.Store.State().App(old); err != nil {
		return "", err
	}
	if err := app.NoUpgrade(upgradeNotStarted); err != nil {
		return "", err
	}
	plan := planOf(s.Store.State(), old)
	wish.Plan, wish.Connections, wish.CPUMilli = plan.Name, plan.Connections, plan.CPUMilli
	if v, err := s.Store.State().Volume(old, app.Service.Volume()); err == nil && v.Location.Disk != "" {
		r.WarnWithFix(cluster.NewFix("to move it after the upgrade", "paas volumes move VOLUME --disk DIR -a %s", next).
			After("%s is on %s, but %s is created on the default disk, which needs room for all data", old, v.Location.Describe(), next))
	}
	if _, err := s.create(ctx, r, wish, app, nil); err != nil {
		return "", err
	}
	if _, err := s.Store.Propose(ctx, command.BeginUpgrade{By: s.By(ctx), App: old, New: next, Offline: in.Offline}); err != nil {
		return "", err
	}
	fill := s.replicate
	if in.Offline {
		fill = s.upgradeOffline
	}
	text, err := fill(ctx, r, old, next)
	if err != nil && ctx.Err() == nil {
		s.abandon(ctx, r, old, next)
	}
	s.checkAfterStep(ctx, old)
	return text, err
}

// abandon ends an upgrade whose first copy has failed. If that fails too, settleUpgrade continues.
func (s *Manager) abandon(ctx context.Context, r *control.Report, old, next cluster.AppName) {
	for range 2 { // it moves to UpgradeEnding first
		if err := s.settle(ctx, old); err != nil {
			s.Log.Warn("failed to end a database upgrade", "app", string(old), "err", err)
			break
		}
	}
	if app := s.Store.State().LookupApp(old); app != nil && app.Successor == "" {
		r.WarnWithFix(cluster.NewFix("to remove it", "paas databases destroy %s --yes", next).
			After("%s has an incomplete copy, and is kept so that you can read its logs", next))
	}
}

// successorOf describes the new service of an upgrade.
func (s *Manager) successorOf(ctx context.Context, app *cluster.App, recipe *services.Recipe, in api.UpgradeService) (api.CreateService, error) {
	wish := api.CreateService{Kind: recipe.Kind, Version: in.Version, Standby: app.Pair != nil, Sync: app.Pair != nil && app.Pair.Sync,
		Name:       cmp.Or(in.Name, cluster.AppName(strings.TrimSuffix(string(app.Name), "-"+app.Service.Version)+"-"+in.Version)),
		Extensions: app.Service.Extensions, Settings: app.Service.AllSettings()}
	begin := command.BeginUpgrade{By: s.By(ctx), App: app.Name, Offline: in.Offline}
	switch {
	case s.Authorize(command.BeginUpgrade{By: s.By(ctx)}) != nil:
		return wish, cluster.Errorf(cluster.KindForbidden, "link", upgradeNotStarted).
			Because("it creates a database, which requires the cluster-wide developer role").WithHint("ask an owner")
	case !recipe.Has(services.Publish):
		return wish, cluster.Invalid("service_version", upgradeNotStarted).
			Because("paas cannot replicate %s to another major version", recipe.Kind).
			WithFix("export a dump, and import it into a new database", "paas databases export %s %[1]s.dump", app.Name)
	case slices.Index(recipe.Versions, in.Version) <= slices.Index(recipe.Versions, app.Service.Version):
		return wish, noLaterVersion(app, recipe, in)
	case len(app.Logins) > 1:
		return wish, cluster.Conflict("service", upgradeNotStarted).Because("a password rotation of %s is unfinished", app.Name).
			WithFix("finish it first", "paas databases rotate %s", app.Name)
	}
	// A protected project must refuse before the new database exists, because that gets the login of the old one.
	if err := s.Authorize(begin); err != nil {
		return wish, err
	}
	st := s.Store.State()
	if err := cmp.Or(command.CheckLevel(st, begin), app.NoUpgrade(upgradeNotStarted), wish.Name.Validate()); err != nil {
		return wish, err
	}
	return wish, checkSuccessorName(st, app.Name, wish.Name, in)
}

// noLaterVersion is the refusal of a version that is unknown, or not later than that of app.
func noLaterVersion(app *cluster.App, recipe *services.Recipe, in api.UpgradeService) error {
	e := cluster.Invalid("service_version", upgradeNotStarted)
	later := recipe.Versions[slices.Index(recipe.Versions, app.Service.Version)+1:]
	if len(later) == 0 {
		return e.Because("%s runs %s, and paas supports no later version", app.Name, app.Service)
	}
	in.Version = later[len(later)-1]
	return e.Because("%s runs %s, and can be upgraded only to %s", app.Name, app.Service, strings.Join(later, " or ")).
		WithFixes(beginFix("upgrade to the latest version", app.Name, in))
}

// checkSuccessorName refuses a name that is in use, as it is after an attempt that has failed.
func checkSuccessorName(st *cluster.State, old, name cluster.AppName, in api.UpgradeService) error {
	volume := cluster.Service{Kind: st.LookupApp(old).Service.Kind, Version: in.Version}.Volume()
	hasVolume := func(name cluster.AppName) bool {
		_, missing := st.Volume(name, volume)
		return missing == nil
	}
	in.Name = name
	for n := 2; st.LookupApp(in.Name) != nil || hasVolume(in.Name); n++ {
		in.Name = cluster.AppName(fmt.Sprintf("%s-%d", name, n))
	}
	switch {
	case in.Name == name:
		return nil
	case st.LookupApp(name) != nil:
		return cluster.Conflict("app_exists", upgradeNotStarted).Because("%s exists already", name).
			WithFixes(beginFix("use another name", old, in))
	}
	return cluster.Conflict("volume_exists", upgradeNotStarted).
		Because("a previous database %s left its data in volume %s", name, volume).
		WithFixes(beginFix("use another name", old, in),
			cluster.NewFix("or destroy that data first", "paas volumes destroy %s -a %s --yes", volume, name))
}

// beginFix returns the command that starts an upgrade.
func beginFix(text string, name cluster.AppName, in api.UpgradeService) cluster.Fix {
	fix := cluster.NewFix(text, "paas databases upgrade %s --version %s", name, in.Version)
	if in.Name != "" {
		fix.Command += " --as " + string(in.Name)
	}
	if in.Offline {
		fix.Command += " --offline"
	}
	return fix
}

// checkCopyable refuses a database whose data the chosen method would not copy completely.
func (s *Manager) checkCopyable(ctx context.Context, app *cluster.App, in api.UpgradeService) error {
	var obstacles string
	var err error
	if in.Offline {
		err = s.take(ctx, upgradeStep{app.Name, services.Copyable, ""})
	} else {
		obstacles, err = s.findObstacles(ctx, app.Name, "copy")
	}
	if err != nil || obstacles == "" {
		return explainStep(err, upgradeNotStarted)
	}
	in.Offline = true
	return cluster.Conflict(codeNotReplicable, upgradeNotStarted).Because("%s", obstacles).
		WithFixes(beginFix("change that and try again, or upgrade with a dump while apps wait", app.Name, in))
}

// findObstacles returns a sentence about what logical replication does not support in a service, or "". step is the
// argument of services.Replicable.
func (s *Manager) findObstacles(ctx context.Context, name cluster.AppName, step string) (string, error) {
	out, err := s.read(ctx, name, nodeio.Script{Name: services.Replicable, Args: []string{step}})
	if failed, ok := errors.AsType[*nodeio.ScriptError](err); !ok || failed.Code != services.NotReplicable {
		return "", err
	}
	return "logical replication cannot copy " + summarize(strings.Split(strings.TrimSpace(string(out)), "\n")), nil
}
