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
	s.Action("/apps/{app}/runs", startRun)
	s.Page("/apps/{app}/jobs", showJobs)
	s.Action("/apps/{app}/jobs", setJob)
	s.Page("/apps/{app}/jobs/{job}", showJob)
	s.Action("/apps/{app}/jobs/{job}", controlJob)
	s.Page("/apps/{app}/jobs/{job}/remove", web.Needs("remove-job", askRemoveJob))
	s.Action("/apps/{app}/jobs/{job}/remove", removeJob)
}
