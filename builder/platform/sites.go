package platform

import (
	"cmp"
)

// siteRules are the keys that package convert translates, or warns of.
const siteRules = "redirects rewrites headers cleanUrls"

func netlify(d *Description, f value) {
	f.skip(siteRules + " dev template context.deploy-preview context.branch-deploy build.ignore")
	production := f.at("context.production")
	d.Runtime, d.Folder = Native, f.at("build.base").text()
	d.Build = cmp.Or(production.at("command").text(), f.at("build.command").text())
	d.Output = cmp.Or(production.at("publish").text(), f.at("build.publish").text())
	for _, table := range []value{f.at("build.environment"), production.at("environment")} {
		for key, v := range table.entries() {
			if versionKeyRE().MatchString(key) { // the others are for Netlify's build image
				d.setVariable(key, v)
			}
		}
	}
}

func vercel(d *Description, f value) {
	f.skip(siteRules + " version name framework devCommand github git regions public")
	d.Runtime, d.Build, d.Output = Native, f.at("buildCommand").text(), f.at("outputDirectory").text()
}

// staticfile translates the file of Railpack and of Cloud Foundry.
func staticfile(d *Description, f value) {
	d.Output = f.at("root").text()
	for _, v := range []value{f.at("index_fallback"), f.at("pushstate")} {
		if v.peek() == "true" || v.peek() == "enabled" {
			d.SinglePage = true
			v.use()
		}
	}
}
