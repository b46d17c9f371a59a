//go:build slow

package model

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"paas/api"
	"paas/api/mesh"
	"paas/cluster"
	"paas/cluster/effect"
	"paas/server/servertest"
)

// preview requires that a preview changes nothing.
func (m *model) preview(app cluster.AppName, in api.PreviewRequest) (*api.Preview, error) {
	before := m.state()
	p, refusal := m.client().Preview(m.ctx(), app, in)
	if m.state() != before {
		return nil, errors.New("the preview has changed the state")
	}
	return p, refusal
}

// previewed previews a change and then makes it. The preview must equal what happens.
func (m *model) previewed(app cluster.AppName, in api.PreviewRequest, change func() error) error {
	p, refusal := m.preview(app, in)
	return m.compareWith(app, p, refusal, change)
}

// compareWith makes a change, and compares its preview with the replicas that the nodes run before and after.
func (m *model) compareWith(app cluster.AppName, p *api.Preview, refusal error, change func() error) error {
	if p != nil {
		m.askShown(p.Effects)
	}
	check := m.expect(app)
	err := cmp.Or(change(), m.settle())
	switch mismatch := check(cmp.Or(p, &api.Preview{})); {
	case refusal == nil && m.migrationFailed():
		return cmp.Or[error](err, cluster.Conflict("release", "the migration has failed"))
	case refusal == nil && len(p.Moves) > 0 && err != nil: // the moves were not confirmed
		return err
	case cluster.KindOf(err) == cluster.KindForbidden && (cluster.KindOf(refusal) == cluster.KindForbidden || m.user.isAgent()):
		return err
	case fmt.Sprint(refusal) != fmt.Sprint(err):
		return fmt.Errorf("the preview returned %v, and the change %v", refusal, err)
	default:
		return cmp.Or(err, mismatch)
	}
}

// compareWithPlan applies a project, and compares the plan of each service like a preview.
func (m *model) compareWithPlan(plan *api.ProjectPlan, apply func() error) error {
	var checks []func(*api.Preview) error
	for _, s := range plan.Services {
		check := m.expect(s.App)
		if servertest.MayBeDown(plan, s.Service) {
			check = withOrWithoutDowntime(check)
		}
		checks = append(checks, check)
	}
	err := cmp.Or(apply(), m.settle())
	for i, s := range plan.Services {
		p := &api.Preview{Changes: s.Changes}
		if s.Restart {
			p.Release, p.Replaced = s.Latest+1, 1
		}
		if s.Downtime {
			p.Downtime = "planned"
		}
		if mismatch := checks[i](p); s.Action != api.ActionDestroy {
			err = cmp.Or(err, mismatch)
		}
	}
	return err
}

func withOrWithoutDowntime(check func(*api.Preview) error) func(*api.Preview) error {
	return func(p *api.Preview) error {
		down := *p
		down.Downtime = "possible"
		if check(&down) == nil {
			return nil
		}
		return check(p)
	}
}

// expect returns a function that compares a preview with what has happened to an app's replica since this call.
// The function may be called repeatedly.
func (m *model) expect(app cluster.AppName) func(*api.Preview) error {
	replica := func() mesh.Assignment { return servertest.Pick(m.replicas(app), 0) }
	was, config, overlapped := replica(), m.current(app).Config, m.watchOverlap(app)
	return func(p *api.Preview) error {
		if downtime := !overlapped(); was.ID != "" {
			now := replica()
			unknown := slices.DeleteFunc(redefined(config, m.current(app).Config), func(key string) bool { return was.Env[key] != now.Env[key] })
			return compareReplicas(p, was, now, downtime, append(unknown, derived(config, m.current(app).Config)...))
		}
		return nil
	}
}

// redefined names the variables that have another origin, or refer to another link. A preview may list them even if their
// values stay.
func redefined(was, now map[string]cluster.Secret) (keys []string) {
	for key, v := range now {
		if v.Shared != was[key].Shared || !slices.Equal(v.Links, was[key].Links) {
			keys = append(keys, key)
		}
	}
	return keys
}

