package ui

import (
	"context"
	"net/http"
	"net/url"
	"strings"

	"paas/api"
	"paas/cluster"
)

func (d *Dashboard) gitHubRoutes() {
	d.page("GET /github", needs("show-github-app", showGitHubApp))
	d.formPage("/github/register", registerGitHubApp)
	d.mux.HandleFunc("GET "+api.GitHubCallbackPath, d.fromGitHub)
	d.page("GET /github/remove", needs("remove-github-app", askRemoveGitHubApp))
	d.action("/github/remove", removeGitHubApp)
}

// gitHubPage shows the App, the form for GitHub, or else the form that selects where to create the App.
type gitHubPage struct {
	App               *api.GitHubAppInfo
	Form              *api.GitHubManifest
	URL, Organization string
}

func (v *visit) gitHubView(body *gitHubPage) *view {
	page := v.clusterView("github", "GitHub App", "/builds")
	page.Command, page.Body = "paas source github create", body
	if body.App != nil {
		page.Command, page.Request = "paas source github", "/v1/github-app"
	}
	return page
}

func showGitHubApp(ctx context.Context, v *visit) (*view, error) {
	app, err := v.api.GitHubApp(ctx)
	if cluster.KindOf(err) == cluster.KindNotFound {
		query := v.request.URL.Query()
		return v.gitHubView(&gitHubPage{URL: query.Get("url"), Organization: query.Get("organization")}), nil
	}
	if err != nil {
		return nil, err
	}
	return v.gitHubView(&gitHubPage{App: app}), nil
}

// registerGitHubApp shows the form that posts the manifest to GitHub. The page needs its own Content-Security-Policy,
// so it must be the response to a form: the script would load a link's page into the present document.
func registerGitHubApp(ctx context.Context, v *visit) (*view, error) {
	field := func(name string) string { return strings.TrimSpace(v.request.PostFormValue(name)) }
	form, err := v.api.GitHubManifest(ctx, api.GitHubManifestRequest{URL: field("url"), Organization: field("organization"),
		Redirect: origin(v.request) + api.GitHubCallbackPath})
	if err != nil {
		return nil, err
	}
	action, err := url.Parse(form.Action)
	if err != nil {
		return nil, err
	}
	server := action.Scheme + "://" + action.Host
	page := v.gitHubView(&gitHubPage{Form: form, URL: server, Organization: field("organization")})
	page.formTarget = server
	return page, nil
}

// fromGitHub handles GitHub's redirect. It needs no form key, because the state is bound to the session.
func (d *Dashboard) fromGitHub(w http.ResponseWriter, r *http.Request) {
	v, err := d.visit(r)
	if err == nil {
		query := r.URL.Query()
		_, err = v.api.CreateGitHubApp(r.Context(), api.CreateGitHubApp{Code: cluster.Redacted(query.Get("code")), State: query.Get("state")})
	}
	if err != nil {
		d.fail(w, r, v, err)
		return
	}
	http.Redirect(w, r, "/github", http.StatusSeeOther)
}

func askRemoveGitHubApp(_ context.Context, v *visit) (*view, error) {
	return confirm(v.clusterView("", "GitHub App", "/builds"), &confirmation{Question: "Remove the GitHub App?",
		Text: []string{"The cluster deletes the App's credentials. Sources that use it stop deploying until there is another " +
			"one. Delete the App itself at GitHub."},
		Action: "/github/remove", Button: "Remove", Keep: "Cancel", Back: "/github", Risky: true},
		"paas source github remove"), nil
}

func removeGitHubApp(ctx context.Context, v *visit) (string, error) {
	return "/github", v.api.RemoveGitHubApp(ctx)
}
