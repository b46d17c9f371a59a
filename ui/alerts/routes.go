package alerts

import (
	"embed"

	"paas/ui/web"
)

//go:embed pages
var pages embed.FS

// Register adds the pages to s.
func Register(s *web.Site) {
	s.AddTemplates(pages)
	s.Page("/alerts", showAlerts)
	s.Page("/alerts/new", web.Needs("set-alert-rule", newRule))
	s.FormPage("/alerts/new", newRule)
	s.FormPage("/alerts/check", checkRule)
	s.Action("/alerts/rules", saveRule)
	s.Page("/alerts/rules/{rule}", showRule)
	s.Action("/alerts/rules/{rule}/switch", switchRule)
	s.Action("/alerts/rules/{rule}/silence", silenceRule)
	s.Page("/alerts/rules/{rule}/remove", web.Needs("remove-alert-rule", askRemoveRule))
	s.Action("/alerts/rules/{rule}/remove", removeRule)
	s.Page("/alerts/targets/new", web.Needs("set-alert-target", newTarget))
	s.FormPage("/alerts/targets", addTarget)
	s.Page("/alerts/targets/{target}/remove", web.Needs("remove-alert-target", askRemoveTarget))
	s.Action("/alerts/targets/{target}/remove", removeTarget)
	s.FormPage("/alerts/test", testTargets)
}
