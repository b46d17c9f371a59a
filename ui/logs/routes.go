package logs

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
	s.Page("/drains", showDrains)
	s.FormPage("/drains", addDrain)
	s.FormPage("/drains/{drain}/test", testDrain)
	s.Page("/drains/{drain}/remove", web.Needs("remove-drain", askRemoveDrain))
	s.Action("/drains/{drain}/remove", removeDrain)
	for _, unit := range web.UnitPatterns() {
		s.Page(unit+"/logs", web.Needs("read-logs", showLogs))
		s.Handle("GET "+unit+"/logs/follow", h.followLogs)
		s.Handle("GET "+unit+"/logs/download", h.saveLogs)
	}
	s.Page("/apps/{app}/drains", showAppDrains)
	s.Page("/apps/{app}/requests", web.Needs("read-logs", showRequests))
}
