package create

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/services"
	"paas/ui/advice"
	"paas/ui/fixes"
	"paas/ui/humanize"
	"paas/ui/sources"
	"paas/ui/web"
)

// listTime limits how long the form waits for GitHub's list of repositories.
const listTime = 5 * time.Second

// tokenPurpose, followed by a URL, binds an encrypted token to its repository.
const tokenPurpose = "token of "

type gitPage struct {
	GitHubApp bool
	// Repositories are those of the GitHub App, and Unlisted is the reason if they are missing.
	Repositories []string
	Unlisted     string
	Fields       fixes.Fields
	Problem      string
	// Found is nil before the repository is inspected.
	Found *api.Inspection
	// Kept has the hidden fields that carry the encrypted token, because a password field is never filled in.
	Kept map[string]string
}

func showGit(ctx context.Context, v *web.Visit) (*web.View, error) {
	app, err := v.API.GitHubApp(ctx)
	if web.IgnoreNotFound(err) != nil && cluster.KindOf(err) != cluster.KindForbidden { // a role in a project does not cover it
		return nil, err
	}
	p := &gitPage{GitHubApp: err == nil && app != nil}
	if p.GitHubApp {
		ctx, cancel := context.WithTimeout(ctx, listTime)
		defer cancel()
		if p.Repositories, err = v.API.GitHubRepositories(ctx); err != nil {
			p.Unlisted = "GitHub did not list the App's repositories. You can still enter a URL."
		}
	}
	return view(ctx, v, "new-git", "New app", "paas source set URL", p)
}

// readSource reads the repository of the form. One from the list uses the GitHub App.
func readSource(v *web.Visit, f *web.Form) api.SourceSettings {
	in := sources.ReadSettings(f)
	if chosen := f.Text("repository"); chosen != "" {
		if in.URL != "" && in.URL != chosen {
			f.Reject("Git URL", "empty if you choose a repository from the list")
		}
		in.URL, in.GitHubApp = chosen, true
	}
	if in.Token == "" && in.URL == f.Text("kept-url") { // a token goes only to the server that it was given for
		var err error
		if in.Token, err = v.Unseal(f.Text("kept-token"), tokenPurpose+in.URL); err != nil {
			f.Reject("Access token", "entered again")
		}
	}
	return in
}

// keepToken returns the hidden fields from which readSource reads the token of a repository.
func keepToken(v *web.Visit, in api.RepositoryAccess) (map[string]string, error) {
	sealed, err := v.Seal(in.Token, tokenPurpose+in.URL)
	return map[string]string{"kept-url": in.URL, "kept-token": sealed}, err
}

// inspectGit shows the form again, with what paas has detected.
func inspectGit(ctx context.Context, v *web.Visit) (*web.View, error) {
	f, typed := v.Form(), v.Request.PostForm
	f.MergeVariables()
	source := readSource(v, f)
	settings, err := fixes.ReadFields(f, fixes.Fields{})
	if err != nil {
		return nil, err
	}
	in := api.InspectRepository{RepositoryAccess: source.RepositoryAccess, GitHubApp: source.GitHubApp, Branch: source.Branch,
		Folder: cmp.Or(f.Text("use-folder"), f.Text("folder")), Build: settings.BuildChange}
	found, err := v.API.InspectRepository(ctx, in)
	if err != nil {
		return nil, err
	}
	page, err := showGit(ctx, v)
	if err != nil {
		return nil, err
	}
	suggested := strings.Join(found.Databases, " ")
	for _, kind := range found.Databases {
		if f.Text("suggested") != suggested { // otherwise the user has already chosen
			typed.Set(cmp.Or(map[string]string{"valkey": "cache", "mongodb": "documents"}[kind], "sql"), optionFor(page, kind, in.URL))
		}
		if recipe, err := services.Find(kind); err == nil {
			delete(found.Variables, recipe.Variable)
		}
	}
	set, _ := f.Variables() // Deploy reports a mistake
	maps.DeleteFunc(found.Variables, func(name, _ string) bool { return set[name] != "" })
	found.Folders = slices.DeleteFunc(found.Folders, func(dir string) bool { return dir == in.Folder })
	typed.Set("folder", in.Folder)
	p := page.Body.(*gitPage)
	if p.Kept, err = keepToken(v, in.RepositoryAccess); err != nil {
		return nil, err
	}
	p.Found, p.Kept["suggested"] = found, suggested
	page.Refill = typed
	return page, nil
}

// optionFor returns the option to suggest for a kind of database. That is an existing one only if an app of the same repository
// uses it, because the migrations of other code could damage its data.
func optionFor(page *web.View, kind, url string) string {
	for _, name := range page.Databases(kind) {
		if slices.ContainsFunc(page.Project.Apps, func(a api.AppInfo) bool {
			_, linked := a.LinkTo(name)
			return linked && a.Source != nil && a.Source.URL == url
		}) {
			return usePrefix + string(name)
		}
	}
	return kind
}

// fromGit keeps the token of an inspected repository in the form if the deployment is refused.
func fromGit(ctx context.Context, v *web.Visit) (string, error) {
	to, err := deployGit(ctx, v)
	f := v.Form()
	if _, known := errors.AsType[*cluster.Error](err); !known || f.Text("kept-token") == "" {
		return to, err
	}
	page, failed := showGit(ctx, v)
	if failed != nil {
		return "", err
	}
	p := page.Body.(*gitPage)
	if p.Kept, failed = keepToken(v, readSource(v, f).RepositoryAccess); failed != nil {
		return "", err
	}
	p.Problem = humanize.Sentence(err)
	page.Refill = v.Request.PostForm
	return "", &web.Rejected{Cause: err, Page: page}
}

func deployGit(ctx context.Context, v *web.Visit) (string, error) {
	f := v.Form()
	f.MergeVariables()
	in := readSource(v, f)
	n, err := readApp(v, f, in.URL)
	if err != nil {
		return "", err
	}
	if u, err := cluster.ParseSourceURL(in.URL); err == nil && u.Scheme == "ssh" {
		n.keep = true // the first attempt shows a deploy key, which belongs to this app
	}
	step := api.TaskStep{Source: true} // it resumes the source after the databases are linked
	if in.Paused, in.NoHook = true, !f.Checked("follow"); in.NoHook {
		step = api.TaskStep{Git: &api.DeployGit{RepositoryAccess: api.RepositoryAccess{URL: in.URL}}}
	}
	return n.deploy(ctx, v, step, func() (notes []string, err error) {
		setup, err := v.API.SetSource(ctx, n.name, in)
		if err != nil || in.NoHook {
			return nil, err
		}
		if setup.HookSecret != "" {
			notes = append(notes, "paas polls the repository for new commits. To deploy them sooner, add a webhook: "+
				"the Source page shows its URL and secret when you save its form.")
		}
		if in.Token != "" || in.GitHubApp { // without credentials, no webhook or commit status is expected
			for _, text := range setup.Warnings {
				notes = append(notes, humanize.Capital(advice.Text(text, setup.Fixes)))
			}
		}
		return notes, nil
	})
}
