package releaseplan

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"paas/api"
	"paas/builder"
	"paas/cluster"
	"paas/store/command"
)

// An Artifact is an image with the settings of its source, ready to be released in one app.
type Artifact struct {
	*builder.Result
	// Defaults are the sealed variables that the release sets unless the app has them.
	Defaults map[string]cluster.Secret

	// The other fields are those of cluster.Release, and tell where the image comes from.
	Build        cluster.BuildID
	Commit       string
	CommitInfo   *cluster.CommitInfo
	Pushed       bool
	Prebuilt     string
	PromotedFrom cluster.AppName
	Origin       *cluster.Origin
}

// A Plan is a release that has not been made yet, with its preview.
type Plan struct {
	api.Preview
	// Before has the commands that precede the release. If there are any, plan again after them, because the release
	// refers to the IDs of new volumes.
	Before []command.Command
	// Command is nil if there is nothing to release.
	Command *command.CreateRelease
	// Steps are reported before the rollout, and Advice after it has succeeded.
	Steps  []string
	Advice cluster.Fixes
}

func (p *Plan) warn(format string, args ...any) {
	p.Warnings = append(p.Warnings, fmt.Sprintf(format, args...))
}

// PlanRelease plans the release of a in app. It returns the error with which the store would refuse it.
func PlanRelease(st *cluster.State, app *cluster.App, a Artifact, o Overrides) (*Plan, error) {
	p, current := &Plan{Preview: api.Preview{App: app.Name}}, currentRelease(st, app)
	o, err := o.Complete(st, app)
	if err != nil || o.IfNewer && alreadyRuns(current, a) {
		return p, err
	}
	if app.Service == nil { // a database has exactly the settings of its recipe
		a.Result = p.adapt(st, app, *a.Result, o)
	}
	if !app.IsReview() { // a review app has no volumes
		if err := p.mountImageVolumes(st, app, &o, a.Volumes); err != nil {
			return nil, err
		}
	}
	p.keepSettings(app, a, o)
	p.Before = append(p.Before, gitSettings(o.By, app, a.Result)...)
	if p.Command, err = releaseCommand(st, app, a, o); err != nil {
		return nil, err
	}
	after, effects, err := command.Try(st, append(slices.Clone(p.Before), *p.Command)...)
	if err != nil {
		return nil, err
	}
	preview := Describe(st, after, app.Name)
	gate, warnings, err := DescribeGate(st, *p.Command)
	if err != nil {
		return nil, err
	}
	preview.Effects, preview.Moves = effects, api.MovesOf(effects)
	preview.Changes, preview.Warnings = append(preview.Changes, gate...), slices.Concat(p.Warnings, warnings, preview.Warnings)
	preview.Fixes = slices.Concat(p.Fixes, preview.Fixes)
	p.Preview, p.Advice = *preview, replicaAdvice(command.Settled(after, app.Name), app, preview.Release)
	return p, nil
}

// adapt returns the settings of a source as they apply to the app and the cluster.
func (p *Plan) adapt(st *cluster.State, app *cluster.App, made builder.Result, o Overrides) *builder.Result {
	made.Processes = cluster.CloneConfig(made.Processes)
	if o.Declaration != nil {
		if o.IfLatest == nil && len(made.Processes) > 1 {
			p.warn("the app is a Compose service, so its file defines its processes; the others of the source are ignored")
		}
		current := currentRelease(st, app)
		declare(st, o.Declaration, current, &made)
		if o.Declaration == current.Declaration {
			made.Declared = nil // only an apply of the file replaces what a command has set
		}
	} else if st.IsElastic(app) {
		applyElasticDefaults(st, &made)
	}
	p.dropUnsupported(st, made.Processes)
	if app.IsReview() {
		fitReview(st, app, &made)
	}
	dropped := applyManualSettings(&made, o.Declaration, manualSettings(st, app, o.Settings))
	p.Warnings = slices.Concat(p.Warnings, dropped, sizeWarnings(made.Processes))
	p.Warn(slices.Concat(architectureWarnings(st, &made), volumeWarnings(st, app.Name, &made, o))...)
	return &made
}

func releaseCommand(st *cluster.State, app *cluster.App, a Artifact, o Overrides) (*command.CreateRelease, error) {
	canary, err := CanaryRequest(o.Canary, a.Canary)
	c := &command.CreateRelease{App: app.Name, Description: cmp.Or(o.Description, strings.TrimSpace(fmt.Sprintf("Deploy %.7s", a.Commit))),
		Image: a.Image, Variants: a.Variants, Processes: a.Processes, Rollout: a.Rollout, Canary: canary,
		DefaultConfig: a.Defaults, DefaultFormation: a.Formation,
		Build: a.Build, Commit: a.Commit, Pushed: a.Pushed, Prebuilt: a.Prebuilt, PromotedFrom: a.PromotedFrom, Origin: a.Origin}
	if st.Supports(cluster.LevelDelivery) {
		c.CommitInfo = a.CommitInfo
	}
	o.addTo(st, c)
	return c, err
}

// gitSettings returns the commands that store the settings of paas.toml for the app's repository.
func gitSettings(by command.By, app *cluster.App, made *builder.Result) (all []command.Command) {
	if b := made.DeployBranch; b != "" && b != app.DeployBranch {
		all = append(all, command.UpdateApp{By: by, Name: app.Name, DeployBranch: &b})
	}
	if days := made.GitRetentionDays; days != nil && (app.GitRetentionDays == nil || *app.GitRetentionDays != *days) {
		all = append(all, command.SetGitRetention{By: by, App: app.Name, Days: *days})
	}
	return all
}

// currentRelease returns the release that serves, or an empty one before the first.
func currentRelease(st *cluster.State, app *cluster.App) *cluster.Release {
	r, _ := st.Release(app.Name, app.Current)
	return cmp.Or(r, &cluster.Release{})
}
