package pipeline

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
	"paas/cluster/effect"
	"paas/cluster/format"
	"paas/scheduler"
	"paas/server/control"
	"paas/server/deploy/datarefs"
	"paas/server/deploy/diagnosis"
	"paas/server/deploy/releaseplan"
	"paas/store/command"
)

// planRollback returns the preview of a rollback, and the command that carries it out.
func (s *service) planRollback(
	ctx context.Context, st *cluster.State, app *cluster.App, in api.Rollback,
) (*api.Preview, command.Rollback, error) {
	change := command.Rollback{By: s.By(ctx), App: app.Name, To: in.To, Again: in.Again, SkipReleaseCommand: in.SkipReleaseCommand}
	old, err := change.Target(st)
	if err != nil {
		return nil, change, err
	}
	if err := command.Authorize(st, change); err != nil {
		return nil, change, err
	}
	relinked, _ := change.Relinked(st, *app)
	refs, err := datarefs.NewResolver(s.Plane, st, &relinked)
	if err != nil {
		return nil, change, err
	}
	kept, err := keptVariables(st, refs, app, old, in)
	if err != nil {
		return nil, change, err
	}
	restriction := rest.ActorFrom(ctx).Restriction
	if restriction != "" {
		kept = keepAdded(app, old, kept)
	}
	for _, k := range kept {
		change.Keep = append(change.Keep, k.Name)
	}
	if change.Fix, err = s.fixOf(st, app, in); err != nil {
		return nil, change, err
	}
	next, err := change.Next(st)
	if err != nil {
		return nil, change, err
	}
	if err := cmp.Or(s.findImage(ctx, app, old), s.config.Databases.CheckRollback(st, change)); err != nil {
		return nil, change, err
	}
	change.To = old.Version
	p, err := releaseplan.Preview(st, app.Name, change)
	if err != nil {
		return nil, change, err
	}
	p.AcceptsShown = st.Supports(cluster.LevelConsent)
	if f := change.Fix; f != nil && f.Settings.Except(old.Declared(f.Type)) != f.Settings {
		p.Warnings = append(p.Warnings, diagnosis.SourceOverrides)
	}
	p.Kept = kept
	unreachable, err := refs.Unreachable(next.Config)
	misdirected, failed := refs.Misdirected(old, withoutFixed(next.Config, change.Fix))
	if err := cmp.Or(err, failed); err != nil {
		return nil, change, err
	}
	if restriction != "" && len(misdirected) > 0 { // an agent may skip the preview, and with it the warning
		in.To = old.Version
		return nil, change, s.withOnlyTheCode(ctx, st, app, in, restriction.Refusal("make this rollback: "+misdirected[0].Text))
	}
	p.Warn(slices.Concat(unreachable, misdirected)...)
	if !in.Again && app.Service == nil {
		p.Warnings = append(p.Warnings, releaseplan.KeptSizes(old.Processes, next.Processes)...)
	}
	p.Changes = s.withoutEqualValues(p.Changes, app, app.Config, next.Config)
	if _, ran := releaseplan.ProcessesOf(st, app.Name, app.Current)[cluster.ProcessRelease]; ran && !in.Again {
		p.Warnings = append(p.Warnings, api.WarningMigrationsStay)
	}
	swapped := func(x *cluster.Deployment) bool { return x.SwapsData && x.From == old.Version }
	if slices.ContainsFunc(slices.Collect(st.Deployments(app.Name)), swapped) {
		p.Warnings = append(p.Warnings, api.WarningDataStays)
	}
	return p, change, nil
}

// withOnlyTheCode adds to the refusal of a rollback the fix that keeps the variables, if that request would be accepted.
func (s *service) withOnlyTheCode(ctx context.Context, st *cluster.State, app *cluster.App, in api.Rollback, refusal *cluster.Error) error {
	if in.KeepConfig || in.Again {
		return refusal
	}
	in.KeepConfig = true
	if _, _, err := s.planRollback(ctx, st, app, in); err != nil {
		return refusal
	}
	fix := cluster.NewFix("roll back only the code", "%s", rollbackCommand(st, app.Name, in))
	return refusal.WithFixes(append(cluster.Fixes{fix}, refusal.AllFixes()...)...)
}

// withoutFixed returns config without the variables that a retry sets. fix may be nil.
func withoutFixed(config map[string]cluster.Secret, fix *command.Fix) map[string]cluster.Secret {
	config = maps.Clone(config)
	for key := range cmp.Or(fix, &command.Fix{}).Set {
		delete(config, key)
	}
	return config
}

// keptVariables returns the variables that a request leaves as they are now.
func keptVariables(
	st *cluster.State, refs *datarefs.Resolver, app *cluster.App, old *cluster.Release, in api.Rollback,
) ([]api.KeptVariable, error) {
	if in.KeepConfig {
		return refs.KeptConfig(old)
	}
	kept, err := refs.Kept(old)
	if in.Again && in.KeepChanged {
		kept = keepChanged(st, app, old, kept)
	}
	return kept, err
}

// keepChanged extends kept by the variables that were set or unset since the failed release old was reverted.
func keepChanged(st *cluster.State, app *cluster.App, old *cluster.Release, kept []api.KeptVariable) []api.KeptVariable {
	var reverted map[string]cluster.Secret
	for x := range st.Deployments(app.Name) {
		if from, err := st.Release(app.Name, x.From); err == nil && x.Release == old.Version {
			reverted = from.Config
		}
	}
	for _, d := range cluster.ConfigDifferences(reverted, app.Config) {
		if !slices.ContainsFunc(kept, func(k api.KeptVariable) bool { return k.Name == d.Key }) {
			kept = append(kept, api.KeptVariable{Name: d.Key, Reason: "it has changed since " + old.Version.String() + " failed", Unset: !d.Has})
		}
	}
	return kept
}

