package fixes

import (
	"embed"

	"paas/ui/web"
)

//go:embed pages
var pages embed.FS

// Register adds the pages to s.
func Register(s *web.Site) {
	s.AddTemplates(pages)
	s.Action("/apps/{app}/fix", applyFix)
	s.Page("/apps/{app}/retry", web.Needs("diagnose", showVariables))
	s.Action("/apps/{app}/retry", retryWithVariables)
	s.Page("/apps/{app}/build", showSettings)
	s.Action("/apps/{app}/build", saveSettings)
}
