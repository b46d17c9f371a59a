package importer

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"paas/builder/yamlfile"
	"paas/cluster"
	"paas/project/compose"
)

// maxReportBytes limits the configuration of a proxy.
const maxReportBytes = 8 << 20

// proxyReport returns the report with the routes of a platform, if c is its proxy.
func proxyReport(c *Container) (Report, bool) {
	r := Report{Container: c.ID, MaxBytes: maxReportBytes}
	switch cmp.Or(c.label(swarmServiceLabel), c.name()) {
	case "dokploy-traefik":
		r.Key, r.Path, r.Suffix = dokploy, "/etc/dokploy/traefik/dynamic", ".yml"
	case "captain-nginx":
		r.Key, r.Path, r.Suffix = capRover, "/etc/nginx/conf.d", ".conf"
	case "kamal-proxy":
		r.Key, r.Path = kamal, "/home/kamal-proxy/.config/kamal-proxy/kamal-proxy.state"
	}
	return r, r.Key != "" && c.State.Running
}

var dokkuAppRE = cluster.Pattern(`^[a-z0-9][a-z0-9._-]{0,100}$`)

// routeReports returns the commands that tell the domains of a Dokku app, and whether they need a password.
func (u *unit) routeReports() []Report {
	if u.platform != dokku || !u.web || !dokkuAppRE().MatchString(u.project) {
		return nil
	}
	return []Report{
		{Key: "domains:" + u.project, Command: []string{"dokku", "domains:report", u.project, "--domains-app-vhosts"}, MaxBytes: maxReportBytes},
		{Key: "auth:" + u.project, Command: []string{"dokku", "http-auth:report", u.project, "--http-auth-enabled"}, MaxBytes: maxReportBytes},
	}
}

// report returns the text of all files of a report.
func (h *Host) report(key string) (text string, found bool) {
	files, found := h.Reports[key]
	for _, f := range files {
		text += string(f.Content) + "\n"
	}
	return text, found
}

// routes returns what the old proxy sends to u. known is false if its configuration could not be read.
func (h *Host) routes(u *unit) (found compose.ProxyRoutes, known bool) {
	labels := maps.Clone(u.Config.Labels)
	if u.platform == dokploy {
		labels = h.dokployLabels(u)
	}
	found, known = compose.ReadProxyLabels(labels), true
	if len(found.Routes) > 0 {
		return found, true
	}
	text, reported := h.report(u.platform)
	switch {
	case u.platform == dokploy:
		known = reported
	case u.platform == capRover:
		found, known = capRoverRoutes(text, u), reported
	case u.platform == kamal:
		found, known = kamalRoutes(text, u), reported || !u.web
	case u.platform == dokku && u.web:
		text, known = h.report("domains:" + u.project)
		for host := range strings.FieldsSeq(text) {
			found.Routes = append(found.Routes, compose.ProxyRoute{Host: host})
		}
		if enabled, _ := h.report("auth:" + u.project); strings.TrimSpace(enabled) == "true" {
			found.Restrictions = []string{"requires a password"}
		}
	}
	return found, known
}

// traefikFile is a file of Traefik's file provider.
type traefikFile struct {
	HTTP struct {
		Routers map[string]struct {
			Rule, Service string
			Middlewares   []string
		}
		Services map[string]struct {
			LoadBalancer struct{ Servers []struct{ URL string } } `yaml:"loadBalancer"`
		}
		Middlewares map[string]map[string]struct{ Prefixes []string }
	}
}

