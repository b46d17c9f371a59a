package deploy

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"paas/builder"
	"paas/cluster"
	"paas/server/control"
	"paas/store/command"
)

// setReviewVariables sets the variables of [review.env] in a review app, and returns its new record. Inherited
// variables and those of links take precedence.
func (d *Deployer) setReviewVariables(ctx context.Context, app *cluster.App, env map[string]string) (*cluster.App, error) {
	reserved := slices.Clone(app.Child.Inherited)
	for _, l := range app.Links {
		reserved = append(reserved, app.VariablesOf(l)...)
	}
	values := map[string]cluster.Redacted{}
	for key, value := range env {
		if !slices.Contains(reserved, key) {
			values[key] = cluster.Redacted(value)
		}
	}
	if len(values) == 0 {
		return app, nil
	}
	sealed, err := d.Seal(app.Key(), values)
	if err != nil {
		return nil, err
	}
	if _, err := d.Store.Propose(ctx, command.ConfigureChild{By: d.By(ctx), App: app.Name, Set: sealed}); err != nil {
		return nil, err
	}
	return d.Store.State().App(app.Name)
}

// reviewDeclaration returns the declaration for a review app, or nil unless its parent is a Compose service. It omits
// what refers to the parent's variables, files and volumes. A fork gets no commands either, because they can contain
// literal passwords.
func reviewDeclaration(st *cluster.State, app *cluster.App) *cluster.Declaration {
	parent := st.ParentRelease(app)
	if parent == nil || parent.Declaration == nil {
		return nil
	}
	d := &cluster.Declaration{Processes: maps.Clone(parent.Declaration.Processes), Rollout: parent.Declaration.Rollout}
	for t, p := range d.Processes {
		if p.Container != nil {
			p.Container = new(*p.Container)
			p.Container.ReadOnlyMounts, p.Container.SeededMounts = nil, nil
		}
		if !app.Child.Trusted {
			if p.Command, p.KeepEntrypoint = nil, false; len(p.Check.Command) > 0 {
				p.Check = cluster.Check{Kind: cluster.CheckImage}
			}
		}
		d.Processes[t] = p
	}
	if !app.Child.Trusted {
		delete(d.Processes, cluster.ProcessRelease)
	}
	return d
}

// checkReviewService refuses the review app of a Compose service if it lacks a secret of the service's commands, because
// it would run with a password that anyone can guess.
func checkReviewService(st *cluster.State, app *cluster.App) error {
	parent := st.ParentRelease(app)
	if parent == nil || parent.Declaration == nil || !app.Child.Trusted {
		return nil
	}
	for _, t := range slices.Sorted(maps.Keys(parent.Declaration.Processes)) {
		p := parent.Declaration.Processes[t]
		for _, key := range cluster.References(strings.Join(slices.Concat(p.Command, p.Check.Command), " ")) {
			if _, set := app.Config[key]; !set {
				return cluster.NotFound("config_key", "a command of %s needs the variable %s", parent.App, key).
					Because("the review app neither inherits it nor has it in [review] env of paas.toml").
					WithHint("set it there, or inherit it: paas reviews on --inherit " + key + " -a " + string(parent.App))
			}
		}
	}
	return nil
}

// fitReview gives a review app one replica of each process type that its parent runs. A pull request can change
// paas.toml, so sizes are limited to the parent's, and constraints are the parent's.
func fitReview(st *cluster.State, app *cluster.App, made *builder.Result) {
	parent, err := st.App(app.Child.Parent)
	if err != nil {
		return // the release will be refused
	}
	current := cmp.Or(st.ParentRelease(app), &cluster.Release{})
	manual := maps.Clone(st.ManualSettingsOf(parent))
	maps.DeleteFunc(manual, func(_ cluster.ProcessType, m cluster.ManualSettings) bool { return m.Job != nil }) // nothing is scheduled here
	applyManualSettings(made, manual)
	made.Canary, made.DeployBranch, made.Formation = nil, "", map[cluster.ProcessType]int{}
	for t, p := range made.Processes {
		limit, known := current.Processes[t]
		if known && parent.Scaled(t) > 0 {
			made.Formation[t] = 1
		} else if !known {
			limit = current.Processes[cluster.ProcessWeb]
		}
		p.MemoryBytes = min(p.MemoryBytes, cmp.Or(limit.MemoryBytes, cluster.DefaultMemoryBytes))
		p.ReservedBytes = min(p.ReservedBytes, p.MemoryBytes)
		p.CPUMilli, p.CPUReserved = cluster.DefaultCPUMilli, false
		p.Constraints, p.Autoscale, p.Traffic, p.Manual = limit.Constraints, nil, nil, nil
		made.Processes[t] = p
	}
}

// seedLines is the number of output lines that explain a failed seed command.
const seedLines = 20

// seed runs a review app's seed command, unless it has succeeded before. seed may be nil.
func (d *Deployer) seed(ctx context.Context, r *control.Report, name cluster.AppName, seed *cluster.Process) error {
	st, app, err := d.FindApp(ctx, name)
	if err != nil || seed == nil || app.Child.Seeded {
		return err
	}
	rel, err := st.Release(name, app.Current)
	if err != nil {
		return err
	}
	r.Step("Running the seed command")
	process, web := *seed, rel.Processes[cluster.ProcessWeb]
	if rel.Declaration != nil {
		web = rel.Processes[rel.Declaration.Type()]
	}
	process.MemoryBytes, process.Constraints = max(process.MemoryBytes, web.MemoryBytes), web.Constraints
	var last []string
	lines := &control.LineWriter{Line: func(line string) {
		r.Line(line)
		last = append(last[max(0, len(last)+1-seedLines):], line)
	}}
	limited, cancel := context.WithTimeout(ctx, releaseTime)
	defer cancel()
	code, err := d.releaser.runOnce(limited, rel, "seed", process, lines)
	lines.Flush()
	failed := cluster.Errorf(cluster.KindRolloutFailed, "review.seed", "the seed command failed").
		WithHint("see its output: paas logs -a " + string(name))
	if err != nil {
		return failed.Because("%s", control.ErrorLine(err)).Wrap(err)
	} else if code != 0 {
		return &loggedError{failed.Because("it exited with code %d", code), last}
	}
	_, err = d.Store.Propose(ctx, command.ConfigureChild{By: d.By(ctx), App: name, Seeded: true})
	return err
}
