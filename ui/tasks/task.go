package tasks

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"paas/api"
	"paas/cluster"
	"paas/cluster/format"
	"paas/services/query"
	"paas/ui/advice"
	"paas/ui/fixes"
	"paas/ui/health"
	"paas/ui/humanize"
	"paas/ui/web"
)

type taskPage struct {
	Task    *api.TaskInfo
	Heading string
	Lines   []line
	// Deployments links to the pages that have the whole logs, and that promote a canary.
	Deployments []web.Link
	// Outcome is nil while the task runs.
	Outcome *web.Outcome
	Fixes   fixes.Offer
}

// line is a line of progress.
type line struct{ Class, Text string }

func showTask(ctx context.Context, v *web.Visit) (*web.View, error) {
	t, err := v.API.Task(ctx, cluster.TaskID(v.Request.PathValue("id")))
	if err != nil {
		return nil, err
	}
	step, w := currentStep(t)
	page := v.ClusterView("task", w.running, "/")
	var a *api.AppInfo // nil for a project, and while a new database does not exist
	if step.App != "" {
		if a, err = v.API.App(ctx, step.App); err == nil {
			page = v.AppView(a, "task", w.running, w.page)
		} else {
			a = nil
			if web.IgnoreForbidden(web.IgnoreNotFound(err)) != nil {
				return nil, err
			}
		}
	}
	p := pageOf(t, a, page.Here)
	if step, _ := currentStep(t); step.Kind == "project" && step.Action == "clone" && t.State == cluster.TaskSucceeded && len(t.Deployments) > 0 {
		if copied, err := v.API.App(ctx, t.Deployments[0].App); err == nil && copied.Project != nil { // it may be gone
			p.Outcome.Links[0].Address = "/projects/" + string(copied.Project.Name)
		}
	}
	if t.State == cluster.TaskFailed && len(t.Deployments) == 1 {
		res := t.Deployments[0]
		if p.Fixes = fixes.For(ctx, v, res.App, cmp.Or(string(res.Deployment), string(res.Build))); p.Fixes.Buttons != nil {
			p.Outcome.Links = nil                                 // a button leads to the log
			if res.Deployment != "" && len(p.Fixes.Buttons) > 1 { // its hint has the same fixes as commands
				p.Outcome.Hint = fixes.InCode(a)
			}
		} else if a != nil && res.Release != 0 && a.Latest > res.Release {
			p.Outcome.Hint = cluster.Fixes{{Text: a.Latest.String() + " was deployed since."}}
		}
	}
	page.Request, page.Body = "/v1/tasks/"+string(t.ID), p
	return page, nil
}

func cancelTask(ctx context.Context, v *web.Visit) (string, error) {
	err := v.API.CancelTask(ctx, cluster.TaskID(v.Request.PathValue("id")))
	return strings.TrimSuffix(v.Request.URL.EscapedPath(), "/cancel"), err
}

// pageOf describes a task. a is the app of its current step, or nil, and back the page that the step belongs to.
func pageOf(t *api.TaskInfo, a *api.AppInfo, back string) *taskPage {
	p := &taskPage{Task: t, Heading: Title(t), Lines: linesOf(shownOf(t.Output))}
	for _, res := range t.Deployments {
		link := web.Link{Name: "View deployment",
			Address: fmt.Sprintf("/apps/%s/deploys/%s", res.App, cmp.Or(string(res.Deployment), string(res.Build)))}
		if len(t.Deployments) > 1 {
			link.Name += " of " + string(res.App)
		}
		p.Deployments = append(p.Deployments, link)
	}
	switch t.State {
	case cluster.TaskSucceeded:
		p.Outcome = successOf(t, a, back)
	case cluster.TaskFailed, cluster.TaskCancelled:
		p.Outcome = failureOf(t)
		p.Outcome.Links = append(slices.Clone(p.Deployments), web.Link{Address: back, Name: "Back"})
	}
	return p
}

