package platform

import (
	"cmp"
	"path"
	"strings"

	"paas/cluster"
)

func heroku(d *Description, f value) {
	if web := f.at("build.docker.web"); web.content != nil {
		d.Runtime, d.Dockerfile, d.Target = Docker, cmp.Or(web.text(), web.at("dockerfile").text()), web.at("target").text()
		d.Folder = path.Dir(d.Dockerfile) // which is the context there
	}
	for key, v := range f.at("build.config").entries() {
		d.Args[key] = v.text()
	}
	d.setVariables(f.at("setup.config"))
	for _, addon := range f.at("setup.addons").items() {
		if d.AddDatabase(addon.at("plan").peek()) {
			addon.use()
		}
	}
	process := func(name string, v value) {
		image := cmp.Or(v.at("image").peek(), name)
		if own := f.at("build.docker").child(image); image == "web" || own.content == nil || own.peek() == d.Dockerfile {
			v.skip("image")
			d.setCommand(cluster.ProcessType(name), cmp.Or(v.text(), strings.Join(v.at("command").texts(), " ")))
		}
	}
	for name, v := range f.at("run").entries() {
		process(name, v)
	}
	process(string(cluster.ProcessRelease), f.at("release"))
}
