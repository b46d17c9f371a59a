package tasks

import (
	"embed"

	"paas/ui/web"
)

//go:embed pages
var pages embed.FS

// Register adds the pages to s.
func Register(s *web.Site) {
	s.AddTemplates(pages)
	s.Page("/tasks/{id}", showTask)
	s.Action("/tasks/{id}/cancel", cancelTask)
}
