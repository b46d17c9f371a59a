package deploys

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/cluster/format"
	"paas/ui/chart"
	"paas/ui/fixes"
	"paas/ui/health"
	"paas/ui/humanize"
	"paas/ui/logs"
	"paas/ui/web"
)

// deploy joins a build, the resulting release and its rollout. Any of them may be missing.
type deploy struct {
	ID      string // of the deployment, or of the build if there is none
	Build   *cluster.Build
	Rollout *cluster.Deployment
	Release *cluster.Release
}

func (d *deploy) begun() time.Time {
	if d.Build != nil {
		return d.Build.CreatedAt
	}
	return d.Rollout.CreatedAt
}

// ended returns the end time, or zero while the deploy is in progress.
func (d *deploy) ended() time.Time {
	if d.Rollout != nil {
		return d.Rollout.FinishedAt
	}
	return d.Build.FinishedAt
}

// state returns the deploy's condition and its label.
func (d *deploy) state() (health.Condition, string) {
	if d.Rollout == nil {
		switch d.Build.State {
		case cluster.BuildRunning:
			if d.Build.Queued {
				return health.Changing, "queued"
			}
			return health.Changing, "building"
		case cluster.BuildCancelled:
			return health.Off, "cancelled"
		case cluster.BuildFailed:
			return health.Broken, d.Build.FailureText()
		}
		return health.Healthy, "built"
	}
	switch d.Rollout.State {
	case cluster.DeploymentSucceeded:
		return health.Healthy, "succeeded"
	case cluster.DeploymentFailed:
		return health.Broken, "failed"
	case cluster.DeploymentCancelled:
		return health.Off, "cancelled"
	case cluster.DeploymentReleasing:
		return health.Changing, "running release command"
	}
	return health.Changing, "rolling out"
}

// deploysOf joins an app's builds and deployments, the newest first.
func deploysOf(builds []cluster.Build, rollouts []cluster.Deployment, releases []cluster.Release) []deploy {
	byID := map[cluster.BuildID]*cluster.Build{}
	for i := range builds {
		byID[builds[i].ID] = &builds[i]
	}
	byVersion := map[cluster.ReleaseVersion]*cluster.Release{}
	for i := range releases {
		byVersion[releases[i].Version] = &releases[i]
	}
	// Releases that change the configuration keep the image, and so the build, of an earlier
	// one: a build belongs to the first rollout after it.
	slices.SortFunc(rollouts, func(a, b cluster.Deployment) int { return a.CreatedAt.Compare(b.CreatedAt) })
	var out []deploy
	for i := range rollouts {
		r := byVersion[rollouts[i].Release]
		d := deploy{ID: string(rollouts[i].ID), Rollout: &rollouts[i], Release: r}
		if r != nil && r.Build != "" && r.RollbackOf == 0 {
			if b := byID[r.Build]; b != nil && !b.FinishedAt.After(rollouts[i].CreatedAt) &&
				(r.Rollout.Rehearse || rollouts[i].CreatedAt.Sub(b.FinishedAt) < time.Minute) {
				d.Build = b
				delete(byID, r.Build)
			}
		}
		out = append(out, d)
	}
	for _, b := range byID { // sorted below
		out = append(out, deploy{ID: string(b.ID), Build: b})
	}
	slices.SortFunc(out, func(a, b deploy) int { return cmp.Or(b.begun().Compare(a.begun()), strings.Compare(b.ID, a.ID)) })
	return out
}

// deployRow is a deploy in the list.
type deployRow struct {
	ID         string // "" for a release whose deployment is no longer stored
	Condition  health.Condition
	Word       string
	Text, By   string
	Release    string
	At         time.Time
	Took       string
	CommitInfo *cluster.CommitInfo // nil unless a commit was built
	// CanRollBack is set if the app can be rolled back to Release.
	CanRollBack bool
	// Queued makes the page poll, because a build may leave the queue without a change of the state.
	Queued bool
}

