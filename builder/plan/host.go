package plan

import (
	"io/fs"
	"strings"

	"paas/builder/detect"
	"paas/cluster"
)

var hostVariableRE = cluster.Pattern(`\b(RENDER_EXTERNAL_(HOSTNAME|URL)|RAILWAY_(PUBLIC_DOMAIN|STATIC_URL)|FLY_APP_NAME)\b`)

// basePathRE matches the address of a site that is not at the root of its domain, as on GitHub Pages.
var basePathRE = cluster.Pattern(`(?m)(?:^ {0,4}|^\t|\(\{ ?)(base|baseUrl|publicPath): *["']((?:https?://|/\w)[^"'\s]*)["']`)

var localHostsRE = cluster.Pattern(`(?m)^ALLOWED_HOSTS *= *\[(\s*["'](localhost|[\d.]+)["'],?)*\s*\]\s*$`)

// adviseOnHost warns a new app of what it expects from another platform, beyond that platform's config file.
func (p *Plan) adviseOnHost(fsys fs.FS, app App) {
	if app.Released {
		return
	}
	for _, pattern := range []string{"*/settings.py", "*/settings/prod*.py", "config/runtime.exs", "rel/env.sh.eex",
		"config/environments/production.rb"} {
		if content, file := text(fsys, pattern); hostVariableRE().MatchString(content) {
			p.warnWithFix(cluster.NewFix("if the app needs it", "paas config set %s=…", hostVariableRE().FindString(content)).
				After("%s reads a variable that another platform sets", cluster.Quote(file)))
		}
	}
	if settings, file := text(fsys, "*/settings.py"); strings.Count(settings, "ALLOWED_HOSTS") == 1 && localHostsRE().MatchString(settings) {
		p.warn("%s allows only local hosts, so Django responds with 400; add the app's domain to ALLOWED_HOSTS", cluster.Quote(file))
	}
	if site := p.Found.Method == detect.MethodStatic || p.Recipe != nil && p.Recipe.Site; site && detect.IsFile(fsys, "Caddyfile") {
		p.warnWithFix(cluster.NewFix("the Caddyfile is not used; put its rules into _redirects and _headers, or add a Dockerfile",
			"paas help static-sites"))
	}
	for _, pattern := range []string{"vite.config.*", "astro.config.*", "docusaurus.config.*", "vue.config.js"} {
		config, file := text(fsys, pattern)
		if m := basePathRE().FindStringSubmatch(config); m != nil && p.Recipe != nil && p.Recipe.Site && p.Settings.Manifest.Build.Command == "" {
			p.warn(`%s builds the site for %s; unless you serve it there, set %s to "/"`, cluster.Quote(file), cluster.Quote(m[2]), m[1])
		}
	}
	for _, pair := range [][2]string{{"vercel.json", "api"}, {"netlify.toml", "netlify/functions"}} {
		if detect.IsFile(fsys, pair[0]) && detect.IsDir(fsys, pair[1]) && p.Found.Method != detect.MethodDockerfile && p.Settings.WebCommand() == "" {
			p.warn("serverless functions in %s do not run here; serve them from a server, and start that in a Procfile", pair[1])
		}
	}
}
