package databases

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/server/control"
	"paas/server/data/nodeio"
	"paas/services"
	"paas/store/command"
)

func (s *Manager) UpgradeService(
	ctx context.Context, name cluster.AppName, in api.UpgradeService, send func(api.Progress),
) (*api.DeployResult, error) {
	if err := name.Validate(); err != nil { // hints repeat it
		return nil, err
	}
	if in.Action == api.UpgradeExtend {
		return s.extend(ctx, control.NewReport(send), name, in.Extensions)
	}
	if len(in.Extensions) > 0 { // both databases need them, or the old one could not follow the new one
		return nil, cluster.Invalid("service", "nothing was changed").Because("a major upgrade cannot add extensions").
			WithFix("add them separately", "paas databases upgrade %s --extensions NAME", name)
	}
	return s.RunReported(ctx, name, send, "the upgrade failed; apps still use the same database",
		func(r *control.Report) (string, error) {
			app, recipe, err := nodeio.ServiceIn(s.Store.State(), name)
			switch {
			case err != nil:
				return "", err
			case app.Child != nil:
				return "", app.NoChild("the upgrade was not started")
			case in.Action == api.UpgradeBegin:
				return s.beginUpgrade(ctx, r, app, recipe, in)
			case app.Upgrade == nil:
				return "", cluster.Conflict("service", "%s is not being upgraded", name).
					WithFix("start an upgrade", "paas databases upgrade %s --version VERSION", name)
			}
			serving, following := name, app.Upgrade.Other
			if err := s.Authorize(command.MoveUpgrade{By: s.By(ctx), App: name}); err != nil {
				return "", err
			}
			if !app.Upgrade.Serves {
				serving, following = following, serving
			}
			if in.Action == api.UpgradeSwitch {
				return s.switchUpgrade(ctx, r, serving, following)
			}
			r.Step("Stopping replication between %s and %s", serving, following)
			if app.Upgrade.Phase != cluster.UpgradeEnding {
				if err := s.moveUpgrade(ctx, serving, cluster.UpgradeFollowing, cluster.UpgradeEnding); err != nil {
					return "", err
				}
			}
			err = s.awaitUpgradeEnd(ctx, r, serving)
			return fmt.Sprintf("%s is now standalone; to remove the other database: paas databases destroy %s", serving, following), err
		})
}

// awaitUpgradeEnd waits until settleUpgrade has ended the upgrade of a database, which needs its primary.
func (s *Manager) awaitUpgradeEnd(ctx context.Context, r *control.Report, name cluster.AppName) error {
	nodes := control.NewNodeWait(r)
	return s.Until(ctx, func(st *cluster.State) (bool, error) {
		app, err := st.App(name)
		if err != nil || app.Upgrade == nil {
			return true, err
		}
		checkVolumeNodes(st, nodes, name, app.Service.Volume())
		return false, nil
	})
}

// extend restarts a service with further extensions.
func (s *Manager) extend(ctx context.Context, r *control.Report, name cluster.AppName, names []string) (*api.DeployResult, error) {
	if len(names) == 0 {
		return nil, cluster.Invalid("service", "no extension was added").Because("none was specified").
			WithFix("for example", "paas databases upgrade %s --extensions pgvector", name)
	}
	app, recipe, err := nodeio.ServiceIn(s.Store.State(), name)
	if err != nil {
		return nil, err
	}
	service, err := recipe.WithExtensions(*app.Service, names)
	if err := cmp.Or(err, command.CheckLevel(s.Store.State(), command.AddExtensions{Names: service.Extensions})); err != nil {
		return nil, err
	}
	res, err := s.renew(ctx, r, name, time.Now(), service.Extensions)
	return s.Finish(ctx, r, name, res, err)
}

func (s *Manager) moveUpgrade(ctx context.Context, name cluster.AppName, from, to cluster.UpgradePhase) error {
	_, err := s.Store.Propose(ctx, command.MoveUpgrade{By: s.By(ctx), App: name, From: from, To: to})
	return err
}

// upgradeStep is a script with its argument, in one service of an upgrade.
type upgradeStep struct {
	in     cluster.AppName
	script services.Script
	arg    string
}

func (s *Manager) take(ctx context.Context, steps []upgradeStep) error {
	for _, step := range steps {
		if err := s.nodes.Call(ctx, step.in, step.script, step.arg); err != nil {
			return fmt.Errorf("%s: %w", step.in, err)
		}
	}
	return nil
}

// successorOf describes the new service of an upgrade.
func (s *Manager) successorOf(ctx context.Context, app *cluster.App, recipe *services.Recipe, in api.UpgradeService) (api.CreateService, error) {
	const refusal = "the upgrade was not started"
	wish := api.CreateService{Kind: recipe.Kind, Version: in.Version, Standby: app.Pair != nil, Sync: app.Pair != nil && app.Pair.Sync,
		Name:       cmp.Or(in.Name, cluster.AppName(strings.TrimSuffix(string(app.Name), "-"+app.Service.Version)+"-"+in.Version)),
		Extensions: app.Service.Extensions, Settings: app.Service.AllSettings()}
	switch {
	case s.Authorize(command.BeginUpgrade{By: s.By(ctx)}) != nil:
		return wish, cluster.Errorf(cluster.KindForbidden, "link", refusal).
			Because("it creates a database, which requires the cluster-wide developer role").WithHint("ask an owner")
	case !recipe.Has(services.Publish):
		return wish, cluster.Invalid("service_version", refusal).
			Because("paas cannot replicate %s to another major version", recipe.Kind).
			WithFix("create a new database, and move the data manually", "paas databases export NAME FILE")
	case slices.Index(recipe.Versions, in.Version) <= slices.Index(recipe.Versions, app.Service.Version):
		return wish, cluster.Invalid("service_version", refusal).Because("%s runs %s", app.Name, app.Service).
			WithHint("choose a later version from: " + strings.Join(recipe.Versions, ", "))
	case len(app.Logins) > 1:
		return wish, cluster.Conflict("service", refusal).Because("a password rotation of %s is unfinished", app.Name).
			WithFix("finish it first", "paas databases rotate %s", app.Name)
	}
	// A protected project must refuse before the new database exists, because that gets the login of the old one.
	return wish, cmp.Or(s.Authorize(command.BeginUpgrade{By: s.By(ctx), App: app.Name}), app.NoUpgrade(refusal))
}

