package command

import (
	"maps"
	"slices"

	"paas/cluster"
)

// ChangeProjectConfig sets and unsets shared variables. It makes no release: ShareConfig does that for each service. Without
// any change, it makes the services that differ from the project try again. It is refused if a reference would break.
type ChangeProjectConfig struct {
	By
	Project cluster.ProjectName
	Set     map[string]cluster.Secret `cbor:",omitempty"`
	Unset   []string                  `cbor:",omitempty"`
	// Restore names a destroyed project of this name. Those of its variables that are not set take the place of Set.
	Restore cluster.ProjectID `cbor:",omitempty"`
	// Inherited names the variables that a review environment has from its parent. They count as such until they are unset.
	Inherited []string `cbor:",omitempty"`
}

// NoFormerConfig is the error for a project that has no variables to restore.
func NoFormerConfig(name cluster.ProjectName) error {
	return cluster.NotFound("config_key", "no destroyed project %s has left shared variables", name).
		WithFix("list the project's own", "paas config -p %s", name)
}

// restore returns the variables that c.Restore passes on. The record of that project keeps only those that p has other
// values for.
func (c ChangeProjectConfig) restore(p *cluster.Project) (map[string]cluster.Secret, error) {
	i := slices.IndexFunc(p.FormerConfigs, func(f cluster.FormerConfig) bool { return f.Project == c.Restore })
	if i < 0 {
		return nil, NoFormerConfig(p.Name)
	}
	set, left := maps.Clone(p.FormerConfigs[i].Config), maps.Clone(p.FormerConfigs[i].Config)
	maps.DeleteFunc(set, func(key string, _ cluster.Secret) bool { return p.Config[key].Shared != 0 })
	maps.DeleteFunc(left, func(key string, _ cluster.Secret) bool { return p.Config[key].Shared == 0 })
	if keys := slices.Sorted(maps.Keys(left)); len(set) == 0 {
		return nil, cluster.Conflict("config_key", "no variable was restored").Because("project %s has its own %s", p.Name, list(keys)).
			WithFix("unset those first", "paas config unset %s -p %s", keys[0], p.Name)
	}
	all := slices.Clone(p.FormerConfigs)
	all[i].Config = left
	if len(left) == 0 {
		all = slices.Delete(all, i, i+1)
	}
	p.FormerConfigs = append([]cluster.FormerConfig(nil), all...)
	return set, nil
}

func (c ChangeProjectConfig) apply(d *cluster.Draft) (Outcome, error) {
	s := d.State()
	p, err := s.FindProject(c.Project)
	if err == nil && c.Restore != "" {
		c.Set, err = c.restore(&p)
	}
	if err != nil {
		return Outcome{}, err
	}
	if err := checkSecrets(c.Set); err != nil {
		return Outcome{}, err
	}
	members, keys := s.MembersInOrder(c.Project), append(slices.Sorted(maps.Keys(c.Set)), c.Unset...)
	if len(keys) == 0 && !slices.ContainsFunc(members, func(a *cluster.App) bool { return len(p.Outdated(a)) > 0 }) {
		return Outcome{}, errUnchanged
	}
	if err := c.change(s, &p); err != nil {
		return Outcome{}, err
	}
	if len(keys) > 0 && s.Supports(cluster.LevelStoredFacts) {
		p.RevisedBy = c.Actor
	}
	for _, app := range members {
		if err := checkShared(s, p, app); err != nil {
			return Outcome{}, err
		}
	}
	if src := p.Source; src != nil && src.Last != nil && ((src.Last.State == cluster.CommitFailed || src.Last.State == cluster.CommitHeld) && len(keys) > 0 ||
		src.Last.State == cluster.CommitDeployed && slices.ContainsFunc(keys, func(key string) bool { return slices.Contains(src.Uses, key) })) {
		p.Source = new(*src)
		p.Source.Last = applyAgain(c.By, src.Last.Commit)
	}
	keepProject(d, p)
	if len(c.Set) > 0 {
		c.record(d, cluster.Event{Action: "config.set/project", Target: string(c.Project)}, list(keys[:len(c.Set)]), c.Project)
	}
	if len(c.Unset) > 0 {
		c.record(d, cluster.Event{Action: "config.unset/project", Target: string(c.Project)}, list(c.Unset), c.Project)
	}
	return Outcome{}, redeployInheritors(d, c.Project, keys)
}