func rowOf(d *deploy, now time.Time) deployRow {
	r := deployRow{ID: d.ID, At: d.begun(), Queued: d.Build != nil && d.Build.Queued}
	r.Condition, r.Word = d.state()
	switch {
	case d.Release != nil:
		r.Text, r.By, r.Release = d.Release.Description, d.Release.CreatedBy, d.Release.Version.String()
		if d.Build != nil {
			r.CommitInfo = d.Release.CommitInfo
		}
	case d.Build != nil:
		r.Text, r.By = strings.TrimSuffix("Build of "+humanize.ShortCommit(d.Build.Commit), " of "), d.Build.CreatedBy
	default:
		r.Release = d.Rollout.Release.String()
	}
	if end := d.ended(); !end.IsZero() {
		r.Took = format.Elapsed(end.Sub(d.begun()))
	} else {
		r.Took = format.Elapsed(now.Sub(d.begun())) + " so far"
	}
	return r
}

type deployPage struct {
	App           *api.AppInfo
	Row           deployRow
	Heading, Line string
	Method        string
	Builders      []cluster.Builder
	Axis          []chart.Tick
	Now           string // position of the current time, as a percentage; "" when finished
	Bars          []bar
	Replicas      int // counts the bars of replicas, which come last
	Log           []string
	Unread        string // why the log is missing, if the server that has it does not respond
	Follow        string // the URL of a log that is still being written
	Cancel        bool
	Promote       bool // it is a canary
	Failure       string
	Fixes         fixes.Offer
	Crash         []logs.Row // the last lines of the replica that failed
	Output        []string   // of the release command
	Built         bool
	// DataRollback leads to the rollback of what the deployment did to the data, or is nil.
	DataRollback *web.Link
}

func showDeploy(ctx context.Context, v *web.Visit) (*web.View, error) {
	a, err := v.App(ctx)
	if err != nil {
		return nil, err
	}
	all, _, err := loadHistory(ctx, v, a.Name)
	if err != nil {
		return nil, err
	}
	id := v.Request.PathValue("id")
	i := slices.IndexFunc(all, func(d deploy) bool { return d.ID == id || d.Build != nil && string(d.Build.ID) == id })
	if i < 0 {
		return nil, cluster.NotFound("deployment", "deployment not found").WithHint("see the Deployments page")
	}
	d := &all[i]
	list, err := v.API.Processes(ctx, a.Name)
	if err != nil {
		return nil, err
	}
	p := deployPageOf(a, d, list, v.Now)
	at := fmt.Sprintf("/apps/%s/deploys/%s", a.Name, d.ID)
	if d.Build != nil {
		if d.Build.State == cluster.BuildRunning {
			p.Follow = at + "/log"
		} else if p.Log, err = BuildLog(ctx, v, d.Build); cluster.KindOf(err) == cluster.KindUnavailable {
			p.Unread = humanize.Sentence(err)
		} else if err != nil {
			return nil, err
		}
	}
	if r := d.Rollout; r != nil {
		p.DataRollback = dataRollbackOf(v, a, r)
		if r.State == cluster.DeploymentFailed {
			p.Crash = CrashLog(ctx, v, r)
		}
		if r.State.Ended() && !r.CommandAt.IsZero() {
			p.Output, _ = lastLines(func(w io.Writer) error { return v.API.ReleaseOutput(ctx, a.Name, r.Release, w) }) // it is optional
		}
	}
	if p.Row.Condition == health.Broken {
		p.Fixes = fixes.For(ctx, v, a.Name, d.ID)
	}
	page := v.AppView(a, "deploy", p.Row.Word, "/deploys")
	page.Command, page.Request, page.Body = "paas deployments -a "+string(a.Name), "/v1/apps/"+string(a.Name)+"/deployments", p
	if d.Rollout == nil && d.Build != nil {
		page.Command = fmt.Sprintf("paas builds log %s -a %s", d.Build.ID, a.Name)
		page.Request = fmt.Sprintf("/v1/apps/%s/builds/%s", a.Name, d.Build.ID)
	}
	return page, nil
}

