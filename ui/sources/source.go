package sources

import (
	"context"
	"fmt"

	"paas/api"
	"paas/cluster"
	"paas/ui/advice"
	"paas/ui/humanize"
	"paas/ui/web"
)

type sourcePage struct {
	web.Subject
	// Status is nil without a source.
	Status    *api.SourceStatus
	Branch    string
	GitHubApp bool
	// Held and Commits are those of a project.
	Held    *heldCommit
	Commits []commitRow
}

// load reads the source, if there is one.
func (p *sourcePage) load(ctx context.Context, v *web.Visit) (err error) {
	switch {
	case p.App != nil:
		p.Branch = p.App.DeployBranch
		if p.App.Source != nil {
			p.Status, err = v.API.For(v.Unit()).Source(ctx)
		}
	case p.Project.Repository != "":
		if p.Status, err = v.API.For(v.Unit()).Source(ctx); err == nil {
			p.Branch, p.Held = p.Status.Activity.Branch, loadHeld(ctx, v, p.Project, p.Status)
			p.Commits, err = loadCommits(ctx, v, p.Project, p.Status.Source.Last)
		}
	default:
		err = v.NeedInProject("get-project-source", &p.Project.ProjectSummary) // the source is hidden otherwise
	}
	return err
}

func showSource(ctx context.Context, v *web.Visit) (*web.View, error) {
	s, err := v.Subject(ctx)
	if err != nil {
		return nil, err
	}
	p := &sourcePage{Subject: s}
	if err := p.load(ctx, v); err != nil {
		return nil, err
	}
	_, err = v.API.GitHubApp(ctx)
	if web.IgnoreForbidden(web.IgnoreNotFound(err)) != nil {
		return nil, err
	}
	p.GitHubApp = err == nil
	return v.SubjectView(s, "source", "Source", "/source").With("paas source "+s.Unit.Flag(), p), nil
}

// ReadSettings reads the fields "url" and "branch", and those of the template "repository-access".
func ReadSettings(f *web.Form) api.SourceSettings {
	return api.SourceSettings{Branch: f.Text("branch"), GitHubApp: f.Checked("github-app"), RepositoryAccess: api.RepositoryAccess{
		URL: f.Text("url"), Token: cluster.Redacted(f.Text("token")), Username: f.Text("username"), CA: f.Text("ca")}}
}

// DescribeSetup adds the warnings of a new source to o, and the webhook if the user has to create it.
func DescribeSetup(o *web.Outcome, setup *api.SourceSetup) {
	for _, w := range setup.Warnings {
		o.Notes = append(o.Notes, humanize.Capital(advice.Text(w, setup.Fixes)))
	}
	if setup.HookSecret != "" {
		o.Notes = append(o.Notes, "paas polls the repository for new commits. To deploy them sooner, add this webhook to it.")
		o.Values = append(o.Values, web.Value{ID: "hook", Title: "Webhook URL", Text: setup.HookURL},
			web.Value{ID: "secret", Title: "Webhook secret", Text: setup.HookSecret.Reveal(), Once: true})
	}
}

func setSource(ctx context.Context, v *web.Visit) (*web.View, error) {
	s, err := v.Subject(ctx)
	if err != nil {
		return nil, err
	}
	in := ReadSettings(v.Form())
	in.After = new(append([]string{}, v.Form().Lines("after")...))
	view := "View app"
	if s.Project != nil {
		in.Files, view = new(append([]string{}, v.Form().List("files")...)), "View project"
	}
	setup, err := v.API.For(v.Unit()).SetSource(ctx, in)
	if err != nil {
		return nil, err
	}
	o := &web.Outcome{Heading: fmt.Sprintf("%s follows %s", s.Unit.Name(), setup.Activity.Branch), Line: "Each new commit is deployed.",
		Links: []web.Link{{Address: v.UnitPath(""), Name: view}}}
	if setup.Source.Paused {
		o.Line = "Deploys on push are still paused."
	}
	DescribeSetup(o, setup)
	return web.OutcomeView(v.SubjectView(s, "", "Source", "/source"), o, "paas source set URL "+s.Unit.Flag()), nil
}

// controlSource checks the branch now, or pauses or resumes its deploys.
func controlSource(ctx context.Context, v *web.Visit) (to string, err error) {
	if action := v.Form().Text("action"); action == "pause" || action == "resume" {
		_, err = v.API.For(v.Unit()).UpdateSource(ctx, api.SourceUpdate{Paused: action == "pause"})
	} else {
		_, err = v.API.For(v.Unit()).CheckSource(ctx)
	}
	return v.UnitPath("/source"), err
}

// ask returns the handler of a page that confirms a removal in an app or a project. The form is posted to the page's own URL.
func ask(under, question, effect, button, command string) web.PageFunc {
	return func(ctx context.Context, v *web.Visit) (*web.View, error) {
		s, err := v.Subject(ctx)
		if err != nil {
			return nil, err
		}
		return web.Confirm(v.SubjectView(s, "", "", under), &web.Confirmation{Question: question, Text: []string{effect},
			Action: v.Request.URL.RequestURI(), Button: button, Keep: "Cancel", Back: v.UnitPath(under), Risky: true},
			command+" "+s.Unit.Flag()), nil
	}
}

func removeSource(ctx context.Context, v *web.Visit) (string, error) {
	return v.UnitPath("/source"), v.API.For(v.Unit()).RemoveSource(ctx)
}
