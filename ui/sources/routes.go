package sources

import (
	"embed"

	"paas/api"
	"paas/ui/web"
)

//go:embed pages
var pages embed.FS

// handler serves the routes whose response is not a page of a signed-in user.
type handler struct{ *web.Site }

// Register adds the pages to s.
func Register(s *web.Site) {
	s.AddTemplates(pages)
	h := handler{s}
	s.Page("/github", web.Needs("show-github-app", showGitHubApp))
	s.FormPage("/github/register", registerGitHubApp)
	s.Handle("GET "+api.GitHubCallbackPath, h.fromGitHub)
	s.Page("/github/remove", web.Needs("remove-github-app", askRemoveGitHubApp))
	s.Action("/github/remove", removeGitHubApp)
}
