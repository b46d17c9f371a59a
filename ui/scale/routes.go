package scale

import (
	"embed"

	"paas/ui/web"
)

//go:embed pages
var pages embed.FS

// Register adds the pages to s.
func Register(s *web.Site) {
	s.AddTemplates(pages)
	s.Page("/apps/{app}/scale", showScale)
	s.Action("/apps/{app}/scale", scale)
	s.Action("/apps/{app}/autoscale", autoscale)
	s.Page("/apps/{app}/scale/{type}", showProcess)
	s.Action("/apps/{app}/scale/{type}/size", resize)
	s.Action("/apps/{app}/scale/{type}/check", changeCheck)
	s.Page("/apps/{app}/scale/{type}/manual", web.Needs("end-autoscale", askEndAutoscale))
}
