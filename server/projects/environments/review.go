package environments

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/server/control"
	"paas/server/deploy/tempcopy"
	"paas/services"
	"paas/store/command"
)

// removalTime limits the wait for a replaced environment to free its name.
const removalTime = 45 * time.Second

// OpenReview returns the environment for a review's newest commit, with the shared variables that it inherits. It replaces
// an environment of another trust, so that untrusted code never meets the parent's secrets or data.
func (m *Manager) OpenReview(ctx context.Context, parent cluster.ProjectName, r cluster.Review) (cluster.ProjectName, error) {
	env := m.Store.State().ReviewEnvironment(parent, r.ID)
	if env != nil && env.Review.Trusted == r.Inherits() {
		return env.Name, m.inherit(ctx, env.Name)
	}
	if env != nil {
		if _, err := m.Store.Propose(ctx, command.DestroyProject{By: m.By(ctx), Name: env.Name}); err != nil {
			return "", err
		}
	}
	suffix := "pr-" + string(r.ID)
	if branch, ok := r.ID.Branch(); ok {
		suffix = fmt.Sprintf("br-%.16s", branch)
	}
	name := cluster.ProjectName(fmt.Sprintf("%.40s-%s", parent, cluster.Slug(suffix)))
	waiting, cancel := context.WithTimeout(ctx, removalTime)
	defer cancel()
	_ = m.Until(waiting, func(st *cluster.State) (bool, error) { // after the limit, it takes another name
		p, left := st.Project(name)
		return !left || len(p.Doomed) == 0 && !beingDestroyed(st, name), nil
	})
	name = unusedName(m.Store.State(), name)
	create := command.CreateProject{By: m.By(ctx), Name: name, Parent: parent, Review: &cluster.ProjectReview{ID: r.ID, Trusted: r.Inherits()}}
	if _, err := m.Store.Propose(ctx, create); err != nil {
		return "", err
	}
	return name, m.inherit(ctx, name)
}

// beingDestroyed reports whether a destroyed project still has apps or volumes that are on their way out.
func beingDestroyed(st *cluster.State, name cluster.ProjectName) bool {
	p, _ := st.Project(name)
	return slices.ContainsFunc(p.Former, func(app cluster.AppName) bool {
		return !p.Kept && (st.LookupApp(app) != nil || slices.ContainsFunc(slices.Collect(st.VolumesOf(app)), func(v *cluster.Volume) bool { return v.Destroyed }))
	})
}

// unusedName returns name, with a number if a project has it or has left something under it.
func unusedName(st *cluster.State, name cluster.ProjectName) cluster.ProjectName {
	for n, next := 2, name; ; n, next = n+1, cluster.ProjectName(fmt.Sprintf("%s-%d", name, n)) {
		if _, exists := st.Project(next); !exists && len(st.Members(next)) == 0 {
			return next
		}
	}
}

// inherit makes the shared variables of a review environment those that its parent passes on, and those that describe it.
func (m *Manager) inherit(ctx context.Context, name cluster.ProjectName) error {
	st := m.Store.State()
	env, _ := st.Project(name)
	parent, _ := st.Project(env.Parent)
	if env.Review == nil || parent.Reviews.Find(env.Review.ID) == nil {
		return cluster.Conflict("review", "the review has ended")
	}
	values, err := m.UnsealStored(parent.Name.Key(), parent.Config)
	have, failed := m.UnsealStored(name.Key(), env.Config)
	if err = cmp.Or(err, failed); err != nil {
		return err
	}
	want := api.ChangeConfig{Set: map[string]cluster.Redacted{"REVIEW_APP_BRANCH": cluster.Redacted(parent.Reviews.Find(env.Review.ID).Head.Branch)}}
	if _, branch := env.Review.ID.Branch(); !branch {
		want.Set["REVIEW_APP_PULL_REQUEST"] = cluster.Redacted(env.Review.ID)
	}
	change := command.ChangeProjectConfig{By: m.By(ctx), Project: name}
	for _, key := range slices.Sorted(maps.Keys(values)) {
		if passed, err := m.passesOn(st, parent, key, values[key]); err != nil {
			return err
		} else if passed && env.Review.Trusted {
			change.Inherited = append(change.Inherited, key)
			want.Set[key] = values[key]
			if parent.Config[key].Refers != nil {
				want.Templates = append(want.Templates, key)
			}
		}
	}
	if change.Set, err = m.SealChange(name.Key(), want); err != nil {
		return err
	}
	// A pattern is no evidence, because it also matches the environment's own variables.
	fromParent := func(key string) bool {
		return cluster.Inherit(parent.Reviews.Inherit).Names(key) || slices.Contains(env.Inherited, key)
	}
	maps.DeleteFunc(change.Set, func(key string, _ cluster.Secret) bool {
		old, had := have[key]
		return had && old == want.Set[key] && (fromParent(key) || !slices.Contains(change.Inherited, key))
	})
	for _, key := range slices.Sorted(maps.Keys(have)) {
		if _, wanted := want.Set[key]; !wanted && fromParent(key) {
			change.Unset = append(change.Unset, key)
		}
	}
	if len(change.Set)+len(change.Unset) > 0 {
		_, err = m.Store.Propose(ctx, change)
	}
	return err
}