func (s *Manager) beginUpgrade(
	ctx context.Context, r *control.Report, app *cluster.App, recipe *services.Recipe, in api.UpgradeService,
) (string, error) {
	wish, err := s.successorOf(ctx, app, recipe, in)
	if err == nil {
		err = s.nodes.Call(ctx, app.Name, services.Upgradable)
	}
	if err != nil {
		return "", err
	}
	old, next, care := app.Name, wish.Name, s.stateOf(app.Name)
	care.upgrading.Lock()
	defer care.upgrading.Unlock()
	plan := planOf(s.Store.State(), old)
	wish.Plan, wish.Connections, wish.CPUMilli = plan.Name, plan.Connections, plan.CPUMilli
	if v, err := s.Store.State().Volume(old, app.Service.Volume()); err == nil && v.Location.Disk != "" {
		r.WarnWithFix(cluster.NewFix("to move it after the upgrade", "paas volumes move VOLUME --disk DIR -a %s", next).
			After("%s is on %s, but %s is created on the default disk, which needs room for all data", old, v.Location.Describe(), next))
	}
	if _, err := s.create(ctx, r, wish, app, nil); err != nil {
		return "", err
	}
	if _, err := s.Store.Propose(ctx, command.BeginUpgrade{By: s.By(ctx), App: old, New: next}); err != nil {
		return "", err
	}
	r.Step("Copying %s to %s", old, next)
	if err := s.take(ctx, []upgradeStep{{next, services.Close, ""}, {old, services.Publish, ""}, {next, services.Close, ""},
		{next, services.Subscribe, "copy"}, {old, services.Subscribe, "follow"}}); err != nil {
		r.WarnWithFix(cluster.NewFix("before the next attempt", "paas databases destroy %s", next).
			After("%s is kept so that you can read its logs", next))
		return "", err
	}
	return fmt.Sprintf("%s is replicating from %s; to switch the apps to it: paas databases upgrade %[2]s --switch", next, old),
		s.moveUpgrade(ctx, old, cluster.UpgradeCopying, cluster.UpgradeFollowing)
}

// switchTime limits the downtime of a switch that fails.
const switchTime = 15 * time.Second

func (s *Manager) switchUpgrade(ctx context.Context, r *control.Report, from, to cluster.AppName) (string, error) {
	care := s.stateOf(from)
	care.upgrading.Lock()
	defer care.upgrading.Unlock()
	r.Step("Waiting for %s to catch up", to)
	if err := s.take(ctx, []upgradeStep{{from, services.Upgradable, ""}, {from, services.Drain, "60"}}); err != nil {
		return "", err
	}
	r.Step("Switching from %s to %s", from, to)
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), switchTime)
	defer cancel()
	began := time.Now()
	if err := s.moveUpgrade(ctx, from, cluster.UpgradeFollowing, cluster.UpgradeSwitching); err != nil {
		return "", err
	}
	if err := s.take(ctx, []upgradeStep{{from, services.Close, ""}, {from, services.Upgradable, ""},
		{from, services.Drain, "3"}, {to, services.Takeover, ""}}); err != nil {
		return "", err
	}
	_, err := s.Store.Propose(ctx, command.MoveUpgrade{By: s.By(ctx), App: from, From: cluster.UpgradeSwitching,
		To: cluster.UpgradeFollowing, Switch: true})
	return fmt.Sprintf("apps now use %s, after a pause of %.1fs; --switch switches back, and --finish allows schema "+
		"changes again", to, time.Since(began).Seconds()), err
}

// settleUpgrade undoes a step that no request works on any more, and ends an upgrade that has expired.
func (s *Manager) settleUpgrade(ctx context.Context, name cluster.AppName) error {
	care := s.stateOf(name)
	if !care.upgrading.TryLock() {
		return nil
	}
	defer care.upgrading.Unlock()
	app, err := s.Store.State().App(name)
	if err != nil || app.Upgrade == nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	u, next := app.Upgrade, cluster.UpgradeEnding
	switch {
	case u.Phase == cluster.UpgradeEnding:
		next, err = cluster.UpgradeEnded, s.take(ctx, []upgradeStep{{name, services.Unpublish, ""}, {name, services.Open, ""}})
	case !u.Serves, u.Phase == cluster.UpgradeFollowing && time.Since(u.Since) < cluster.UpgradeRollbackWindow:
		return nil
	case u.Phase == cluster.UpgradeSwitching:
		next, err = cluster.UpgradeFollowing, s.nodes.Call(ctx, name, services.Open)
	}
	if err != nil {
		return err
	}
	return s.moveUpgrade(ctx, name, u.Phase, next)
}
