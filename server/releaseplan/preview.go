package releaseplan

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"paas/api"
	"paas/cluster"
	"paas/scheduler"
	"paas/store/command"
)

// Simulate returns the state after commands, or the error with which the store would refuse one.
func Simulate(st *cluster.State, commands ...command.Command) (_ *cluster.State, err error) {
	for _, c := range commands {
		if err = cmp.Or(command.Authorize(st, c), command.CheckLevel(st, c)); err == nil {
			st, _, err = command.Apply(st, st.Index()+1, command.Downgrade(st, c))
		}
		if err != nil {
			break
		}
	}
	return st, err
}

// Settled returns st as if the app's deployment in progress, if it has one, had succeeded.
func Settled(st *cluster.State, app cluster.AppName) *cluster.State {
	if x := st.ActiveDeployment(app); x != nil {
		done := cluster.Plan{Index: st.Index(), Deployments: []cluster.DeploymentUpdate{{ID: x.ID, State: cluster.DeploymentSucceeded}}}
		// An update that does not apply is skipped, not refused.
		st, _ = Simulate(st, command.ApplyPlan{By: command.By{Actor: "paas", At: x.CreatedAt}, Plan: done})
	}
	return st
}

// Preview describes what c would do to an app. A nil command changes nothing.
func Preview(st *cluster.State, app cluster.AppName, c command.Command) (*api.Preview, error) {
	if c == nil {
		return &api.Preview{App: app}, nil
	}
	after, err := Simulate(st, c)
	if err != nil {
		return nil, err
	}
	return Describe(st, after, app), nil
}

// Describe compares an app in two states. It assumes that a deployment which begins between them succeeds.
func Describe(before, after *cluster.State, name cluster.AppName) *api.Preview {
	canary, pending := after.LookupApp(name).Canary, after.ActiveDeployment(name)
	if before.ActiveDeployment(name) == nil {
		after = Settled(after, name)
	}
	was, now := sideOf(before, name), sideOf(after, name)
	p, all := &api.Preview{App: name}, compare(was, now)
	if now.app.Latest != was.app.Latest {
		p.Release = now.app.Latest
		if canary != nil {
			all.record(api.OpAdd, "canary", "%s first gets %d%% of the requests", p.Release, canary.Percent)
		}
		if pending != nil && pending.State == cluster.DeploymentReleasing {
			all.record(api.OpAdd, "run", "the release command")
		}
	}
	p.Changes, p.Warnings = all, append(SeedWarnings(was.release, now.mounts, all), changedJobWarnings(was, now)...)
	if requiresSignIn(was.release) && !requiresSignIn(now.release) {
		p.Warnings = append(p.Warnings, "removing sign_in does not turn sign-in off; to do that: paas traffic unset sign-in -a "+string(was.release.App))
	}
	for _, t := range slices.Sorted(maps.Keys(was.release.Processes)) {
		if n := was.app.Quantity(t); n > 0 && (p.Release != 0 || now.app.Generation[t] != was.app.Generation[t]) {
			p.Replaced += n
			p.Downtime = cmp.Or(p.Downtime, scheduler.Downtime(before, after, name, t))
		}
	}
	_, served := was.release.Processes[cluster.ProcessWeb]
	if _, serves := now.release.Processes[cluster.ProcessWeb]; served && !serves {
		p.Warnings = append(p.Warnings, fmt.Sprintf("%s has no web process, so %s will stop responding; to undo: paas rollback %s -a %s",
			p.Release, before.Settings().Host(name), was.app.Current, name))
	}
	return p
}

// side is an app before or after a change.
type side struct {
	state   *cluster.State
	app     *cluster.App
	release *cluster.Release // with the app's variables, which it has even before its first release
	mounts  []Mount
}

func sideOf(st *cluster.State, name cluster.AppName) side {
	app := st.LookupApp(name)
	r := *currentRelease(st, app)
	r.Config = app.Config
	return side{st, app, &r, MountsOf(st, name, slices.Sorted(maps.Keys(r.Processes)))}
}

func requiresSignIn(r *cluster.Release) bool {
	return r != nil && r.Processes[cluster.ProcessWeb].Traffic.RequiresSignIn()
}
