package manual

import (
	"embed"

	"paas/ui/web"
)

//go:embed pages
var pages embed.FS

// Register adds the pages to s.
func Register(s *web.Site) {
	s.AddTemplates(pages)
	s.Page("/manual", showIndex)
	s.Page("/manual/{page}", showPage)
	s.Handle("GET /manual/files/{file}", serveFile)
}
