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
	s.Page("/apps/{app}/source", showSource)
	s.FormPage("/apps/{app}/source", setSource)
	s.Action("/apps/{app}/source/control", controlSource)
	s.Page("/apps/{app}/source/remove", web.Needs("remove-source", ask("/source", "Disconnect the repository?",
		"The app keeps running. New commits are no longer deployed, and the stored credentials are deleted.", "Disconnect", "paas source remove")))
	s.Action("/apps/{app}/source/remove", removeSource)
	s.Page("/apps/{app}/reviews", showReviews)
	s.Action("/apps/{app}/reviews", setReviews)
	s.Page("/apps/{app}/reviews/off", web.Needs("remove-reviews", ask("/reviews", "Turn off review apps?",
		"All review apps are permanently deleted, with their data.", "Turn off", "paas reviews off")))
	s.Action("/apps/{app}/reviews/off", removeReviews)
	s.Action("/apps/{app}/reviews/deploy", deployReview)
	s.Page("/apps/{app}/reviews/approve", web.Needs("approve-review", askApproval))
	s.Action("/apps/{app}/reviews/approve", approveReview)
	s.Page("/apps/{app}/reviews/destroy", web.Needs("destroy-review", askDestroyReview))
	s.Action("/apps/{app}/reviews/destroy", destroyReview)
	s.Page("/registries", showRegistries)
	s.Action("/registries", logIn)
	s.Page("/registries/remove", web.Needs("remove-registry-login", askLogOut))
	s.Action("/registries/remove", logOut)
}
