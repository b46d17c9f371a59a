package apps

import (
	"embed"

	"paas/ui/web"
)

//go:embed pages
var pages embed.FS

// Register adds the pages to s.
func Register(s *web.Site) {
	s.AddTemplates(pages)
	s.Page("/apps/{app}", showApp)
	s.Page("/apps/{app}/restart", web.Needs("restart", askRestart))
	s.Action("/apps/{app}/restart", restart)
	s.Page("/apps/{app}/stop", web.Needs("stop", askStop))
	s.Action("/apps/{app}/stop", stop)
	s.Action("/apps/{app}/start", start)
	s.Page("/apps/{app}/maintenance", web.Needs("set-maintenance", askMaintenance))
	s.Action("/apps/{app}/maintenance", beginMaintenance)
	s.Action("/apps/{app}/maintenance/end", endMaintenance)
	s.Page("/apps/{app}/metrics", showMetrics)
	for _, unit := range web.UnitPatterns() {
		s.Page(unit+"/config", showConfig)
		s.FormPage(unit+"/config/more", moreConfig)
		s.FormPage(unit+"/config/check", askConfig)
		s.Action(unit+"/config", changeConfig)
		s.Handle("POST "+unit+"/config/values", serveValues(s))
		s.Page(unit+"/config/{variable}/reveal", web.Needs("reveal-config", askRevealConfig))
		s.FormPage(unit+"/config/{variable}/reveal", revealConfig)
	}
	s.Page("/apps/{app}/settings", showSettings)
	s.Action("/apps/{app}/settings", changeSettings)
	s.Action("/apps/{app}/updates", setUpdatePolicy)
	s.Action("/apps/{app}/updates/check", checkImage)
	s.Action("/apps/{app}/updates/start", startUpdate)
	s.Action("/apps/{app}/rename", renameApp)
	s.FormPage("/apps/{app}/traffic", changeTraffic)
	s.FormPage("/apps/{app}/traffic/sign-in", changeSignIn)
	s.FormPage("/apps/{app}/traffic/limits", changeLimits)
	s.Page("/apps/{app}/traffic/block", web.Needs("change-traffic", askBlock))
	s.FormPage("/apps/{app}/traffic/block", block)
	s.FormPage("/apps/{app}/traffic/password", makePassword)
	s.Action("/apps/{app}/traffic/open", endPassword)
	s.Page("/apps/{app}/destroy", web.Needs("destroy-app", askDestroyApp))
	s.Action("/apps/{app}/destroy", destroyApp)
	s.FormPage("/apps/{app}/cache/purge", purgeCache)
}