// dokployLabels returns the labels of u, with Dokploy's files for Traefik in the form of labels: the routers whose
// server is u, and all middlewares.
func (h *Host) dokployLabels(u *unit) map[string]string {
	labels := map[string]string{}
	for name, value := range u.Config.Labels {
		labels[name] = strings.ReplaceAll(value, "@file", "")
	}
	for _, f := range h.Reports[dokploy] {
		var file traefikFile
		_ = yamlfile.Decode(string(f.Content), &file) // the values of other types are of no use here
		for name, kinds := range file.HTTP.Middlewares {
			for kind, options := range kinds {
				labels["traefik.http.middlewares."+name+"."+kind+".prefixes"] = strings.Join(options.Prefixes, ",")
			}
		}
		for name, r := range file.HTTP.Routers {
			for _, server := range file.HTTP.Services[r.Service].LoadBalancer.Servers {
				if port, ok := strings.CutPrefix(server.URL, "http://"+u.label(swarmServiceLabel)+":"); ok {
					router := "traefik.http.routers." + strings.ReplaceAll(name, ".", "-")
					labels[router+".rule"], labels[router+".service"] = r.Rule, r.Service
					labels[router+".middlewares"] = strings.Join(r.Middlewares, ",")
					labels["traefik.http.services."+r.Service+".loadbalancer.server.port"] = port
				}
			}
		}
	}
	return labels
}

var (
	nginxServerRE   = cluster.Pattern(`(?m)^\s*server\s*\{`)
	nginxNameRE     = cluster.Pattern(`(?m)^\s*server_name\s+([^;]+);`)
	nginxUpstreamRE = cluster.Pattern(`(?m)^\s*set\s+\$upstream\s+http://([\w.-]+):(\d{1,5});`)
	nginxAccessRE   = cluster.Pattern(`(?m)^\s*(auth_basic|auth_request|deny)\s`)
	nginxProxyRE    = cluster.Pattern(`(?m)^\s*proxy_pass\s`)
)

// capRoverRoutes reads the server blocks that CapRover writes for nginx, one for each domain.
func capRoverRoutes(config string, u *unit) (found compose.ProxyRoutes) {
	for _, block := range nginxServerRE().Split(config, -1) {
		names, upstream := nginxNameRE().FindStringSubmatch(block), nginxUpstreamRE().FindStringSubmatch(block)
		if names == nil || upstream == nil || upstream[1] != u.label(swarmServiceLabel) {
			continue
		}
		if !nginxProxyRE().MatchString(block) {
			found.Unsupported = append(found.Unsupported, fmt.Sprintf("the route of %.80s redirects in nginx's configuration", names[1]))
			continue
		}
		port, _ := strconv.Atoi(upstream[2]) // it has only digits
		for host := range strings.FieldsSeq(names[1]) {
			found.Routes = append(found.Routes, compose.ProxyRoute{Host: host, Port: port})
		}
		if nginxAccessRE().MatchString(block) {
			found.Restrictions = []string{"restricts access"}
		}
	}
	return found
}

// kamalRoutes reads the state of kamal-proxy, whose targets are the short IDs of containers with a port.
func kamalRoutes(state string, u *unit) (found compose.ProxyRoutes) {
	var all []struct {
		Options struct {
			Hosts    []string
			Prefixes []string `json:"path_prefixes"`
			Strip    bool     `json:"strip_prefix"`
		}
		Targets []string `json:"active_targets"`
		// Older versions have these.
		Target string `json:"active_target"`
		Hosts  []string
	}
	_ = json.Unmarshal([]byte(state), &all) // a web role without routes gets a default domain
	for _, s := range all {
		id, portText, _ := strings.Cut(cmp.Or(append(s.Targets, s.Target)...), ":")
		port, err := strconv.ParseUint(portText, 10, 16)
		if err != nil || id == "" || !strings.HasPrefix(u.ID, id) {
			continue
		}
		for _, host := range append(slices.Concat(s.Options.Hosts, s.Hosts), "") {
			if len(s.Options.Prefixes) == 0 {
				s.Options.Prefixes = []string{""}
			}
			for _, prefix := range s.Options.Prefixes {
				prefix = strings.TrimSuffix(prefix, "/")
				found.Routes = append(found.Routes, compose.ProxyRoute{Host: host, Path: prefix, Port: int(port), Strip: s.Options.Strip && prefix != ""})
			}
		}
	}
	return found
}
