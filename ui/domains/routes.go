package domains

import (
	"embed"

	"paas/ui/web"
)

//go:embed pages
var pages embed.FS

// Register adds the pages to s.
func Register(s *web.Site) {
	s.AddTemplates(pages)
	s.Page("/apps/{app}/domains", showDomains)
	s.Action("/apps/{app}/domains", addDomain)
	s.Page("/apps/{app}/domains/{host}/remove", web.Needs("remove-domain", askRemoveDomain))
	s.Action("/apps/{app}/domains/{host}/remove", removeDomain)
}
