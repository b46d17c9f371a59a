package databases

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/cluster/logline"
	"paas/server/control"
	"paas/server/data/nodeio"
	"paas/services"
)

const (
	// settingsTimeout limits a script that reads or applies settings.
	settingsTimeout = 10 * time.Second
	// maxSettingsBytes is about 8 times the size of all settings of Postgres.
	maxSettingsBytes = 128 << 10
)

// appliedSettings is the leader's memory of the settings that the members of a service have.
type appliedSettings struct {
	mu      sync.Mutex
	members map[cluster.ProcessType]memberSettings // guarded by mu
	// changed has the names of the settings that users have changed since the primary last got them. They also replace
	// the value that a client has set. It does not use mu, which is held during scripts.
	changed sync.Map
}

func (a *appliedSettings) markChanged(names []string) {
	for _, name := range names {
		a.changed.Store(name, nil)
	}
}

func (a *appliedSettings) takeChanged() (names []string) {
	for name := range a.changed.Range {
		a.changed.Delete(name)
		names = append(names, name.(string))
	}
	slices.Sort(names)
	return names
}

type memberSettings struct {
	container string
	restarts  int
	locked    bool
	values    map[string]string
}

func (m memberSettings) equal(o memberSettings) bool {
	return m.container == o.container && m.restarts == o.restarts && m.locked == o.locked && maps.Equal(m.values, o.values)
}

// locksSettings reports whether the databases of a recipe refuse the changes of clients. That waits until no server is left
// whose failovers make such changes.
func locksSettings(st *cluster.State, recipe *services.Recipe) bool {
	return recipe.Has(services.LockSettings) && st.Supports(cluster.LevelDatabaseSettings)
}

// applySettings gives the members of a service the stored settings that need no restart, and makes them refuse the changes
// of clients if the recipe can.
func (s *Manager) applySettings(ctx context.Context, name cluster.AppName) error {
	applied := &s.stateOf(name).settings
	applied.mu.Lock()
	defer applied.mu.Unlock()
	forced := applied.takeChanged() // before the state is read, so that it has their values
	st := s.Store.State()
	app, recipe, err := nodeio.ServiceIn(st, name)
	if err != nil {
		return err
	}
	lock := locksSettings(st, recipe)
	give := func(t cluster.ProcessType) error {
		member := st.Member(name, t)
		if member == nil || member.Observed.State != cluster.AllocationHealthy {
			return nodeio.ErrServiceDown
		}
		has, known := applied.members[t]
		want := memberSettings{member.Observed.ContainerID, member.Observed.Restarts, lock, app.Service.Settings}
		if known && len(forced) == 0 && has.equal(want) {
			return nil
		}
		delete(applied.members, t) // a script that fails may have applied a part
		limited, cancel := context.WithTimeout(ctx, settingsTimeout)
		defer cancel()
		_, err := s.nodes.InMember(limited, member, nodeio.Script{Name: services.ApplySettings, Args: forced,
			In: strings.NewReader(recipe.SettingsInput(*app.Service))})
		if err == nil && lock {
			_, err = s.nodes.InMember(limited, member, nodeio.Script{Name: services.LockSettings})
		}
		if err == nil {
			applied.members[t] = want
		}
		return err
	}
	if err = give(app.Service.Process()); err != nil {
		applied.markChanged(forced)
	}
	_ = give(app.Service.Standby()) // an absent standby gets them when it returns
	return err
}

// maintainSettings applies the settings to new containers, and finishes the changes of earlier leaders, until ctx ends.
func (s *Manager) maintainSettings(ctx context.Context, name cluster.AppName) {
	s.Repeat(ctx, time.Second, name, "failed to apply a database's settings", func(ctx context.Context) error {
		if err := s.applySettings(ctx, name); !errors.Is(err, nodeio.ErrServiceDown) {
			return err
		}
		return nil
	})
}

// applyChangedSettings returns when a running database uses the settings of a change. One that is down or restarts gets
// them from maintainSettings.
func (s *Manager) applyChangedSettings(ctx context.Context, change *api.DeployResult, names []string) error {
	s.stateOf(change.App).settings.markChanged(names)
	if change.Deployment != "" {
		return nil
	}
	err := s.applySettings(ctx, change.App)
	if err == nil || errors.Is(err, nodeio.ErrServiceDown) {
		return nil
	}
	return cluster.Conflict("service", "the settings are saved, but %s does not use them yet", change.App).
		Because("%s", control.FailureText(err)).WithFix("paas keeps trying; see the current values", "paas databases config %s", change.App)
}

func (s *Manager) DatabaseSettings(ctx context.Context, name cluster.AppName) (*api.DatabaseSettings, error) {
	st, _, err := s.FindApp(ctx, name)
	if err != nil {
		return nil, err
	}
	app, recipe, err := nodeio.ServiceIn(st, name)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, settingsTimeout)
	defer cancel()
	all, out := &api.DatabaseSettings{}, logline.Tail{MaxBytes: maxSettingsBytes}
	if _, err := s.nodes.InPrimary(ctx, name, nodeio.Script{Name: services.ShowSettings, Out: &out}); err != nil {
		all.Problem = "the current values are unknown, because the database does not respond" // viewers may not read its output
	}
	current, warnings := recipe.ParseSettings(name, out.String())
	if release, err := st.Release(name, app.Current); err == nil && st.ActiveDeployment(name) == nil {
		warnings = append(warnings, recipe.SettingsWarnings(app, release)...)
	}
	all.Warnings, all.Fixes = warnings.Lines(), warnings.Commands()
	for _, key := range recipe.SettingNames() {
		setting := recipe.Settings[key]
		all.Settings = append(all.Settings, api.DatabaseSetting{Name: key, Current: current[key], Allowed: setting.Allowed(),
			Value: cmp.Or(app.Service.Settings[key], app.Service.StartSettings[key]), Restarts: setting.Restarts})
	}
	return all, nil
}

// withFirstSettings returns a new service with the settings that it inherits or asks for.
func withFirstSettings(in api.CreateService, recipe *services.Recipe, s cluster.Service, plan services.Plan) (cluster.Service, error) {
	settings, _ := recipe.Fitting(in.Inherited, plan)
	maps.Copy(settings, in.Settings)
	return recipe.WithSettings(in.Name, s, plan, settings)
}

// warnOfDroppedSettings names the settings of an original that are too large for the plan of its copy.
func warnOfDroppedSettings(r *control.Report, in api.CreateService, l launch) {
	if _, large := l.recipe.Fitting(in.Inherited, l.plan); large != nil {
		r.Warn(fmt.Sprintf("%s gets the default of %s, because plan %s is too small for the original's value",
			in.Name, strings.Join(large, ", "), l.plan))
	}
}

// checkKeepsSettings refuses a rollback to a release that cannot run with the settings that a rollback keeps.
func checkKeepsSettings(app *cluster.App, target *cluster.Release) error {
	recipe, err := services.Find(app.Service.Kind)
	if err != nil {
		return err
	}
	next := app.Service.InRelease(target)
	if recipe.Restarts(target, next) {
		return cluster.Conflict("service", "cannot roll back to %s of %s", target.Version, app.Name).
			Because("that release would ignore the database's settings").WithFix("reset them first; list them", "paas databases config %s", app.Name)
	}
	_, err = recipe.WithSettings(app.Name, next, services.PlanOf(next, target), nil)
	if err != nil {
		return err
	}
	return recipe.CheckStandby(app, next)
}
