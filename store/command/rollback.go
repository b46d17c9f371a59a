package command

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"paas/cluster"
)

// Rollback makes a new release from an old one, config included. To is 0 for the newest succeeded release before the
// current one. Only succeeded releases are eligible, or with Again only failed ones: what they lacked may be there now.
// From cluster.LevelDataOwners on, the app keeps its manual settings.
type Rollback struct {
	By
	App   cluster.AppName
	To    cluster.ReleaseVersion
	Again bool `cbor:",omitempty"`
	// Keep lists the variables that stay as they are now, set or unset. The proposer chooses them, because it can
	// decrypt their values.
	Keep []string `cbor:",omitempty"`
	// MovesData is as in CreateRelease.
	MovesData bool `cbor:",omitempty"`
	// Fix changes the release that Again retries; it may be nil.
	Fix *Fix `cbor:",omitempty"`
	// SkipReleaseCommand begins the deployment with its rollout. It excludes Again, whose migration may never have run.
	SkipReleaseCommand bool `cbor:",omitempty"`
}

func (c Rollback) apply(d *cluster.Draft) (Outcome, error) {
	app, err := liveApp(d, c.App)
	if err != nil {
		return Outcome{}, err
	}
	if err := noActiveDeployment(d, c.App); err != nil {
		return Outcome{}, err
	}
	if c.Again && c.SkipReleaseCommand {
		return Outcome{}, cluster.Invalid("version", "the retry of a failed release cannot skip its release command").
			WithoutFlag("skip-release-command")
	}
	next, err := c.Next(d.State())
	if err != nil {
		return Outcome{}, err
	}
	relinked, link := c.Relinked(d.State(), app)
	relinked.Config = next.Config
	c.Fix.record(c.By, d, &relinked, app.Config)
	d.PutApp(relinked)
	out, err := startRelease(c.By, d, *next, nil, nil)
	if link != nil {
		recordRelink(d, out.Deployment, &app, *link)
	}
	if c.MovesData {
		skipTrial(d, out.Deployment)
	}
	if found, missing := d.State().Deployment(out.Deployment); missing == nil && c.SkipReleaseCommand {
		x := *found
		x.State = cluster.DeploymentRolling
		d.PutDeployment(x)
	}
	return out, err
}

// Relinked returns app with the links that it has after c. The retry of a link that failed gives it its variables again,
// unless they are in use. link is nil in all other cases.
func (c Rollback) Relinked(s *cluster.State, app cluster.App) (_ cluster.App, link *cluster.Link) {
	for x := range s.Deployments(c.App) {
		if !c.Again || x.Release != c.To || x.Relink == nil {
			continue
		}
		tried := x.Relink.Link
		i := slices.IndexFunc(app.Links, func(l cluster.Link) bool { return l.Host == tried.Host && len(l.Variables()) == 0 })
		taken := slices.ContainsFunc(app.Links, func(l cluster.Link) bool { return l.Variable == tried.Variable })
		if i >= 0 && !taken && len(app.VariablesOf(tried)) == 0 {
			app.Links = slices.Clone(app.Links)
			link = &app.Links[i]
			link.Variable, link.Databases, link.Pool, link.Retired = tried.Variable, tried.Databases, tried.Pool, false
		}
	}
	return app, link
}

// Next returns the release that c would make in s. It still has the version, author and time of the target, and its
// Mounts are nil unless they change.
func (c Rollback) Next(s *cluster.State) (*cluster.Release, error) {
	app, err := s.App(c.App)
	if err != nil {
		return nil, err
	}
	old, err := c.Target(s)
	if err != nil {
		return nil, err
	}
	next, level := *old, s.Settings().FeatureLevel
	next.RollbackOf, next.Description = old.Version, fmt.Sprintf("Rollback to %s", old.Version)
	if c.Again {
		next.RollbackOf, next.Description = 0, fmt.Sprintf("Try %s again", old.Version)
	}
	next.Config = cluster.CloneConfig(old.Config)
	for _, key := range c.Keep {
		delete(next.Config, key)
		if value, set := app.Config[key]; set {
			next.Config[key] = value
		}
	}
	if level >= cluster.LevelOrigins {
		next.Declaration = c.withKeptOrigins(s, app, next.Declaration)
	}
	// Before the first success, changes of the config make no release, and a failure does not revert them.
	if app.Current == 0 && level >= cluster.LevelDelivery {
		next.Config = app.Config
	}
	// A failed release that follows the current one has the newer settings.
	if current, err := s.Release(c.App, app.Current); err == nil && old.Version < app.Current && level >= cluster.LevelDataOwners {
		next.Processes = withManualSettings(old, current)
		keepReadOnly(&next, current)
		if err := cluster.ValidateProcesses(next.Processes); err != nil {
			return nil, err
		}
	}
	if c.Again && level >= cluster.LevelBuildSettings {
		if err := c.Fix.change(s, app, &next); err != nil {
			return nil, err
		}
	}
	if next.Mounts, err = restoredMounts(s, old); err != nil {
		return nil, err
	}
	return &next, nil
}

// withKeptOrigins returns the target's declaration, in which each kept variable has the origin that it has now: the Compose
// file or a command. The keys of the last apply are known without it.
func (c Rollback) withKeptOrigins(s *cluster.State, app *cluster.App, target *cluster.Declaration) *cluster.Declaration {
	if target == nil || app.Project == nil {
		return target
	}
	next, fromFile := *target, s.FileKeys(app)
	for _, key := range c.Keep {
		if _, set := app.Config[key]; !set || slices.Contains(app.Project.Owned.Keys, key) {
			continue
		}
		keys := slices.DeleteFunc(slices.Clone(next.Keys), func(k string) bool { return k == key })
		if slices.Contains(fromFile, key) {
			keys = append(keys, key)
		}
		next.Keys = slices.Sorted(slices.Values(keys))
	}
	return &next
}

