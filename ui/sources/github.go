package sources

import (
	"context"
	"net/http"
	"net/url"
	"strings"

	"paas/api"
	"paas/cluster"
	"paas/ui/web"
)

// gitHubPage shows the App, the form for GitHub, or else the form that selects where to create the App.
type gitHubPage struct {
	App               *api.GitHubAppInfo
	Form              *api.GitHubManifest
	URL, Organization string
}

func showGitHubApp(ctx context.Context, v *web.Visit) (*web.View, error) {
	app, err := v.API.GitHubApp(ctx)
	if cluster.KindOf(err) == cluster.KindNotFound {
		query := v.Request.URL.Query()
		return gitHubView(v, &gitHubPage{URL: query.Get("url"), Organization: query.Get("organization")}), nil
	}
	if err != nil {
		return nil, err
	}
	return gitHubView(v, &gitHubPage{App: app}), nil
}

// registerGitHubApp shows the form that posts the manifest to GitHub. The page needs its own Content-Security-Policy,
// so it must be the response to a form: the script would load a link's page into the present document.
func registerGitHubApp(ctx context.Context, v *web.Visit) (*web.View, error) {
	field := func(name string) string { return strings.TrimSpace(v.Request.PostFormValue(name)) }
	form, err := v.API.GitHubManifest(ctx, api.GitHubManifestRequest{URL: field("url"), Organization: field("organization"),
		Redirect: web.Origin(v.Request) + api.GitHubCallbackPath})
	if err != nil {
		return nil, err
	}
	action, err := url.Parse(form.Action)
	if err != nil {
		return nil, err
	}
	server := action.Scheme + "://" + action.Host
	page := gitHubView(v, &gitHubPage{Form: form, URL: server, Organization: field("organization")})
	page.FormTarget = server
	return page, nil
}

// fromGitHub handles GitHub's redirect. It needs no CSRF token, because the state parameter is bound to the session.
func (h handler) fromGitHub(w http.ResponseWriter, r *http.Request) {
	v, err := h.Authenticate(r)
	if err == nil {
		query := r.URL.Query()
		_, err = v.API.CreateGitHubApp(r.Context(), api.CreateGitHubApp{Code: cluster.Redacted(query.Get("code")), State: query.Get("state")})
	}
	if err != nil {
		h.Fail(w, r, v, err)
		return
	}
	http.Redirect(w, r, "/github", http.StatusSeeOther)
}

func askRemoveGitHubApp(_ context.Context, v *web.Visit) (*web.View, error) {
	return web.Confirm(v.ClusterView("", "GitHub App", "/builds"), &web.Confirmation{Question: "Remove the GitHub App?",
		Text: []string{"The cluster deletes the App's credentials. Sources that use it stop deploying until there is another " +
			"one. Delete the App itself at GitHub."},
		Action: "/github/remove", Button: "Remove", Keep: "Cancel", Back: "/github", Risky: true},
		"paas source github remove"), nil
}

func removeGitHubApp(ctx context.Context, v *web.Visit) (string, error) {
	return "/github", v.API.RemoveGitHubApp(ctx)
}

func gitHubView(v *web.Visit, body *gitHubPage) *web.View {
	page := v.ClusterView("github", "GitHub App", "/builds")
	page.Command, page.Body = "paas source github create", body
	if body.App != nil {
		page.Command, page.Request = "paas source github", "/v1/github-app"
	}
	return page
}
