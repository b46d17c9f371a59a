package web

import (
	"fmt"
	"path"
	"slices"

	"paas/api"
	"paas/cluster"
	"paas/ui/health"
	"paas/ui/humanize"
)

// AppRail lists the pages of an app that the user may see.
func (v *Visit) AppRail(a *api.AppInfo) []Link {
	at := "/apps/" + string(a.Name)
	deploys := Link{Address: at + "/deploys", Name: "Deployments"}
	switch {
	case a.Canary != nil:
		deploys.Note = fmt.Sprintf("%s at %d%%", a.Canary.Release, a.Canary.Percent)
	case a.Deployment != nil:
		deploys.Note = a.Deployment.Release.String() + " rolling out"
	case a.Last != nil && a.Last.State == cluster.DeploymentFailed:
		deploys.Note = a.Last.Release.String() + " failed"
	}
	releases := Link{Address: at + "/releases", Name: "Releases"}
	if a.Current != 0 {
		releases.Note = a.Current.String()
	}
	domains := Link{Address: at + "/domains", Name: "Domains"}
	if n := len(a.Domains); n > 1 {
		domains.Note = fmt.Sprint(n)
	}
	now := Link{Address: at, Name: "Overview"}
	switch {
	case a.Maintenance != nil:
		now.Note = "maintenance"
	case health.Stopped(a):
		now.Note = "stopped"
	}
	rail := []Link{now, deploys}
	if v.May("read-logs", a.Name) {
		rail = append(rail, Link{Address: at + "/logs", Name: "Logs"})
	}
	rail = append(rail, Link{Address: at + "/metrics", Name: "Metrics"}, releases,
		Link{Address: at + "/config", Name: "Config"},
		Link{Address: at + "/scale", Name: "Scale", Note: fmt.Sprint(a.Wanted)}, Link{},
		domains, Link{Address: at + "/volumes", Name: "Volumes"}, Link{Address: at + "/drains", Name: "Log drains"},
		Link{Address: at + "/runs", Name: "One-off jobs"})
	if a.Service != nil {
		rail = serviceRail(rail)
	}
	if v.May("exec", a.Name) {
		rail = append(rail, Link{Address: at + "/terminal", Name: "Terminal"})
	}
	return append(rail, Link{Address: at + "/access", Name: "Access"}, Link{Address: at + "/settings", Name: "Settings"})
}

// serviceRail removes the pages whose changes do not apply to a service.
func serviceRail(rail []Link) []Link {
	return slices.DeleteFunc(rail, func(l Link) bool { return l.Name == "Config" || l.Name == "Domains" || l.Name == "Scale" })
}

// ClusterView starts the view of a cluster-wide page.
func (v *Visit) ClusterView(page, title, here string) *View {
	return &View{Template: page, Title: title, Here: here, Rail: v.Rail()}
}

// Rail lists the cluster-wide pages that the user may see.
func (v *Visit) Rail() []Link {
	rail := []Link{{Address: "/", Name: "Overview"}}
	if v.Status == nil || !v.SeesCluster() {
		return append(rail, Link{Address: "/builds", Name: "Builds"}, Link{Address: "/events", Name: "Events"},
			Link{Address: "/account", Name: "Account"})
	}
	s := v.Status
	nodes := Link{Address: "/cluster", Name: "Cluster", Note: humanize.Count(s.Nodes, "node", "nodes")}
	if s.NodesUp < s.Nodes {
		nodes.Note = fmt.Sprintf("%d of %d nodes", s.NodesUp, s.Nodes)
	}
	alerts := Link{Address: "/alerts", Name: "Alerts"}
	if n := len(s.Alerts); n > 0 {
		alerts.Note = fmt.Sprintf("%d firing", n)
	}
	people := Link{Address: "/people", Name: "Users"}
	if !v.May("list-users", "") {
		people = Link{Address: "/account", Name: "Account"}
	}
	return append(rail, nodes, Link{Address: "/builds", Name: "Builds"}, Link{Address: "/events", Name: "Events"}, alerts,
		Link{Address: "/drains", Name: "Log drains"}, people)
}

// synonyms are the other words for which the palette finds a page, by the last element of its path.
var synonyms = map[string]string{
	"config":   "env environment variables secrets",
	"releases": "rollback roll back revert versions history",
	"domains":  "ssl tls https certificates dns hostnames",
	"scale":    "replicas dynos instances autoscale",
	"terminal": "shell console ssh exec",
	"volumes":  "disks storage persistent",
	"metrics":  "cpu memory charts monitoring",
	"settings": "rename delete destroy branch",
	"access":   "collaborators permissions roles",
	"cluster":  "nodes servers hosts zones",
	"people":   "people team members invite roles sso tokens",
	"events":   "audit log activity",
	"alerts":   "notifications slack webhooks email",
	"account":  "password passkeys 2fa totp api tokens sessions sign out",
	"new":      "create add",
}

// Synonyms returns the other words for which the palette finds l.
func (l Link) Synonyms() string { return synonyms[path.Base(l.Address)] }

// AppView starts the view of an app's page.
func (v *Visit) AppView(a *api.AppInfo, page, title, under string) *View {
	at := "/apps/" + string(a.Name)
	return &View{Template: page, Title: title + " · " + string(a.Name), App: a.Name, Here: at + under, Rail: v.AppRail(a)}
}

// Link is a navigation entry with an optional note. A link without an address is a separator.
type Link struct{ Address, Name, Note string }
