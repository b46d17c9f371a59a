package apps

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"paas/api"
	"paas/cluster"
	"paas/server/control"
	"paas/server/deploy"
	"paas/server/releaseplan"
	"paas/store/command"
)

// configService implements api.ConfigService.
type configService struct {
	*control.Plane
	deployer *deploy.Deployer
}

// Config implements api.ConfigService.
func (s *configService) Config(ctx context.Context, name cluster.AppName) (*api.ConfigList, error) {
	st, app, err := s.FindApp(ctx, name)
	if err != nil {
		return nil, err
	}
	list := &api.ConfigList{App: name, Keys: []api.ConfigKey{}}
	for _, key := range slices.Sorted(maps.Keys(app.Config)) {
		list.Keys = append(list.Keys, api.ConfigKey{Key: key, Since: carriedSince(st, app, key)})
	}
	return list, nil
}

// carriedSince is the first of the newest releases in a row that carry the app's
// value: an equal value that was set anew is sealed anew.
func carriedSince(st *cluster.State, app *cluster.App, key string) (since cluster.ReleaseVersion) {
	for rel := range st.Releases(app.Name) {
		sealed, has := rel.Config[key]
		switch {
		case rel.State == cluster.ReleaseFailed && app.Current != 0: // its changes were undone
		case !has || !bytes.Equal(sealed.Box, app.Config[key].Box):
			since = 0
		case since == 0:
			since = rel.Version
		}
	}
	return since
}

// ConfigValue implements api.ConfigService.
func (s *configService) ConfigValue(ctx context.Context, name cluster.AppName, key string) (*api.ConfigValue, error) {
	_, app, err := s.FindApp(ctx, name)
	if err != nil {
		return nil, err
	}
	sealed, ok := app.Config[key]
	if !ok {
		return nil, unknownKey(app, key)
	}
	value, err := s.Sealer.Open(sealed, control.ConfigPurpose(app.Key(), key))
	if err != nil {
		return nil, err
	}
	if err := s.recordReveal(ctx, name, key); err != nil {
		return nil, err // what cannot be audited is not shown
	}
	return &api.ConfigValue{Key: key, Value: string(value)}, nil
}

// ConfigValues implements api.ConfigService.
func (s *configService) ConfigValues(ctx context.Context, name cluster.AppName) (map[string]string, error) {
	_, app, err := s.FindApp(ctx, name)
	if err != nil {
		return nil, err
	}
	values := map[string]string{}
	if len(app.Config) == 0 {
		return values, nil
	}
	open, err := s.Unseal(app.Key(), app.Config)
	if err != nil {
		return nil, err
	}
	for key, value := range open {
		values[key] = value.Reveal()
	}
	_, err = s.Store.Propose(ctx, command.Audit{By: s.By(ctx), Action: "config.revealed", App: name,
		Text: fmt.Sprintf("all %d environment variables were read", len(values))})
	if err != nil {
		return nil, err // what cannot be audited is not shown
	}
	return values, nil
}

func unknownKey(app *cluster.App, key string) error {
	if err := cluster.ValidateConfigKey(key); err != nil {
		return err
	}
	e := cluster.NotFound("config_key", "app %s has no environment variable %s", app.Name, key)
	if near := cluster.Nearest(key, slices.Sorted(maps.Keys(app.Config))); len(near) > 0 {
		e = e.Because("nearest: %s", near[0])
	}
	return e.WithHint("list them with: paas config -a " + string(app.Name))
}

func (s *configService) ChangeConfig(ctx context.Context, name cluster.AppName, in api.ChangeConfig) (*api.DeployResult, error) {
	if err := checkChange(in); err != nil { // before waiting for the turn
		return nil, err
	}
	return s.deployer.Change(ctx, name, "a config change", Decider{s.Plane}.DecideConfig(ctx, in))
}

func checkChange(in api.ChangeConfig) error {
	if len(in.Set)+len(in.Unset) == 0 {
		return cluster.Invalid("config", "no environment variables to change").WithHint("try: paas config set KEY=VALUE")
	}
	err := releaseplan.CheckConfig(in)
	for _, key := range in.Unset {
		if _, set := in.Set[key]; set && err == nil {
			return cluster.Invalid("config", "%s cannot be both set and unset", key)
		}
	}
	return err
}

// Decider turns requests into commands, for a change and for its preview.
type Decider struct{ *control.Plane }

// DecideConfig returns the decision for a change of variables.
func (s Decider) DecideConfig(ctx context.Context, in api.ChangeConfig) deploy.Decision {
	return func(_ *cluster.State, app *cluster.App) (command.Command, error) {
		cmd, err := s.changes(app, in)
		if err = cmp.Or(checkChange(in), err); err != nil || len(cmd.Set)+len(cmd.Unset) == 0 {
			return nil, err
		}
		cmd.By = s.By(ctx)
		return *cmd, nil
	}
}

// changes keeps of a request what would change something: a value that is there
// already makes no release.
func (s Decider) changes(app *cluster.App, in api.ChangeConfig) (*command.ChangeConfig, error) {
	cmd := &command.ChangeConfig{App: app.Name}
	have, err := s.Unseal(app.Key(), app.Config)
	if err != nil {
		return nil, err
	}
	set := maps.Clone(in.Set)
	maps.DeleteFunc(set, func(key string, v cluster.Redacted) bool {
		old, ok := have[key]
		return ok && old == v
	})
	if cmd.Set, err = s.Seal(app.Key(), set); err != nil {
		return nil, err
	}
	for _, key := range in.Unset {
		if _, ok := have[key]; !ok {
			return nil, unknownKey(app, key)
		}
		cmd.Unset = append(cmd.Unset, key)
	}
	return cmd, nil
}

// recordReveal leaves a trace of who read a value.
func (s *configService) recordReveal(ctx context.Context, app cluster.AppName, key string) error {
	_, err := s.Store.Propose(ctx, command.Audit{By: s.By(ctx), Action: "config.revealed", App: app, Target: key,
		Text: key + " was read"})
	return err
}