// keepAdded extends kept by the variables that a rollback to old would remove, for which an agent would be refused.
func keepAdded(app *cluster.App, old *cluster.Release, kept []api.KeptVariable) []api.KeptVariable {
	for _, d := range cluster.ConfigDifferences(app.Config, old.Config) {
		if !d.Has && app.Current != 0 && !slices.ContainsFunc(kept, func(k api.KeptVariable) bool { return k.Name == d.Key }) {
			kept = append(kept, api.KeptVariable{Name: d.Key, Reason: "an agent token removes no variables"})
		}
	}
	return kept
}

// fixOf returns the changes of a retry, or nil if it has none.
func (s *service) fixOf(st *cluster.State, app *cluster.App, in api.Rollback) (*command.Fix, error) {
	if in.Port == 0 && in.MemoryBytes == 0 && in.Config == nil {
		return nil, nil
	}
	if !in.Again {
		return nil, cluster.Invalid("process", "a rollback cannot change settings").WithHint("to retry a failed release with them, add --again")
	}
	config := cmp.Or(in.Config, &api.ChangeConfig{})
	fix := &command.Fix{Type: cluster.ProcessWeb, Settings: cluster.ManualSettings{Port: in.Port, MemoryBytes: in.MemoryBytes}, Unset: config.Unset}
	for x := range st.Deployments(app.Name) {
		if t := diagnosis.FailedType(x); x.Release == in.To && (in.Port == 0 || releaseplan.ProcessesOf(st, app.Name, in.To)[t].Port != 0) {
			fix.Type = t
		}
	}
	if reasons := scheduler.NeverFits(st, cluster.Process{}.With(fix.Settings)); reasons != nil {
		return nil, cluster.Errorf(cluster.KindUnplaceable, "unplaceable", "no node is large enough").Because("%s", strings.Join(reasons, "; "))
	}
	var err error
	fix.Set, err = s.Seal(app.Key(), config.Set)
	releaseplan.MarkOverrides(st, app, fix.Set)
	return fix, cmp.Or(releaseplan.CheckConfig(*config), err)
}

func (s *service) Rollback(ctx context.Context, name cluster.AppName, in api.Rollback) (*api.DeployResult, error) {
	if in.MoveData {
		ctx = control.WithConsent(ctx, in.Shown.Consent())
	}
	res, err := s.Change(ctx, name, "a rollback", func(st *cluster.State, app *cluster.App) (command.Command, error) {
		p, change, err := s.planRollback(ctx, st, app, in)
		if err != nil {
			return nil, err
		}
		in.To = change.To
		if news := in.Shown.Differences(p.Shown()); news != nil {
			return nil, cluster.Conflict("plan_stale", "nothing was rolled back").
				Because("the preview is out of date: %s", strings.Join(news, "; ")).
				WithFix("review the rollback again", "%s", rollbackCommand(s.Store.State(), name, in))
		}
		return change, nil
	})
	return res, effect.ConfirmWith(err, rollbackCommand(s.Store.State(), name, in)+" --confirm "+string(name))
}

// rollbackCommand returns the command line of a request. It asks for the value of each variable.
func rollbackCommand(st *cluster.State, app cluster.AppName, in api.Rollback) string {
	line := fmt.Sprintf("paas rollback %s -a %s", in.To, app) + map[bool]string{true: " --again"}[in.Again] +
		map[bool]string{true: " --keep-config"}[in.KeepConfig] + map[bool]string{true: " --skip-release-command"}[in.SkipReleaseCommand]
	for x := range st.Deployments(app) {
		if x.Release == in.To && in.Again && in.KeepChanged {
			line = api.RetryCommand(x)
		}
	}
	if in.Port != 0 {
		line += fmt.Sprintf(" --port %d", in.Port)
	}
	if in.MemoryBytes != 0 {
		line += fmt.Sprintf(" --memory %dM", in.MemoryBytes>>20)
	}
	for _, key := range slices.Sorted(maps.Keys(cmp.Or(in.Config, &api.ChangeConfig{}).Set)) {
		line += " --env " + key
	}
	return line
}

// findImage refuses a rollback to a release whose image no server has, as after a restore. The rollout would fail
// later.
func (s *service) findImage(ctx context.Context, app *cluster.App, rel *cluster.Release) error {
	if rel.Image.Repository == "" || cluster.KindOf(s.EnsureImage(ctx, rel.Image)) != cluster.KindNotFound {
		return nil // an unreachable server may have it
	}
	fix := cluster.NewFix("deploy its source again", "paas deploy -a %s", app.Name)
	if rel.Commit != "" {
		fix = cluster.Fix{Text: fmt.Sprintf("rebuild it from its commit: git push --force paas %s",
			format.BranchWord(fmt.Sprintf("%.12s:%s", rel.Commit, cmp.Or(app.DeployBranch, "main"))))}
	}
	return cluster.Conflict("image_lost", "cannot roll back to %s of app %s", rel.Version, app.Name).
		Because("no server has its image: backups include only the images of current releases").WithFixes(fix)
}
