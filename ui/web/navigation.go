package web

import (
	"fmt"

	"paas/api"
	"paas/cluster"
	"paas/ui/health"
	"paas/ui/humanize"
)

// Link is a navigation entry with an optional note. A link without an address is a separator.
type Link struct {
	Address, Name, Note string
	// Synonyms are the other words for which the command palette finds it.
	Synonyms string
}

// Entry is a page of the navigation, or an action of the command palette. The zero value is a separator.
type Entry struct {
	// Path is relative to the app for the entries of an app.
	Path, Name string
	// Route is the API route that the user must be allowed to call; "" if all users may see the page.
	Route    string
	Synonyms string
}

// clusterPages is the navigation of the cluster-wide pages.
var clusterPages = []Entry{
	{"/", "Overview", "", "apps home"},
	{"/databases", "Databases", "", "postgres postgresql mariadb mysql valkey redis addons"},
	{"/domains", "Domains", "", "hostnames dns routes"},
	{"/cluster", "Cluster", "list-nodes", "nodes servers hosts zones"},
	{"/builds", "Builds", "", ""},
	{"/events", "Events", "", "audit log activity"},
	{"/alerts", "Alerts", "list-alerts", "notifications slack webhooks email"},
	{},
	{"/backups", "Backups", "get-backup-storage", "s3 bucket storage off-site disaster recovery"},
	{"/certificates", "Certificates", "list-certificates", "ssl tls https wildcard dns provider"},
	{"/registries", "Registries", "", "docker private images credentials logins"},
	{"/drains", "Log drains", "list-nodes", "syslog forwarding"},
	{"/settings", "Cluster settings", "list-settings", "acme letsencrypt base public url trusted proxy"},
	{},
	{"/people", "Users", "list-users", "people team members invite roles sso"},
	{"/tokens", "Tokens", "list-tokens", "api keys sessions ssh ci oidc"},
	{"/account", "Account", "", "password passkeys 2fa totp sign out cli"},
}

var appPages = []Entry{
	{"", "Overview", "", "status replicas"},
	{"/deploys", "Deployments", "", "builds"},
	{"/logs", "Logs", "read-logs", "output errors"},
	{"/requests", "Requests", "read-logs", "http access log slow failed 500"},
	{"/metrics", "Metrics", "", "cpu memory charts monitoring"},
	{"/releases", "Releases", "", "rollback roll back revert versions history"},
	{"/config", "Config", "", "env environment variables secrets"},
	{"/scale", "Scale", "", "replicas dynos instances autoscale resize memory cpu health check"},
	{},
	{"/source", "Source", "", "git github gitlab repository branch webhook"},
	{"/reviews", "Review apps", "", "preview environments pull requests staging"},
	{"/domains", "Domains", "", "ssl tls https certificates dns hostnames tcp ports"},
	{"/databases", "Databases", "", "links postgres mariadb mysql valkey redis addons"},
	{"/volumes", "Volumes", "", "disks storage persistent backups restore"},
	{"/jobs", "Cron jobs", "", "scheduler scheduled tasks"},
	{"/runs", "One-off jobs", "", "run commands migrations"},
	{"/drains", "Log drains", "", "syslog forwarding"},
	{"/terminal", "Terminal", "exec", "shell console ssh exec"},
	{},
	{"/access", "Access", "", "collaborators permissions roles"},
	{"/settings", "Settings", "", "rename delete destroy basic auth allowlist rate limit cache"},
}

var databasePages = []Entry{
	{"", "Overview", "", "status"},
	{"/connect", "Connect", "", "link url password credentials rotate public port"},
	{"/backups", "Backups", "", "restore point in time recovery pitr"},
	{"/plan", "Plan", "", "resize memory connections standby failover high availability version upgrade extensions"},
	{"/terminal", "Console", "exec", "psql mysql redis-cli sql query shell terminal"},
	{"/logs", "Logs", "read-logs", "output errors"},
	{"/metrics", "Metrics", "", "cpu memory charts monitoring"},
	{},
	{"/deploys", "Deployments", "", "builds"},
	{"/volumes", "Volumes", "", "disks storage"},
	{"/drains", "Log drains", "", "syslog forwarding"},
	{"/access", "Access", "", "collaborators permissions roles"},
	{"/settings", "Settings", "", "delete destroy"},
}

