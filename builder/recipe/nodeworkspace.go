package recipe

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"paas/builder/detect"
	"paas/builder/platform"
	"paas/builder/yamlfile"
	"paas/cluster"
	"paas/cluster/format"
)

// nodeMemberPatterns returns the patterns of the packages in a workspace of npm, pnpm, Yarn or Bun. The package manager reports
// a file that is not valid.
func nodeMemberPatterns(root readText) []string {
	var list struct{ Workspaces []string }
	var nested struct{ Workspaces struct{ Packages []string } }
	var pnpm struct{ Packages []string }
	_ = json.Unmarshal([]byte(root("package.json")), &list)
	_ = json.Unmarshal([]byte(root("package.json")), &nested)
	_ = yamlfile.Decode(root("pnpm-workspace.yaml"), &pnpm)
	return slices.Concat(list.Workspaces, nested.Workspaces.Packages, pnpm.Packages)
}

// maxMembers limits the packages of a workspace that are read.
const maxMembers = 1000

// nodeMembers returns the packages of a workspace by their directories.
func nodeMembers(root source) map[string]packageJSON {
	all, patterns := map[string]packageJSON{}, nodeMemberPatterns(root.text)
	if len(patterns) == 0 {
		return nil
	}
	files, isMember := root.find(packageDepth, "package.json"), memberMatcher(patterns)
	for _, name := range files[:min(len(files), maxMembers)] {
		if dir := path.Dir(name); dir != "." && path.Base(name) == "package.json" && barePathRE().MatchString(dir) && isMember(dir) {
			all[dir], _ = readPackage(root, name)
		}
	}
	return all
}

// nodeWorkspace returns the workspace of the package to deploy, or nil if that is built on its own.
func nodeWorkspace(src source, p packageJSON) (*workspace, error) {
	if w := src.findWorkspace(nodeMemberPatterns); w != nil && toolOf(src, p).lock == "" {
		return w, nil
	}
	s := src.settings
	configs, _ := fs.Glob(src, "*.config.*") // the pattern is valid
	if s.Legacy || s.DefinesWeb() || s.Manifest.Build.StaticDir+s.Manifest.Build.Command+s.Platform.Output+p.Scripts["start"] != "" ||
		(&nodeApp{src: src}).entry(p) != "" || detect.Exists(src, "index.html") || slices.ContainsFunc(configs, appConfigRE().MatchString) {
		return nil, nil // the root is the app
	}
	members := nodeMembers(src)
	apps := slices.DeleteFunc(slices.Sorted(maps.Keys(members)), func(dir string) bool { return !isDeployable(src, dir, members[dir]) })
	switch len(apps) {
	case 0:
		return nil, nil
	case 1:
		for _, name := range append(platform.Files(), detect.ManifestFile, detect.ProcFile, detect.AptFile, ".profile") {
			if detect.IsFile(src, path.Join(apps[0], name)) {
				return nil, detect.Failed("folder", "the app is in %s", apps[0]).Because("its %s applies only to the app's directory", name).
					WithFix("set that", "paas apps update --folder %s", path.Join(s.Place.Folder, apps[0]))
			}
		}
		return &workspace{root: src, member: apps[0]}, nil
	}
	return nil, detect.Failed("folder", "the workspace has several apps").Because("found %s", format.Excerpt(strings.Join(apps, ", "), 400)).
		WithFix("deploy each as its own app, and choose one for this app", "paas apps update --folder %s", path.Join(s.Place.Folder, apps[0]))
}

var (
	appConfigRE = cluster.Pattern(`^(next|nuxt|astro|svelte|docusaurus|react-router)\.config\.`)
	sampleDirRE = cluster.Pattern(`(^|[/-])(examples?|playgrounds?|tests?|e2e|fixtures|templates?|tooling|tools)(/|$)`)
)

// isDeployable reports whether a package is an app, as opposed to a library or a sample.
func isDeployable(root source, dir string, p packageJSON) bool {
	src, err := root.subtree(dir)
	if err != nil || sampleDirRE().MatchString(dir) {
		return false
	}
	f, known := frameworkOf(src, p)
	switch start := p.Scripts["start"]; {
	case start != "":
		return !strings.HasPrefix(start, "tsc") && !strings.HasPrefix(start, "tsup")
	case p.hasServer():
		return p.Scripts["dev"] != ""
	case f.bundler:
		return detect.Exists(src, "index.html")
	}
	return known && !f.docsTool && p.Exports == nil && p.Main == ""
}

// buildDependencies returns the commands that build the packages on which the app depends, from the workspace's root.
func (n *nodeApp) buildDependencies(root, app packageJSON) (commands []Step) {
	members, visited := nodeMembers(n.root), map[string]bool{n.member: true}
	var visit func(packageJSON)
	dirs := slices.Sorted(maps.Keys(members))
	visit = func(p packageJSON) {
		for _, dir := range dirs {
			if member := members[dir]; !visited[dir] && p.has(fmt.Sprint(member.Name)) {
				visited[dir] = true
				visit(member)
				if generate := n.prismaGenerate(member, root); generate != "" && detect.IsFile(n.root, path.Join(dir, "prisma/schema.prisma")) {
					commands = append(commands, quiet("Generating the Prisma client of "+dir, "(cd "+dir+" && "+prismaURL+"npx "+generate+")").as(generate))
				}
				if member.Scripts["build"] != "" {
					commands = append(commands, own("(cd "+dir+" && "+n.tool.run+"build)").as("cd "+dir+" && "+n.tool.run+"build"))
				} else if root.has("nx") && detect.IsFile(n.root, path.Join(dir, "tsconfig.lib.json")) { // Nx infers the target
					commands = append(commands, own("NX_DAEMON=false nx run-many -t build -p "+format.ShellQuote(dir)))
				}
			}
		}
	}
	visit(app)
	return commands
}

// buildMember writes a stage that installs the workspace and builds the app. It keeps the development packages, because the
// package managers cannot all prune a workspace.
func (n *nodeApp) buildMember(d *dockerfile, stage string) {
	n.toolStage(d, stage)
	if n.install {
		n.installStep(d, true, false)
	}
	if !n.install || !n.wholeTree {
		d.line("COPY . .")
	}
	d.line("ENV PATH=%s:$PATH", n.binaries())
	for _, step := range n.dependencies {
		d.runWithConfig(step)
	}
	d.enterMember()
	for _, command := range n.build {
		d.runWithConfig(command)
	}
}

// binaries returns the directories with the programs of the app's packages.
func (n *nodeApp) binaries() string {
	if n.member == "" {
		return "/app/node_modules/.bin"
	}
	return "/app/" + n.member + "/node_modules/.bin:/app/node_modules/.bin"
}

// enter makes n the plan of a workspace's member. It returns the package.json of the root and of the member.
func (n *nodeApp) enter(w *workspace) (root, member packageJSON, err error) {
	n.root, n.member = w.root, w.member
	if n.src, err = w.root.subtree(w.member); err != nil {
		return root, member, err
	}
	root, err = readPackage(n.root, "package.json")
	member, invalid := readPackage(n.root, path.Join(w.member, "package.json"))
	return root, member, cmp.Or(err, invalid)
}

func (n *nodeApp) finishMember(d *dockerfile) {
	if n.site.output == unknownOutput {
		d.run(findOutput())
	} else if n.site.output == "" && n.install {
		d.listLibraries("/app")
	}
}