// keepReadOnly keeps the volumes read-only that were added to a Compose service after the release next, because a
// rollback leaves them mounted. next.Processes must be a copy.
func keepReadOnly(next, current *cluster.Release) {
	if current.Declaration == nil {
		return
	}
	now := cmp.Or(current.Processes[current.Declaration.Type()].Container, &cluster.Container{})
	added := slices.DeleteFunc(slices.Clone(now.ReadOnlyMounts), func(path string) bool {
		return next.Declaration != nil && slices.Contains(next.Declaration.Mounts, path)
	})
	if len(added) == 0 {
		return
	}
	protect := func(all map[cluster.ProcessType]cluster.Process) {
		for t, p := range all { // each type once: order does not matter
			c := *cmp.Or(p.Container, &cluster.Container{AdaptCommand: true})
			c.ReadOnlyMounts = slices.Compact(slices.Sorted(slices.Values(slices.Concat(c.ReadOnlyMounts, added))))
			p.Container = &c
			all[t] = p
		}
	}
	protect(next.Processes)
	if next.Declaration != nil { // a later push takes its processes from there
		next.Declaration = new(*next.Declaration)
		next.Declaration.Processes = cluster.CloneConfig(next.Declaration.Processes)
		protect(next.Declaration.Processes)
	}
}

// withManualSettings returns the processes of old with the sizes, health checks and jobs that were set by command in
// current. As in a deployment, a process type of the source replaces a job of the same name.
func withManualSettings(old, current *cluster.Release) map[cluster.ProcessType]cluster.Process {
	all := cluster.CloneConfig(old.Processes)
	maps.DeleteFunc(all, func(t cluster.ProcessType, p cluster.Process) bool {
		_, exists := current.Processes[t]
		return p.ManualJob() != nil && !exists
	})
	for t, now := range current.Processes { // each type once: order does not matter
		p, exists := all[t]
		switch {
		case now.ManualJob() != nil && (!exists || p.ManualJob() != nil):
			base := old.JobProcess()
			now.Constraints, now.Container = base.Constraints, base.Container
			all[t] = now
		case now.Manual != nil && now.ManualJob() == nil && exists:
			m := *now.Manual
			m.Port = 0 // the old image listens where it did
			if m.Check != nil && (p.Job != nil || p.Port == 0 && m.Check.NeedsPort()) {
				m.Check = nil
			}
			all[t] = old.Adjusted(t, m)
		}
	}
	return all
}

// Target returns the release whose image and config c would bring back in s, or why there is none.
func (c Rollback) Target(s *cluster.State) (*cluster.Release, error) {
	app, err := s.App(c.App)
	switch {
	case err != nil:
		return nil, err
	case !c.Again && app.Current == 0:
		return nil, noRelease(c.App)
	case !c.Again:
		return c.succeededTarget(s, app)
	}
	old, err := s.Release(c.App, c.To)
	if err == nil && old.State != cluster.ReleaseFailed {
		return nil, cluster.Conflict("release_not_failed", "%s of app %s cannot be retried", old.Version, app.Name).
			Because("it did not fail").WithFix("roll back to it instead", "paas rollback %s -a %s", old.Version, app.Name)
	}
	return old, err
}

// succeededTarget finds the release to go back to.
func (c Rollback) succeededTarget(s *cluster.State, app *cluster.App) (*cluster.Release, error) {
	var before *cluster.Release
	var eligible []string
	for r := range s.Releases(app.Name) {
		if r.State != cluster.ReleaseSucceeded || r.Version == app.Current {
			continue
		}
		eligible = append(eligible, r.Version.String())
		if r.Version < app.Current {
			before = r
		}
	}
	if c.To == 0 {
		if before == nil {
			return nil, cluster.Conflict("no_rollback", "app %s has nothing to roll back to", app.Name).Because("no release before %s succeeded", app.Current)
		}
		return before, nil
	}
	old, err := s.Release(app.Name, c.To)
	if err != nil {
		return nil, err
	}
	if old.Version == app.Current {
		return nil, cluster.Conflict("release_current", "%s of app %s is already the current release", old.Version, app.Name)
	}
	if old.State != cluster.ReleaseSucceeded {
		e := cluster.Conflict("release_failed", "cannot roll back to %s of app %s", old.Version, app.Name).Because("it failed to start, or crashed after going live")
		if len(eligible) > 0 {
			e = e.WithHint("choose one of: " + strings.Join(eligible, ", "))
		}
		return nil, e
	}
	return old, nil
}

// skipTrial keeps a deployment from being rolled back automatically once it is live, because the previous release uses
// other data. It does nothing if there is no such deployment.
func skipTrial(d *cluster.Draft, id cluster.DeploymentID) {
	if found, err := d.State().Deployment(id); err == nil {
		x := *found
		x.Returns, x.MovesData = false, true
		d.PutDeployment(x)
	}
}

// recordRejection updates what an app was rolled back from, once its current release has replaced previous.
func recordRejection(s *cluster.State, app *cluster.App, previous cluster.ReleaseVersion) {
	was, _ := s.Release(app.Name, previous)
	if now, err := s.Release(app.Name, app.Current); err == nil && was != nil && s.Supports(cluster.LevelOrigins) {
		app.Rejections, app.Reverted = app.RejectionsAfter(was, now), revertedAfter(s, app, was, now)
	}
}
