package create

import (
	"embed"

	"paas/ui/web"
)

//go:embed pages
var pages embed.FS

// Register adds the pages to s.
func Register(s *web.Site) {
	s.AddTemplates(pages)
	loader := &projectLoader{}
	for _, at := range []string{"/new", "/projects/{project}/new"} {
		s.Page(at, form("new", "New", "paas apps create"))
		s.Action(at, createEmpty)
		s.Page(at+"/git", web.Needs("create-app", showGit))
		s.FormPage(at+"/git/inspect", inspectGit)
		s.Action(at+"/git", fromGit)
		s.Action(at+"/git/project", connectProject)
		s.Page(at+"/image", form("new-image", "New app", "paas deploy --image IMAGE"))
		s.Action(at+"/image", fromImage)
		s.Page(at+"/sample", form("new-sample", "New app", "paas sample hello"))
		s.Action(at+"/sample", fromSample)
		s.Page(at+"/template", web.Needs("create-app", showTemplates))
		s.Page(at+"/template/{template}", web.Needs("create-app", showProject))
		s.Page(at+"/template/{catalog}/{template}", web.Needs("create-app", showProject))
		s.Page(at+"/compose", web.Needs("create-app", showProject))
		s.FormPage(at+"/compose", showProject)
		s.FormPage(at+"/compose/plan", loader.askProject)
		s.Action(at+"/compose/apply", loader.applyProject)
	}
	s.Page(catalogsPath, showCatalogs)
	s.Action(catalogsPath, addCatalog)
	s.Action(catalogsPath+"/{catalog}/update", updateCatalog)
	s.Page(catalogsPath+"/{catalog}/remove", web.Needs("remove-catalog", askRemoveCatalog))
	s.Action(catalogsPath+"/{catalog}/remove", removeCatalog)
	s.Page("/projects/{project}/file", web.Needs("export-config", showStored))
	s.FormPage("/projects/{project}/file", editStored)
	s.FormPage("/projects/{project}/file/plan", loader.askStored)
	s.Action("/projects/{project}/file/apply", loader.applyStored)
}
