package jobs

import (
	"embed"

	"paas/ui/web"
)

//go:embed pages
var pages embed.FS

// Register adds the pages to s.
func Register(s *web.Site) {
	s.AddTemplates(pages)
	s.Page("/apps/{app}/runs", showRuns)
	s.Action("/apps/{app}/runs/{run}/stop", stopRun)
}