func applyAgain(b By, commit string) *cluster.SourceCommit {
	return &cluster.SourceCommit{Commit: commit, State: cluster.CommitWaiting, Reason: "the project's variables have changed", At: b.At}
}

func (c ChangeProjectConfig) change(s *cluster.State, p *cluster.Project) error {
	revision := s.Index()
	p.Config, p.Revision = cluster.CloneConfig(p.Config), revision
	for _, key := range c.Unset {
		if _, set := p.Config[key]; !set {
			return cluster.NotFound("config_key", "project %s has no shared variable %.60q", c.Project, key).
				WithNearest(key, slices.Sorted(maps.Keys(p.Config))).WithFix("list them", "paas config -p %s", c.Project)
		}
		delete(p.Config, key)
	}
	for key, value := range c.Set { // each key once: order does not matter
		value.Shared = revision
		p.Config[key] = value
	}
	inherited := slices.Concat(p.Inherited, c.Inherited)
	p.Inherited = nil
	for _, key := range slices.Compact(slices.Sorted(slices.Values(inherited))) {
		if _, set := p.Config[key]; set {
			p.Inherited = append(p.Inherited, key)
		}
	}
	if len(p.Config) == 0 {
		p.Config = nil // as a snapshot restores it
	}
	return s.ValidateReferences(p.Config, "in project "+string(c.Project))
}

// checkShared returns an error if a service's references would break with the shared variables of p.
func checkShared(s *cluster.State, p cluster.Project, app *cluster.App) error {
	config := cluster.CloneConfig(app.Config)
	set, unset := p.SharedChanges(config)
	for _, key := range set {
		config[key] = p.Config[key]
	}
	for _, key := range unset {
		delete(config, key)
	}
	return s.ValidateReferences(config, "in app "+string(app.Name))
}

// redeployInheritors deploys the trusted review environments of a project again if they inherit one of keys.
func redeployInheritors(d *cluster.Draft, name cluster.ProjectName, keys []string) error {
	p, _ := d.State().Project(name)
	if p.Reviews == nil || !slices.ContainsFunc(keys, cluster.Inherit(p.Reviews.Inherit).Selects) {
		return nil
	}
	unit := cluster.Unit{Project: name}
	reviews, err := liveReviews(d, unit)
	if err == nil {
		retryTrusted(d.State(), unit, reviews)
		storeReviews(d, unit, reviews)
	}
	return err
}

// ShareConfig gives a service the shared variables of a revision, in one release, and records the attempt. It is refused
// if the project or the app has changed since Set was sealed.
type ShareConfig struct {
	By
	App      cluster.AppName
	Revision uint64
	// Set has the values that Project.SharedChanges names, sealed for the app.
	Set map[string]cluster.Secret `cbor:",omitempty"`
}

func (c ShareConfig) apply(d *cluster.Draft) (out Outcome, err error) {
	app, err := liveApp(d, c.App)
	if err != nil {
		return out, err
	}
	stale := cluster.Conflict("plan_stale", "the variables of app %s have changed meanwhile", c.App)
	p := d.State().ProjectOf(&app)
	if p == nil || app.Project == nil || p.Revision != c.Revision || !p.Due(&app) {
		return out, stale
	}
	set, unset := p.SharedChanges(app.Config)
	if !slices.Equal(set, slices.Sorted(maps.Keys(c.Set))) {
		return out, stale
	}
	if err := noActiveDeployment(d, c.App); err != nil { // its failure would revert the config
		return out, err
	}
	if len(set)+len(unset) > 0 {
		if out, err = (ChangeConfig{By: c.By, App: c.App, Set: c.Set, Unset: unset}).apply(d); err != nil {
			return out, err
		}
	}
	if made, err := d.State().Release(c.App, out.Release); err == nil && p.RevisedBy != "" {
		r := *made
		r.CreatedBy = p.RevisedBy
		d.PutRelease(r)
	}
	app, err = liveApp(d, c.App)
	app.SharedRevision, app.SharedRelease = c.Revision, out.Release
	d.PutApp(app)
	return out, err
}
