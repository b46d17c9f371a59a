package recipe

import (
	"path"

	"paas/builder/detect"
)

// assets are the scripts and styles that an app in another language builds with Node. Node is added to that language's
// build stage, because many of these builds call the app itself.
type assets struct {
	dir   string // the folder with package.json
	image string
	tool  nodeTool
	files []string // COPY lines for the install; nil if the install needs the whole app
	build string   // "" if package.json has no build script
}

// planAssets returns nil if dir has no package.json.
func planAssets(src source, dir string) (*assets, error) {
	if !detect.Exists(src, path.Join(dir, "package.json")) {
		return nil, nil
	}
	if dir != "." {
		sub, err := src.subtree(dir)
		if err != nil {
			return nil, err
		}
		src = sub
	}
	p, err := readPackage(src, "package.json")
	if err != nil {
		return nil, err
	}
	a := &assets{dir: dir, tool: toolOf(src, p)}
	if m := packageManagerRE().FindStringSubmatch(p.PackageManager); m != nil && m[1] != a.tool.name && len(a.tool.ignored) == 0 {
		return nil, detect.FailedAt("package.json", src.line("package.json", `"packageManager"`),
			"no %s lock file found", m[1]).
			WithHint("generate and commit it: " + m[1] + " install")
	}
	release, err := nodeRelease(src, p)
	if err != nil {
		return nil, err
	}
	a.image = src.suitNode(release, p).bases("node", false)[0].Run
	if dir == "." && !p.readsTree() && !a.tool.updatesLock(src) {
		a.files = a.tool.copies(src, nil)
	}
	if p.Scripts["build"] != "" {
		a.build = a.tool.run + "build"
	}
	return a, nil
}

// node adds Node and the app's package manager to a stage.
func (a *assets) node(d *dockerfile) {
	d.node = nil
	d.line("COPY --from=%s /usr/local/bin/node /usr/local/bin/", a.image)
	d.line("COPY --from=%s /usr/local/lib/node_modules /usr/local/lib/node_modules", a.image)
	// Node 25 and later need libatomic, which images without a C compiler lack.
	d.run(housekeeping("Adding npm",
		`ln -s ../lib/node_modules/npm/bin/npm-cli.js /usr/local/bin/npm && ln -s ../lib/node_modules/npm/bin/npx-cli.js /usr/local/bin/npx \
    && if ! node --version >/dev/null 2>&1; then `+packagesStep([]string{"libatomic1"})+`; fi`))
	if a.tool.setup != "" {
		d.run(toolInstallation(a.tool.setup))
	}
	if a.tool.env != "" {
		d.line("ENV %s", a.tool.env)
	}
}

// installEarly installs the packages before the rest of the app is copied, if that is possible.
func (a *assets) installEarly(d *dockerfile) {
	if a.files == nil {
		return
	}
	for _, line := range a.files {
		d.line("%s", line)
	}
	d.install(a.tool.installation(a.tool.install), false, a.tool.cache)
}

// installLate installs the packages if installEarly could not.
func (a *assets) installLate(d *dockerfile) {
	switch {
	case a.files != nil:
	case a.dir == ".":
		d.install(a.tool.installation(a.tool.install), false, a.tool.cache)
	default:
		step := a.tool.installation(a.tool.install)
		step.Command, step.Script = "cd "+a.dir+" && "+step.Command, "cd "+a.dir+"; "+step.Script
		d.install(step, false, a.tool.cache)
	}
}

// buildWithAssets copies the app unless copied is set, and runs its build commands. If a is not nil, Node's packages
// are installed for the commands and removed afterwards.
func (d *dockerfile) buildWithAssets(a *assets, copied bool, commands []Step) {
	d.copyWithAssets(a, copied)
	for _, command := range commands {
		d.runWithConfig(command)
	}
	d.runBuildCommand()
	if a != nil {
		d.run(housekeeping("Removing Node's packages", "rm -rf node_modules"))
	}
}

// copyWithAssets copies the app unless copied is set, and installs Node's packages if a is not nil.
func (d *dockerfile) copyWithAssets(a *assets, copied bool) {
	if a != nil {
		a.installEarly(d)
	}
	if !copied {
		d.line("COPY . .")
	}
	if a != nil {
		a.installLate(d)
	}
}
