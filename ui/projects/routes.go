package projects

import (
	"embed"

	"paas/ui/web"
)

//go:embed pages
var pages embed.FS

// Register adds the pages to s.
func Register(s *web.Site) {
	const at = "/projects/{project}"
	s.AddTemplates(pages)
	s.Page("/projects", showList)
	s.Page("/new/project", web.Needs("create-project", showNew))
	s.Action("/new/project", create)
	s.Page(at, showProject)
	s.Page(at+"/metrics", showMetrics)
	s.Page(at+"/environments", showEnvironments)
	s.Page(at+"/diff/{other}", showDiff)
	s.FormPage(at+"/environments/clone", askInherited)
	s.FormPage(at+"/environments/clone/plan", askClone)
	s.Action(at+"/environments/clone/apply", clone)
	s.FormPage(at+"/environments/promote", askPromote)
	s.Action(at+"/environments/promote/apply", promote)
	s.Action(at+"/environments/promote/rehearse", rehearse)
	s.Page(at+"/settings", web.Needs("update-project", showSettings))
	s.Action(at+"/settings/add", addApp)
	s.Page(at+"/settings/remove/{service}", web.Needs(ownerRoute, askRemoveApp))
	s.Action(at+"/settings/remove/{service}", removeApp)
	s.Action(at+"/settings/rename", rename)
	s.Action(at+"/settings/protect", protect)
	s.Page(at+"/destroy", web.Needs("destroy-project", askDestroy))
	s.Action(at+"/destroy", destroy)
}
