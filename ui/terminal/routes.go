package terminal

import (
	"embed"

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
	s.Page("/apps/{app}/terminal", web.Needs("exec", showTerminal))
	s.Handle("GET /apps/{app}/shell", h.terminal)
}