func deployPageOf(a *api.AppInfo, d *deploy, list *api.ProcessList, now time.Time) *deployPage {
	p := &deployPage{App: a, Row: rowOf(d, now)}
	p.Cancel, p.Built = d.ended().IsZero() || d.Rollout == nil && d.Build.Resumable, d.Build != nil
	before := "The previous release keeps running."
	if a.Current == 0 {
		before = "The app has no release yet."
	}
	if d.Build != nil {
		p.Method, p.Builders = d.Build.Reason, d.Build.Builders
	}
	ready := 0
	if d.Rollout != nil {
		for i := range list.Allocations {
			x := &list.Allocations[i]
			if x.Release == d.Rollout.Release && x.Desired == cluster.DesiredRun && x.Healthy() {
				ready++
			}
		}
	}
	name := cmp.Or(p.Row.Release, "This build")
	switch p.Row.Condition {
	case health.Healthy:
		p.Heading, p.Line = name+" is live", "It took "+p.Row.Took+"."
		if d.Rollout == nil {
			p.Heading = "Image built"
		} else if a.Current != d.Rollout.Release {
			p.Heading = name + " was deployed and later replaced"
		} else if d.Rollout.Problem != "" {
			p.Heading, p.Line = a.Current.ResultText(d.Rollout.Problem), "The app's logs show the error."
		}
	case health.Broken:
		p.Heading, p.Line = "The "+d.Build.FailureText(), before
		if d.Rollout != nil {
			p.Heading = name + " " + d.Rollout.FailureText()
		}
	case health.Changing:
		p.Heading, p.Line = fmt.Sprintf("%s is rolling out: %d of %s", name, ready, humanize.Replicas(a.Wanted)),
			"Replicas get requests once they are healthy."
		if d.Rollout == nil && d.Build.Queued {
			p.Heading, p.Line = "Queued", "The build starts when a build node is free."
		} else if d.Rollout == nil {
			p.Heading, p.Line = "Building", "The rollout starts after the build."
		}
	default:
		p.Heading, p.Line = name+" was cancelled", before
	}
	if d.Rollout != nil && d.Rollout.Failure != nil {
		p.Failure = format.PlainText(d.Rollout.Failure.Message)
	} else if d.Build != nil {
		p.Failure = format.PlainText(d.Build.Failure)
	}
	p.describeCanary(a, d)
	p.draw(d, list, now)
	return p
}

// deployAgain retries a failed release.
func deployAgain(ctx context.Context, v *web.Visit) (string, error) {
	app := cluster.AppName(v.Request.PathValue("app"))
	version, err := releaseOf(v.Request.PostFormValue("release"))
	if err != nil {
		return "", err
	}
	res, err := v.API.Rollback(ctx, app, api.Rollback{To: version, Again: true})
	if err != nil {
		return "", err
	}
	return fmt.Sprintf("/apps/%s/deploys/%s", app, res.Deployment), nil
}

func cancelDeploy(ctx context.Context, v *web.Visit) (string, error) {
	app, id := cluster.AppName(v.Request.PathValue("app")), v.Request.PathValue("id")
	to := fmt.Sprintf("/apps/%s/deploys/%s", app, id)
	if strings.HasPrefix(id, "b-") {
		return to, v.API.CancelBuild(ctx, app, cluster.BuildID(id))
	}
	return to, v.API.CancelDeployment(ctx, app, cluster.DeploymentID(id))
}

// describeCanary adds the state or the result of a canary to the page.
func (p *deployPage) describeCanary(a *api.AppInfo, d *deploy) {
	switch {
	case d.Rollout == nil:
	case a.Canary != nil && a.Canary.Release == d.Rollout.Release:
		p.Promote = true
		p.Heading, p.Line = a.Canary.String(), a.Canary.String()+health.CanaryTime(a)
	case d.Rollout.Canary != "":
		p.Line += " Canary: " + format.PlainText(d.Rollout.Canary) + "."
	}
}

// promoteDeploy promotes a canary immediately.
func promoteDeploy(ctx context.Context, v *web.Visit) (string, error) {
	app, id := cluster.AppName(v.Request.PathValue("app")), v.Request.PathValue("id")
	return fmt.Sprintf("/apps/%s/deploys/%s", app, id), v.API.PromoteDeployment(ctx, app, cluster.DeploymentID(id))
}
