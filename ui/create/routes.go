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
	s.Page("/new", web.Needs("create-app", showNewApp))
	s.Action("/new", createApp)
}
