package sharing

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
	"paas/cluster/effect"
	"paas/server/control"
	"paas/server/deploy"
	"paas/server/deploy/releaseplan"
	"paas/store/command"
)

// Manager implements api.ProjectConfigService.
type Manager struct {
	*control.Plane
	deployer *deploy.Deployer
}

// New returns a Manager. It starts nothing.
func New(p *control.Plane, deployer *deploy.Deployer) *Manager {
	return &Manager{Plane: p, deployer: deployer}
}

// Part returns the leader's loop and the API service.
func (m *Manager) Part() control.Part {
	return control.Part{
		Leading: []control.Loop{{Name: "shared variables", Run: m.run}},
		API:     func(s *api.Services) { s.ProjectConfig = m },
	}
}

func (m *Manager) ProjectConfig(ctx context.Context, name cluster.ProjectName) ([]api.ConfigKey, error) {
	st, p, err := m.FindProject(ctx, name, cluster.RoleViewer)
	if err != nil {
		return nil, err
	}
	keys, stale := []api.ConfigKey{}, staleWarnings(st, p)
	for _, key := range slices.Sorted(maps.Keys(p.Config)) {
		keys = append(keys, api.ConfigKey{Key: key, Project: name, Refers: p.Config[key].Refers, Fingerprint: p.Config[key].String(),
			Warning: stale[key].String(), Fix: stale[key].IfCommand()})
	}
	return keys, nil
}

func (m *Manager) ProjectConfigValues(ctx context.Context, name cluster.ProjectName) (map[string]string, error) {
	_, p, err := m.FindProject(ctx, name, cluster.RoleDeveloper)
	if err != nil {
		return nil, err
	}
	if err := rest.ActorFrom(ctx).NeedSecrets(p); err != nil {
		return nil, err
	}
	stored, err := m.UnsealStored(name.Key(), p.Config)
	if err == nil && len(stored) > 0 {
		err = m.RecordReveal(ctx, name, "all shared variables")
	}
	if err != nil {
		return nil, err
	}
	values := map[string]string{}
	for key, value := range stored {
		values[key] = value.Reveal()
	}
	return values, nil
}

func (m *Manager) ChangeProjectConfig(ctx context.Context, name cluster.ProjectName, in api.ChangeConfig) error {
	_, p, err := m.FindProject(ctx, name, cluster.RoleDeveloper)
	if err != nil {
		return err
	}
	if err := releaseplan.CheckChange(in); err != nil {
		return err
	}
	have, err := m.UnsealStored(name.Key(), p.Config)
	if err != nil {
		return err
	}
	set, err := m.SealChange(name.Key(), in)
	if err != nil {
		return err
	}
	maps.DeleteFunc(set, func(key string, v cluster.Secret) bool {
		old, had := p.Config[key]
		return had && have[key] == in.Set[key] && slices.Equal(old.Refers, v.Refers)
	})
	if err := m.CheckExpansion(name.Key(), p.Config, set); err != nil {
		return err
	}
	ctx = control.WithConsent(ctx, func(e effect.Effect) bool { _, named := in.Set[e.Subject]; return named })
	_, err = m.Store.Propose(ctx, command.ChangeProjectConfig{By: m.By(ctx), Project: name, Set: set, Unset: in.Unset})
	if missing := effect.Missing(err); missing != nil {
		return cluster.Conflict("data_move", "nothing was changed").Because("%s, which would undo a rollback", missing).
			WithFix("first give the project the value that its apps should have", "paas config set %s=VALUE -p %s", missing[0].Subject, name)
	}
	return err
}

func (m *Manager) WatchProjectConfig(ctx context.Context, name cluster.ProjectName, send func(api.Progress)) (*api.DeployResult, error) {
	st, p, err := m.FindProject(ctx, name, cluster.RoleDeveloper)
	if err != nil {
		return nil, err
	}
	r := control.NewReport(send)
	for _, app := range st.MembersInOrder(name) {
		if app.Service != nil {
			continue
		}
		if err := m.watchApp(ctx, r, p, app.Name); err != nil {
			e := m.deployer.Classify(ctx, app.Name, err)
			if e.Kind == cluster.KindRolloutFailed {
				e = e.WithDetails("the later apps keep their old variables; fix the value, or set it again to retry", "paas projects info %s", name)
			}
			r.Failed(e, deploy.LogOf(err))
			return nil, e
		}
		warnOfOwnValues(r, m.Store.State(), app.Name, p)
	}
	res, text := &api.DeployResult{}, "all apps of "+string(name)+" have the shared variables"
	if warnOfStaleCopies(r, m.Store.State(), name) {
		text = "the shared variables of " + string(name) + " are set, but its Compose file was not applied with them"
	}
	r.Done(text, res)
	return res, nil
}

// warnOfOwnValues names the variables of p's last change that an app overrides. The app may be gone.
func warnOfOwnValues(r *control.Report, st *cluster.State, name cluster.AppName, p cluster.Project) {
	app := st.LookupApp(name)
	for _, key := range slices.Sorted(maps.Keys(p.Config)) {
		own, set := cmp.Or(app, &cluster.App{}).Config[key]
		if !set || own.Shared != 0 || p.Config[key].Shared != p.Revision {
			continue
		}
		if app.Project == nil || app.Project.Adopted || !slices.Contains(st.FileKeys(app), key) {
			r.Warn(fmt.Sprintf("%s keeps its own value of %s", app.Name, key))
		} else if p.Source == nil { // warnOfStaleCopies covers the file of a source
			r.Warn(fmt.Sprintf("%s keeps its own value of %s; if its Compose file sets that, push or apply the file again", app.Name, key))
		}
	}
}

// watchApp waits until an app has tried the variables of p, and follows the release that it needed.
func (m *Manager) watchApp(ctx context.Context, r *control.Report, p cluster.Project, name cluster.AppName) error {
	var x *cluster.Deployment
	told := false
	err := m.Until(ctx, func(st *cluster.State) (bool, error) {
		app := st.LookupApp(name)
		now := st.ProjectOf(app)
		if now == nil || now.Name != p.Name || app.Destroying {
			return true, nil
		}
		if halted := st.HaltedAt(*now); p.Due(app) && halted != nil {
			return true, cluster.Errorf(cluster.KindRolloutFailed, "rollout", "app %s keeps its old variables", name).
				Because("the release of %s has failed", halted.Name)
		}
		if !told && applying(*now, time.Now()) {
			told = true
			r.Step("Waiting for the Git source to apply the Compose file")
		}
		for d := range st.Deployments(name) {
			if d.Release == app.SharedRelease {
				x = d
			}
		}
		return !p.Due(app), nil
	})
	if app := m.Store.State().LookupApp(name); err != nil || x == nil || app == nil || x.Release != app.SharedRelease {
		return err
	}
	r.Step("Releasing %s %s", name, x.Release)
	return m.deployer.Watch(ctx, r, name, x.ID)
}
