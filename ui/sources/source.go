package sources

import (
	"context"
	"fmt"

	"paas/api"
	"paas/cluster"
	"paas/ui/humanize"
	"paas/ui/web"
)

type sourcePage struct {
	App *api.AppInfo
	// Status is nil if the app has no source.
	Status    *api.SourceStatus
	GitHubApp bool
}

func showSource(ctx context.Context, v *web.Visit) (*web.View, error) {
	a, err := v.App(ctx)
	if err != nil {
		return nil, err
	}
	p := &sourcePage{App: a}
	if a.Source != nil {
		if p.Status, err = v.API.Source(ctx, a.Name); err != nil {
			return nil, err
		}
	}
	_, err = v.API.GitHubApp(ctx)
	if web.IgnoreForbidden(web.IgnoreNotFound(err)) != nil {
		return nil, err
	}
	p.GitHubApp = err == nil
	return v.AppView(a, "source", "Source", "/source").With("paas source -a "+string(a.Name), p), nil
}

// ReadSettings reads the fields "url" and "branch", and those of the template "repository-access".
func ReadSettings(f *web.Form) api.SourceSettings {
	return api.SourceSettings{Branch: f.Text("branch"), GitHubApp: f.Checked("github-app"), RepositoryAccess: api.RepositoryAccess{
		URL: f.Text("url"), Token: cluster.Redacted(f.Text("token")), Username: f.Text("username"), CA: f.Text("ca")}}
}

// DescribeSetup adds the warnings of a new source to o, and the webhook if the user has to create it.
func DescribeSetup(o *web.Outcome, setup *api.SourceSetup) {
	for _, w := range setup.Warnings {
		o.Notes = append(o.Notes, humanize.Capital(w))
	}
	if setup.HookSecret != "" {
		o.Notes = append(o.Notes, "paas polls the repository for new commits. To deploy them sooner, add this webhook to it.")
		o.Values = append(o.Values, web.Value{ID: "hook", Title: "Webhook URL", Text: setup.HookURL},
			web.Value{ID: "secret", Title: "Webhook secret", Text: setup.HookSecret.Reveal(), Once: true})
	}
}

func setSource(ctx context.Context, v *web.Visit) (*web.View, error) {
	a, err := v.App(ctx)
	if err != nil {
		return nil, err
	}
	in := ReadSettings(v.Form())
	in.After = new(append([]string{}, v.Form().Lines("after")...))
	setup, err := v.API.SetSource(ctx, a.Name, in)
	if err != nil {
		return nil, err
	}
	o := &web.Outcome{Heading: fmt.Sprintf("%s follows %s", a.Name, setup.Activity.Branch), Line: "Each new commit is deployed.",
		Links: []web.Link{{Address: v.AppPath(""), Name: "View app"}}}
	if setup.Source.Paused {
		o.Line = "Deploys on push are still paused."
	}
	DescribeSetup(o, setup)
	return web.OutcomeView(v.AppView(a, "", "Source", "/source"), o, "paas source set URL -a "+string(a.Name)), nil
}

// controlSource checks the branch now, or pauses or resumes its deploys.
func controlSource(ctx context.Context, v *web.Visit) (to string, err error) {
	if action := v.Form().Text("action"); action == "pause" || action == "resume" {
		_, err = v.API.UpdateSource(ctx, v.AppName(), api.SourceUpdate{Paused: action == "pause"})
	} else {
		_, err = v.API.CheckSource(ctx, v.AppName())
	}
	return v.AppPath("/source"), err
}

// ask returns the handler of a page that confirms a removal in an app. The form is posted to the page's own URL.
func ask(under, question, effect, button, command string) web.PageFunc {
	return func(ctx context.Context, v *web.Visit) (*web.View, error) {
		a, err := v.App(ctx)
		if err != nil {
			return nil, err
		}
		return web.Confirm(v.AppView(a, "", "", under), &web.Confirmation{Question: question, Text: []string{effect},
			Action: v.Request.URL.RequestURI(), Button: button, Keep: "Cancel", Back: v.AppPath(under), Risky: true},
			command+" -a "+string(a.Name)), nil
	}
}

func removeSource(ctx context.Context, v *web.Visit) (string, error) {
	return v.AppPath("/source"), v.API.RemoveSource(ctx, v.AppName())
}
