package deploys

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"paas/api"
	"paas/cluster"
	"paas/ui/web"
)

// DeployFunc deploys an app, and reports its progress.
type DeployFunc func(ctx context.Context, report func(api.Progress)) (*api.DeployResult, error)

// Deployed returns the outcome of a successful deploy.
func Deployed(ctx context.Context, v *web.Visit, name cluster.AppName) (*web.Outcome, error) {
	a, err := v.API.App(ctx, name)
	if err != nil {
		return nil, err
	}
	o := &web.Outcome{Heading: fmt.Sprintf("%s is live on %s", a.Name, a.Current),
		Links: []web.Link{{Address: "/apps/" + string(a.Name), Name: "View app"}}}
	if a.Canary != nil {
		o.Heading = a.Canary.String()
	}
	if a.Release != nil && a.Release.Processes[cluster.ProcessWeb].Port != 0 {
		o.Links = append(o.Links, web.Link{Address: a.URL, Name: strings.TrimPrefix(a.URL, "https://") + " ↗"})
	}
	return o, nil
}

// deployTask returns the task that runs a deploy of a.
func deployTask(v *web.Visit, a *api.AppInfo, command string, run DeployFunc) *web.Task {
	return &web.Task{Page: v.AppView(a, "", "", "/deploys").With(command+" -a "+string(a.Name), nil), Heading: "Deploying " + string(a.Name),
		Back: v.AppPath(""), Run: func(ctx context.Context, report func(api.Progress)) (*web.Outcome, error) {
			if _, err := run(ctx, report); err != nil {
				return nil, err
			}
			return Deployed(ctx, v, a.Name)
		}}
}

type startPage struct {
	App *api.AppInfo
	// Others are the apps whose current release the user may promote.
	Others []api.AppSummary
}

func showStart(ctx context.Context, v *web.Visit) (*web.View, error) {
	a, err := v.App(ctx)
	if err != nil {
		return nil, err
	}
	all, err := v.AppSummaries(ctx, api.AppQuery{})
	if err != nil {
		return nil, err
	}
	others := slices.DeleteFunc(all, func(o api.AppSummary) bool {
		return o.Name == a.Name || o.Current == 0 || o.Service != nil || !v.May("promote", o.Name)
	})
	return v.AppView(a, "start", "Deploy", "/deploys").With("paas deploy -a "+string(a.Name), &startPage{a, others}), nil
}

// start deploys a Git ref, an image, or the release of another app.
func start(ctx context.Context, v *web.Visit) (*web.Task, error) {
	a, err := v.App(ctx)
	if err != nil {
		return nil, err
	}
	f, canary := v.Form(), ""
	if f.Text("canary") != "" {
		canary = fmt.Sprintf("%d%%", f.Int("canary", "Canary"))
	}
	switch f.Text("kind") {
	case "git":
		in := api.DeployGit{RepositoryAccess: api.RepositoryAccess{URL: f.Text("url"), Token: cluster.Redacted(f.Text("token"))},
			Ref: f.Text("ref"), Canary: canary, Fresh: f.Checked("fresh")}
		return deployTask(v, a, "paas deploy URL", func(ctx context.Context, report func(api.Progress)) (*api.DeployResult, error) {
			return v.API.DeployGit(ctx, a.Name, in, report)
		}), f.Err()
	case "image":
		in := api.DeployImage{Image: f.Text("image"), Canary: canary, Fresh: f.Checked("fresh")}
		return deployTask(v, a, "paas deploy --image IMAGE", func(ctx context.Context, report func(api.Progress)) (*api.DeployResult, error) {
			return v.API.DeployImage(ctx, a.Name, in, report)
		}), f.Err()
	}
	in := api.Promote{From: cluster.AppName(f.Text("from")), Canary: canary, Anyway: f.Checked("anyway")}
	task := deployTask(v, a, "", func(ctx context.Context, report func(api.Progress)) (*api.DeployResult, error) {
		return v.API.Promote(ctx, a.Name, in, report)
	})
	task.Page.Command = fmt.Sprintf("paas promote %s %s", in.From, a.Name)
	return task, f.Err()
}

// redeployment is a way to deploy an app again.
type redeployment uint8

const (
	fromSource redeployment = iota // the newest commit of its Git source
	retry                          // the release that failed
	rebuild                        // the stored source of the current release, or else its image
)

// redeploymentOf returns how an app is deployed again, with an explanation and the equivalent command.
func redeploymentOf(a *api.AppInfo) (way redeployment, effect, command string) {
	switch {
	case a.Source != nil:
		return fromSource, "This builds the newest commit of " + a.Source.URL + ", and rolls it out.", "paas deploy URL"
	case a.Current == 0 && a.Last != nil:
		return retry, "This rolls " + a.Last.Release.String() + " out again, with the current config.", "paas deployments"
	}
	return rebuild, "This builds the current release again on the newest base images, and rolls it out. If the image is the " +
		"same, or the source is not stored, the replicas are restarted instead.", "paas rebuild"
}

func askRedeploy(ctx context.Context, v *web.Visit) (*web.View, error) {
	a, err := v.App(ctx)
	if err != nil {
		return nil, err
	}
	_, effect, command := redeploymentOf(a)
	warning := ""
	if s := a.Source; s != nil && (s.Paused || len(s.After) > 0) {
		warning = "This deploys the commit even if its CI checks have not passed, or deploys on push are paused."
	}
	return web.Confirm(v.AppView(a, "", "Redeploy", "/deploys"), &web.Confirmation{Warning: warning, Question: "Redeploy " + string(a.Name) + "?",
		Text: []string{effect}, Action: v.AppPath("/redeploy"), Button: "Redeploy", Keep: "Cancel", Back: v.AppPath("")},
		command+" -a "+string(a.Name)), nil
}

func redeploy(ctx context.Context, v *web.Visit) (*web.Task, error) {
	a, err := v.App(ctx)
	if err != nil {
		return nil, err
	}
	way, _, command := redeploymentOf(a)
	return deployTask(v, a, command, func(ctx context.Context, report func(api.Progress)) (*api.DeployResult, error) {
		switch way {
		case fromSource:
			return v.API.DeployGit(ctx, a.Name, api.DeployGit{RepositoryAccess: api.RepositoryAccess{URL: a.Source.URL}}, report)
		case retry:
			res, err := v.API.Rollback(ctx, a.Name, api.Rollback{To: a.Last.Release, Again: true})
			if err != nil {
				return nil, err
			}
			return res, v.Watch(ctx, res, report)
		}
		res, err := v.API.Rebuild(ctx, a.Name, api.Rebuild{}, report)
		if err != nil && web.CodeOf(err) != api.CodeSourceNotKept || err == nil && res.Release != 0 {
			return res, err
		}
		web.Step(report, "Restarting %s", a.Current)
		if err := v.API.Restart(ctx, a.Name, api.Restart{}); err != nil {
			return nil, err
		}
		return res, v.API.Settle(ctx, a.Name, nil, report)
	}), nil
}