// Links returns the entries that the user may open. app is "" for cluster-wide entries.
func (v *Visit) Links(entries []Entry, app cluster.AppName) (links []Link) {
	for _, e := range entries {
		switch {
		case e.Name == "":
			links = append(links, Link{})
		case e.Route != "" && !v.May(e.Route, app):
		case app != "":
			links = append(links, Link{Address: "/apps/" + string(app) + e.Path, Name: e.Name, Synonyms: e.Synonyms})
		default:
			links = append(links, Link{Address: e.Path, Name: e.Name, Synonyms: e.Synonyms})
		}
	}
	return links
}

// annotate sets the notes of links, by their names.
func annotate(links []Link, notes map[string]string) []Link {
	for i := range links {
		links[i].Note = notes[links[i].Name]
	}
	return links
}

// Rail lists the cluster-wide pages that the user may see.
func (v *Visit) Rail() []Link {
	notes := map[string]string{}
	if s := v.Status; s != nil {
		notes["Cluster"] = humanize.Count(s.Nodes, "node", "nodes")
		if s.NodesUp < s.Nodes {
			notes["Cluster"] = fmt.Sprintf("%d of %d nodes", s.NodesUp, s.Nodes)
		}
		if n := len(s.Alerts); n > 0 {
			notes["Alerts"] = fmt.Sprintf("%d firing", n)
		}
	}
	return annotate(v.Links(clusterPages, ""), notes)
}

// AppRail lists the pages of an app or a database that the user may see.
func (v *Visit) AppRail(a *api.AppInfo) []Link {
	notes := map[string]string{"Scale": fmt.Sprint(a.Wanted), "Deployments": deploymentNote(a)}
	if a.Current != 0 {
		notes["Releases"] = a.Current.String()
	}
	if n := len(a.Domains); n > 1 {
		notes["Domains"] = fmt.Sprint(n)
	}
	switch {
	case a.Maintenance != nil:
		notes["Overview"] = "maintenance"
	case health.Stopped(a):
		notes["Overview"] = "stopped"
	}
	if a.Service != nil {
		return annotate(v.Links(databasePages, a.Name), notes)
	}
	return annotate(v.Links(appPages, a.Name), notes)
}

func deploymentNote(a *api.AppInfo) string {
	switch {
	case a.Canary != nil:
		return fmt.Sprintf("%s at %d%%", a.Canary.Release, a.Canary.Percent)
	case a.Deployment != nil:
		return a.Deployment.Release.String() + " rolling out"
	case health.Building(a):
		return "building"
	case a.Build != nil:
		return "build failed"
	case a.Last != nil && a.Last.State == cluster.DeploymentFailed:
		return a.Last.Release.String() + " failed"
	}
	return ""
}

// ClusterView starts the view of a cluster-wide page. here is its entry in the navigation.
func (v *Visit) ClusterView(template, title, here string) *View {
	return &View{Template: template, Title: title, Here: here, Rail: v.Rail()}
}

// AppView starts the view of an app's page. under is its entry in the navigation, relative to the app.
func (v *Visit) AppView(a *api.AppInfo, template, title, under string) *View {
	at := "/apps/" + string(a.Name)
	return &View{Template: template, Title: title + " · " + string(a.Name), App: a.Name, Here: at + under, Rail: v.AppRail(a)}
}

// With sets the CLI command and the body of a view, and returns it.
func (p *View) With(command string, body any) *View {
	p.Command, p.Body = command, body
	return p
}