// compareReplicas compares all but the subjects in unknown.
func compareReplicas(p *api.Preview, was, now mesh.Assignment, downtime bool, unknown []string) error {
	var told []string
	for _, c := range p.Changes {
		if c.Subject == "env" {
			told = append(told, strings.Split(c.Text, ", ")...)
		} else if c.Subject == "plan" { // a database's command has settings that depend on its memory
			told, unknown = append(told, "memory"), append(unknown, "command")
		} else if slices.Contains([]string{"image", "volume", "command", "memory"}, c.Subject) && !strings.HasPrefix(c.Text, "report") {
			told = append(told, c.Subject)
		}
	}
	happened := differences(was, now)
	if slices.ContainsFunc(p.Changes, func(c api.PlanChange) bool { return c.Subject == "build" || c.Subject == "image" }) {
		unknown = append(unknown, "image") // another name or source can give the same digest
	}
	if p.App == "" && now.Image.Digest != was.Image.Digest { // a project's plan pulls no image, so it cannot know its command
		unknown = append(unknown, "command")
	}
	if was.Type != now.Type { // it is told as one process type that replaces another
		unknown = append(unknown, "DYNO", "command", "memory", "volume")
	}
	isUnknown := func(subject string) bool { return slices.Contains(unknown, subject) }
	told, happened = slices.DeleteFunc(told, isUnknown), slices.DeleteFunc(happened, isUnknown)
	slices.Sort(told)
	const form = "release %s, replaced %t, downtime %t, changes %v"
	want := fmt.Sprintf(form, cmp.Or(p.Release, was.Release), p.Replaced > 0, p.Downtime != "", slices.Compact(told))
	if got := fmt.Sprintf(form, now.Release, now.ID != was.ID, now.ID != was.ID && downtime, happened); got != want {
		return fmt.Errorf("the preview of %s has %s, but the result has %s", was.App, want, got)
	}
	return nil
}

// watchOverlap returns a function that reports whether two replicas of an app have been assigned at the same time.
func (m *model) watchOverlap(app cluster.AppName) (result func() bool) {
	ctx, cancel := context.WithCancel(m.ctx())
	seen, server := make(chan bool, 1), m.leader().Server
	go func() {
		seen <- server.Until(ctx, func(st *cluster.State) (bool, error) {
			stopping := func(a *cluster.Allocation) bool { return a.Desired != cluster.DesiredRun }
			return len(slices.DeleteFunc(slices.Collect(st.ReplicasOf(app)), stopping)) > 1, nil
		}) == nil
	}()
	return sync.OnceValue(func() bool { cancel(); return <-seen })
}

// differences names the variables of users, and the other properties, in which two replicas differ.
func differences(a, b mesh.Assignment) (all []string) {
	differs := map[string]bool{"image": a.Image.Digest != b.Image.Digest, "memory": a.Process.MemoryBytes != b.Process.MemoryBytes,
		"command": !slices.Equal(a.Process.Command, b.Process.Command),
		"volume":  !slices.EqualFunc(a.Mounts, b.Mounts, func(x, y cluster.Mount) bool { return x.Volume == y.Volume && x.Path == y.Path })}
	for _, key := range slices.AppendSeq(slices.Collect(maps.Keys(a.Env)), maps.Keys(b.Env)) {
		old, had := a.Env[key]
		value, has := b.Env[key]
		differs[key] = (had != has || old != value) && !strings.HasPrefix(key, "PAAS_") && key != "PORT"
	}
	return slices.DeleteFunc(slices.Sorted(maps.Keys(differs)), func(name string) bool { return !differs[name] })
}

// askShown allows the effects that a user has read in a preview, and need not confirm. The model finds out by itself what
// has happened, so an effect that the preview omits breaks an invariant.
func (m *model) askShown(effects effect.List) {
	for _, e := range effects {
		switch e.Kind {
		case effect.Opens:
			m.ask(e.App, toOpen)
		case effect.Regresses, effect.Downgrades, effect.ReusesData:
			m.ask(e.App, toRegress)
		case effect.Extends: // a database that nothing else uses belongs to no environment
			if to := m.state().LookupApp(cluster.AppName(e.Subject)); to != nil && to.Project == nil && len(m.state().LinkedTo(to.Name)) == 0 {
				m.ask(e.App, toExtend)
			}
		case effect.Removes:
			if strings.Contains(e.Text, " DATABASE_URL") || strings.Contains(e.Text, " REDIS_URL") {
				m.ask(e.App, "database in use")
			}
		case effect.SkipsMigration:
			m.ask(e.App, toSkip)
		case effect.DetachesData:
			m.askData(e.App, e.Subject)
		}
	}
}

// askData allows an app to use other data at a mount's path or in a variable.
func (m *model) askData(app cluster.AppName, at string) {
	switch {
	case strings.HasPrefix(at, "/"):
		m.ask(app, "volume at "+at, "schedule at "+at, toRegress)
	case at == outsideVariable:
		m.ask(app, "database outside")
	default:
		m.ask(app, "database")
	}
}
