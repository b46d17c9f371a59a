package platform

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"paas/builder/plain"
	"paas/cluster"
)

// render translates the web service in a folder, or else the first one, and the workers that are built like it.
func render(d *Description, f value, folder string) {
	services := f.at("services").items()
	for _, db := range f.at("databases").items() {
		db.use()
		d.AddDatabase("postgres")
	}
	for _, s := range services {
		if d.AddDatabase(renderType(s)) {
			s.use()
		}
	}
	webs := slices.DeleteFunc(slices.Clone(services), func(s value) bool { return renderType(s) != "web" })
	if len(webs) == 0 {
		return
	}
	web := webs[max(0, slices.IndexFunc(webs, func(s value) bool {
		return path.Join(".", s.at("rootDir").peek(), s.at("dockerContext").peek()) == folder
	}))]
	renderWeb(d, web)
	for _, s := range services {
		differs := func(key string) bool { return s.at(key).peek() != web.at(key).peek() }
		if renderType(s) == "worker" && d.Commands["worker"] == "" &&
			!slices.ContainsFunc([]string{"runtime", "env", "rootDir", "dockerfilePath", "repo"}, differs) {
			skipRenderHousekeeping(s)
			s.skip("rootDir dockerfilePath buildCommand")
			d.setCommand("worker", cmp.Or(s.at("startCommand").text(), s.at("dockerCommand").text()))
		}
	}
}

func skipRenderHousekeeping(s value) {
	s.skip("type name region repo branch runtime env autoDeploy autoDeployTrigger")
	if plan := s.at("plan").peek(); plan == "free" || plan == "starter" { // these have the memory of a replica
		s.skip("plan")
	}
}

func renderWeb(d *Description, s value) {
	skipRenderHousekeeping(s)
	d.Runtime = Native
	if cmp.Or(s.at("runtime").peek(), s.at("env").peek()) == "docker" {
		d.Runtime, d.Dockerfile = Docker, s.at("dockerfilePath").text()
	}
	d.Folder = path.Join(s.at("rootDir").text(), s.at("dockerContext").text())
	d.Build, d.Output, d.CheckPath = s.at("buildCommand").text(), s.at("staticPublishPath").text(), s.at("healthCheckPath").text()
	d.setCommand(cluster.ProcessWeb, cmp.Or(s.at("startCommand").text(), s.at("dockerCommand").text()))
	d.setCommand(cluster.ProcessRelease, s.at("preDeployCommand").text())
	d.Volumes = s.at("disk.mountPath").texts()
	s.skip("disk.name disk.sizeGB")
	for _, r := range s.at("routes").items() {
		if r.at("source").peek() == "/*" && r.at("destination").peek() == "/index.html" {
			d.SinglePage = true
			r.use()
		}
	}
	for _, v := range s.at("envVars").items() {
		key := v.at("key").peek()
		linked := key == "DATABASE_URL" && v.at("fromDatabase").content != nil || key == "REDIS_URL" && v.at("fromService").content != nil
		switch {
		case key == "":
			continue
		case v.at("generateValue").peek() == "true" && cluster.ValidateConfigKey(key) == nil:
			d.Secrets = append(d.Secrets, key)
		case !linked && !d.setVariable(key, v.at("value")):
			d.Unset = append(d.Unset, plain.Line(key))
		}
		v.use()
	}
}

// renderType returns the type of a service in lower case.
func renderType(service value) string { return strings.ToLower(service.at("type").peek()) }