func successOf(t *api.TaskInfo, a *api.AppInfo, back string) *web.Outcome {
	step, w := currentStep(t)
	o := &web.Outcome{Heading: w.done, Line: w.line, Notes: t.Notes, Links: []web.Link{{Address: back, Name: "Continue"}}}
	for _, p := range t.Output {
		if p.Kind == api.ProgressWarning {
			if note := humanize.Capital(advice.Text(p.Text, p.Fix.List())); !slices.Contains(o.Notes, note) {
				o.Notes = append(o.Notes, note)
			}
		}
	}
	site := func(url string) web.Link {
		return web.Link{Address: url, Name: strings.TrimPrefix(url, "https://") + " ↗"}
	}
	switch {
	case a != nil && (step.Kind == "deploy" || step.Kind == "link" && len(t.Deployments) > 0):
		if step.Kind == "link" {
			o.Heading, o.Line = string(a.Name)+" is live", w.done+", and "+w.line
		}
		o.Links = []web.Link{{Address: "/apps/" + string(a.Name), Name: "View app"}}
		if len(t.Deployments) > 0 && t.Deployments[0].Release != 0 {
			release := t.Deployments[0].Release
			o.Heading += " on " + release.String()
			if a.Canary != nil && a.Canary.Release == release {
				o.Heading = a.Canary.String()
			} else if a.Current != release {
				o.Heading = release.String() + " was deployed and later replaced"
			} else if problem := t.Deployments[0].Problem; problem != "" {
				o.Heading = release.ResultText(problem)
				if a.Last != nil && a.Last.Release == release {
					o.Excerpt = a.Last.Excerpt()
				}
			}
		}
		if a.Release != nil && a.Release.Processes[cluster.ProcessWeb].Port != 0 {
			_, url := health.Site(a)
			o.Links = append(o.Links, site(url))
		}
	case step.Kind == "rollback" && len(t.Deployments) > 0:
		o.Links = append(o.Links, web.Link{Address: back + "/" + string(t.Deployments[0].Deployment), Name: "View deployment"})
	case step.Kind == "database":
		o.Links = []web.Link{{Address: back, Name: "Link apps"}, {Address: "/apps/" + string(step.App) + "/terminal", Name: "Open console"}}
		if step.Name != "" {
			o.Links[0] = web.Link{Address: back + "?from=" + step.Name, Name: "Move apps to it"}
			if a != nil && a.Service != nil && query.For(a.Service.Kind) != nil {
				o.Notes = append(o.Notes, "To bring back only a few rows, look them up on the copy's Data page, and insert them in the console of "+step.Name+".")
				o.Links = []web.Link{o.Links[0], {Address: "/apps/" + string(step.App) + "/data", Name: "Browse its data"},
					{Address: "/apps/" + step.Name + "/terminal", Name: "Open the console of " + step.Name}}
			}
		}
	case step.Kind == "project":
		o.Links[0].Address = "/projects/" + step.Name
		if step.Action == "clone" { // the step names the source
			o.Links[0].Address += "/environments"
		}
		for _, res := range t.Deployments {
			if strings.Contains(res.URL, "://") {
				o.Links = append(o.Links, site(res.URL), web.Link{Address: "/apps/" + string(res.App) + "/config", Name: "Variables of " + string(res.App)})
			}
		}
	}
	return o
}

func failureOf(t *api.TaskInfo) *web.Outcome {
	o := &web.Outcome{Heading: "The task was cancelled", Line: Title(t) + " was cancelled by " + t.CancelledBy + ". Completed changes are kept."}
	if step, _ := currentStep(t); len(t.Steps) == 1 && (step.Kind == "copy" || step.Kind == "rollback" || step.Kind == "rehearsal") {
		o.Line = Title(t) + " was cancelled by " + t.CancelledBy + ". The data is unchanged."
	}
	if e := t.Error; e != nil {
		o = &web.Outcome{Failed: true, Heading: humanize.Capital(e.Message), Line: humanize.Capital(e.Reason), Hint: e.AllFixes(),
			Excerpt: e.Excerpt}
	}
	if i := slices.IndexFunc(t.Output, func(p api.Progress) bool { return len(p.Log) > 0 }); i >= 0 && o.Excerpt == nil {
		for _, text := range t.Output[i].Log {
			o.Output = append(o.Output, format.PlainText(text))
		}
	}
	for _, step := range t.Steps[:min(t.Step, len(t.Steps))] {
		if step.Kind == "database" {
			o.Notes = append(o.Notes, fmt.Sprintf("Database %s was created, and is kept.", step.App))
		}
	}
	return o
}

// shownOf omits the details of builds, except for the last line while it shows the progress.
func shownOf(output []api.Progress) (shown []api.Progress) {
	var filter api.ProgressFilter
	for i, p := range output {
		p.Log = nil // the outcome has it
		if last := i == len(output)-1; p.Kind == api.ProgressInstance || last && (p.Transient || p.Kind == api.ProgressStep) {
			shown = append(shown, p)
			continue
		}
		shown = append(shown, filter.Pass(p)...)
	}
	return shown
}

func linesOf(output []api.Progress) (lines []line) {
	for i, p := range output {
		if p.Kind == api.ProgressWaiting && i < len(output)-1 { // it holds only until the next report
			continue
		}
		if p.Fix != nil && len(p.Fix.Flags) > 0 {
			p.Text = advice.Plain(advice.Of(p.Fix.List()))
		}
		p.Text = advice.Text(p.Text, p.Fix.List())
		l := line{Text: p.Text}
		switch n := p.Instance; {
		case p.Kind == api.ProgressStep:
			l.Class = "cut"
		case p.Kind == api.ProgressWarning:
			l = line{"w", "Warning: " + p.Text}
		case n != nil && n.Desired != cluster.DesiredRun:
			l.Text = fmt.Sprintf("%s on %s: %s (%s)", n.Name, n.Node, n.Word(), n.Release)
		case n != nil:
			l.Text = strings.TrimSuffix(fmt.Sprintf("%s on %s: %s, %s", n.Name, n.Node, n.Word(), n.Reason), ", ")
		}
		if l.Text = format.PlainText(l.Text); l.Text != "" && p.Kind != api.ProgressFailed {
			lines = append(lines, l)
		}
	}
	return slices.Compact(lines)
}