// passesOn reports whether the trusted review environments of a project get one of its shared variables.
func (m *Manager) passesOn(st *cluster.State, p cluster.Project, key string, value cluster.Redacted) (bool, error) {
	inherit := cluster.Inherit(p.Reviews.Inherit)
	if _, generated := p.Secrets[key]; generated || inherit.Names(key) || !inherit.Selects(key) {
		return inherit.Names(key), nil
	}
	for name, secret := range p.Secrets {
		plain, err := m.UnsealStored(secret.SealedFor, map[string]cluster.Secret{name: secret.Value})
		if err != nil || plain[name] != "" && strings.Contains(value.Reveal(), plain[name].Reveal()) {
			return false, err
		}
	}
	hasLogin, err := m.hasLogin(st, p.Name, key, value)
	return !hasLogin, err
}

// FitReview changes the project of a review's commit so that it fits into its environment, and fills the environment with
// the data that it may have. A pull request can change every file, so sizes and constraints are those of the parent.
func (m *Manager) FitReview(ctx context.Context, r *control.Report, p *api.Project) error {
	st := m.Store.State()
	env, _ := st.Project(p.Name)
	parent, _ := st.Project(env.Parent)
	if env.Review == nil || parent.Reviews == nil {
		return cluster.Conflict("review", "the review has ended")
	}
	for _, note := range isolate(p, env.Name) {
		r.Warn(note.Service + ": " + note.Text)
	}
	copyData, originals := env.Review.Trusted && parent.Reviews.CopyData, st.Members(parent.Name)
	for i := range p.Services {
		s := &p.Services[i]
		limitService(st, s, originals[s.Name])
		if s.Database != nil {
			s.Database.CPUMilli = 0
			s.Database.Plan = services.SmallestPlan(s.Database.Kind)
			if copyData || st.LookupApp(s.App) != nil {
				s.Database.Plan = "" // that of the backup, or the present one
			}
			if recipe, err := services.Find(s.Database.Kind); err == nil { // the apply reports another kind
				s.Database.Settings, _ = recipe.Fitting(s.Database.Settings, recipe.Plans()[0])
			}
		}
		if err := m.inheritSecrets(s, env, parent); err != nil {
			return err
		}
	}
	if !copyData {
		return nil
	}
	return m.copyData(ctx, r, parent.Name, p, tempcopy.BackupOrEmpty)
}

// inheritSecrets gives a trusted service the generated secrets that the settings name.
func (m *Manager) inheritSecrets(s *api.ProjectService, env, parent cluster.Project) error {
	for name, v := range s.Variables {
		secret, has := parent.Secrets[name]
		if !has || !env.Review.Trusted || !cluster.Inherit(parent.Reviews.Inherit).Names(name) {
			continue
		}
		plain, err := m.UnsealStored(secret.SealedFor, map[string]cluster.Secret{name: secret.Value})
		if err != nil {
			return err
		}
		v.Value = plain[name]
		s.Variables[name] = v
	}
	return nil
}

// limitService gives a service at most the memory of its original, which may be nil, and lets a web process sleep.
func limitService(st *cluster.State, s *api.ProjectService, original *cluster.App) {
	if s.Declaration == nil {
		return
	}
	limit := cluster.Process{MemoryBytes: st.ServiceMemory(nil)}
	if original != nil {
		if r, err := st.Release(original.Name, original.Current); err == nil && r.Declaration != nil {
			limit = r.Processes[r.Declaration.Type()]
		}
	}
	d := *s.Declaration
	d.Processes, d.Canary = maps.Clone(d.Processes), nil
	for t, p := range d.Processes {
		p.MemoryBytes = min(cmp.Or(p.MemoryBytes, limit.MemoryBytes), limit.MemoryBytes)
		p.ReservedBytes = min(p.ReservedBytes, cluster.ServiceReservedBytes, p.MemoryBytes)
		p.CPULimitMilli, p.SwapBytes = cmp.Or(limit.CPULimitMilli, p.CPULimitMilli), min(p.SwapBytes, limit.SwapBytes)
		p.CPUMilli, p.CPUReserved, p.Constraints, p.Autoscale = 0, false, limit.Constraints, nil
		d.Processes[t] = p
	}
	if n, stated := s.Replicas[cluster.ProcessWeb]; d.Type() == cluster.ProcessWeb && (!stated || n > 0) {
		s.Autoscale = map[cluster.ProcessType]cluster.Autoscale{
			cluster.ProcessWeb: {Max: 1, Idle: cluster.ReviewIdle, CPUPercent: cluster.DefaultCPUPercent},
		}
	}
	s.Declaration = &d
}
