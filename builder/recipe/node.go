package recipe

import (
	"bytes"
	"cmp"
	"encoding/json"
	"maps"
	"path"
	"slices"
	"strings"

	"paas/builder/detect"
	"paas/cluster"
)

// nodeApp is the build plan for a Node app.
type nodeApp struct {
	src          source
	root         source // of its workspace, or else src
	member       string // the directory of src in root, or ""
	dependencies []Step // commands that build other packages of the workspace
	tool         nodeTool
	install      bool     // it has dependencies that are not in the tree
	wholeTree    bool     // the install reads files of the app
	workspaces   []string // folders of packages below the root
	registries   bool     // the package manager's settings use variables of the app's config
	develop      bool     // there are devDependencies, which only the build needs
	build        []Step   // commands that build the app
	start        []string // nil if the settings define web, and for sites
	site         framework
	implied      detect.Implied
	serverEnv    string
	npmEnv       string   // npm's variables, as arguments of ENV
	libraries    []string // Debian packages of the last stage
	notes        []string
	warnings     []string
	// buildTools and runTools install further package managers.
	buildTools, runTools  []string
	puppeteer, playwright bool
	// runsStart is set if the web command is the start script, without npm.
	runsStart bool
	// needsTool is set if a process calls the package manager, which the image may lack.
	needsTool bool
	// keepsDevelopment is set if the image has the packages of devDependencies.
	keepsDevelopment bool
	// lifecycle is set if the install runs scripts of the app, which may call those packages.
	lifecycle bool
	// reinstalls is set if the build removes node_modules, so that no cache can be mounted there.
	reinstalls bool
	// keepsPackages is set if the build writes nothing into node_modules that the app needs.
	keepsPackages bool
}

// packageJSON holds the fields of a package.json that affect the build.
type packageJSON struct {
	Name            any               `json:"name"`
	Version         any               `json:"version"`
	Config          any               `json:"config"`
	Homepage        any               `json:"homepage"`
	Main            string            `json:"main"`
	Module          any               `json:"module"`
	Exports         any               `json:"exports"`
	PackageManager  string            `json:"packageManager"`
	Scripts         map[string]string `json:"scripts"`
	Dependencies    map[string]any    `json:"dependencies"`
	DevDependencies map[string]any    `json:"devDependencies"`
	Optional        map[string]any    `json:"optionalDependencies"`
	Engines         json.RawMessage   `json:"engines"`
	Volta           struct {
		Node string `json:"node"`
	} `json:"volta"`
}

// has reports whether a package is among the dependencies.
func (p packageJSON) has(name string) bool {
	return p.Dependencies[name] != nil || p.DevDependencies[name] != nil
}

// hasServer reports whether the app depends on an HTTP server library.
func (p packageJSON) hasServer() bool {
	return slices.ContainsFunc(serverPackages, func(name string) bool { return p.Dependencies[name] != nil })
}

// names returns the sorted names of the packages that an install must provide.
func (p packageJSON) names() []string {
	names := slices.AppendSeq(slices.Collect(maps.Keys(p.Dependencies)), maps.Keys(p.DevDependencies))
	slices.Sort(names)
	return slices.DeleteFunc(names, func(name string) bool { return p.Optional[name] != nil || !barePathRE().MatchString(name) })
}

var lifecycleScripts = []string{"preinstall", "install", "postinstall", "prepare"}

// lifecycle returns the scripts that an install runs as one shell line, or "".
func (p packageJSON) lifecycle() string {
	var lines []string
	for _, script := range lifecycleScripts {
		if line := p.Scripts[script]; line != "" {
			lines = append(lines, line)
		}
	}
	return strings.Join(lines, "; ")
}

// readsTree reports whether the install needs more of the app than package.json and the lock files. Husky is ignored,
// because it only writes into .git.
func (p packageJSON) readsTree() bool {
	for _, script := range lifecycleScripts {
		if line := p.Scripts[script]; line != "" && (!strings.HasPrefix(line, "husky") || strings.Contains(line, "&&")) {
			return true
		}
	}
	for _, list := range []map[string]any{p.Dependencies, p.DevDependencies, p.Optional} {
		for _, version := range list {
			if text, ok := version.(string); ok && localPackageRE().MatchString(text) {
				return true
			}
		}
	}
	return false
}

var (
	localPackageRE = cluster.Pattern(`^(file|link|portal):`)
	reinstallRE    = cluster.Pattern(`\bnpm ci\b|\b(rm -\w+|rimraf) node_modules`)
	// compilersRE matches build scripts that call only programs which do not modify node_modules.
	compilersRE = cluster.Pattern(`^((tsc|tsc-alias|tsup|esbuild|(next|nest|vite|astro|react-router) build|remix vite:build)( [\w ./=:-]*)?(&& *|$))+$`)
	// barePathRE matches paths that need no quoting in a Dockerfile.
	barePathRE = cluster.Pattern(`^[\pL\pN_./@+-]+$`)
)

func planNode(src source) (*Recipe, error) {
	p, err := readPackage(src, "package.json")
	if err != nil {
		return nil, err
	}
	n, root := &nodeApp{src: src, root: src, keepsDevelopment: src.settings.KeepsDevPackages()}, p
	w, err := nodeWorkspace(src, p)
	if w != nil {
		root, p, err = n.enter(w)
	}
	if err != nil {
		return nil, err
	}
	n.tool = toolOf(n.root, root)
	if w != nil {
		n.dependencies = n.buildDependencies(root, p)
	}
	if err := n.planInstall(root); err != nil {
		return nil, err
	}
	if err := n.planStart(p); err != nil {
		return nil, err
	}
	n.planPrisma(p)
	n.moveMigrations(p)
	n.checkProcesses(p)
	n.npmEnv, n.needsTool = n.npmVariables(p), n.callsTool(p)
	n.planRuntime(p)
	release, err := nodeRelease(n.src, p)
	if err == nil && release.File == "" {
		release, err = nodeRelease(n.root, root)
	}
	if err != nil {
		return nil, err
	}
	release = n.suitSubfolders(n.root.suitNode(release, p), p)
	n.tolerateEnvFiles(release)
	if n.install {
		n.warnings = append(n.tool.warnings(n.root, root), n.warnings...)
	}
	return w.adopt(&Recipe{Bases: release.bases("node", n.install), Release: release, Notes: n.notes,
		Warnings: slices.Concat(n.warnings, n.suggestServer(p).Lines(), n.suggestClient(p).Lines()), Site: n.site.output != "", Implied: n.implied,
		Bundles: len(n.build) > 0, write: n.write, test: n.writeTest}), nil
}

func readPackage(src source, name string) (p packageJSON, err error) {
	data, ok, err := detect.ReadSmall(src, name)
	if err != nil {
		return p, err
	}
	if !ok {
		return p, detect.Failed("node", "%s not found", name).WithHint("run: npm init")
	}
	data = bytes.TrimPrefix(data, []byte("\ufeff"))
	if err := json.Unmarshal(data, &p); err != nil {
		return p, detect.FailedAt(name, jsonLine(data, err), "invalid syntax: %s", err).Wrap(err).
			WithHint("locate the error with: python3 -m json.tool " + name + "\nfix it, commit and push again")
	}
	return p, nil
}

// jsonLine returns the line of a syntax error; 0 if the error names none.
func jsonLine(data []byte, err error) int {
	var at int64
	switch e := err.(type) {
	case *json.SyntaxError:
		at = e.Offset
	case *json.UnmarshalTypeError:
		at = e.Offset
	default:
		return 0
	}
	return 1 + bytes.Count(data[:min(int(at), len(data))], []byte("\n"))
}

func (s source) isWorkspace() bool {
	return detect.Exists(s, "pnpm-workspace.yaml") || strings.Contains(s.text("package.json"), `"workspaces"`)
}

// planInstall decides which packages are installed, and which files the install needs.
func (n *nodeApp) planInstall(p packageJSON) error {
	all, few := n.root.packages()
	isWorkspace := n.root.isWorkspace()
	if !isWorkspace {
		all = nil
	}
	n.workspaces, n.wholeTree = all, isWorkspace && !few || p.readsTree() || n.tool.updatesLock(n.root)
	n.lifecycle = p.lifecycle() != ""
	total := len(p.Dependencies) + len(p.DevDependencies) + len(p.Optional)
	n.develop = len(p.DevDependencies) > 0
	for _, dir := range all[:min(len(all), maxPackages)] {
		member, err := readPackage(n.root, path.Join(dir, "package.json"))
		if err != nil {
			return err
		}
		n.wholeTree = n.wholeTree || member.readsTree()
		n.develop = n.develop || len(member.DevDependencies) > 0
		total += len(member.Dependencies) + len(member.DevDependencies) + len(member.Optional)
	}
	vendored := detect.IsDir(n.root, "node_modules")
	if vendored && n.src.settings.Observed.Adapt { // an older app may work with what it has committed
		vendored = n.trustVendored(p)
	}
	n.install = (total > 0 || len(all) > 0) && !vendored
	for _, name := range []string{".npmrc", ".yarnrc.yml", "bunfig.toml"} {
		n.registries = n.registries || strings.Contains(n.root.text(name), "${")
	}
	switch {
	case vendored:
		n.notes = append(n.notes, "using node_modules from the source tree")
	case !n.install:
		n.notes = append(n.notes, "no dependencies to install")
	case n.tool.lock == "":
		n.notes = append(n.notes, "no lock file: versions may differ between builds")
	case len(n.tool.ignored) > 0:
		n.notes = append(n.notes, "installing from "+n.tool.lock+", and ignoring "+strings.Join(n.tool.ignored, " and "))
	}
	return nil
}

// trustVendored reports whether the committed node_modules is used. If not, the install replaces it.
func (n *nodeApp) trustVendored(p packageJSON) bool {
	fault := n.root.vendoredFault(p)
	if fault == "" {
		return true
	}
	n.wholeTree = true // a later copy of the source would mix it with the installed packages
	n.tool.before = append(n.tool.before, "rm -rf node_modules")
	n.warnings = append(n.warnings, "the committed node_modules is ignored, because it "+fault+
		"; to remove it, run: git rm -r --cached node_modules")
	return false
}

// planBuild adds the framework's own steps to the app's build scripts.
func (n *nodeApp) planBuild(p packageJSON, f framework) {
	n.keepsPackages = f.adapter == "" && !n.src.hasBuildCommand() && compilersRE().MatchString(p.Scripts["build"]) &&
		p.Scripts["prebuild"]+p.Scripts["postbuild"]+p.Scripts["heroku-prebuild"]+p.Scripts["heroku-postbuild"] == ""
	n.reinstalls = slices.ContainsFunc(p.linesOf(strings.Join(scriptsOf(n.build), ";")), reinstallRE().MatchString)
	if len(n.build) == 0 && f.build != "" {
		n.build = []Step{own(n.binary(f.build))}
	}
	if len(n.build) == 0 {
		return
	}
	if f.output == "" {
		f.env += n.nitroPreset(p)
	}
	for i := range n.build {
		n.build[i].Script = f.env + n.build[i].Script
	}
	n.completeBuild(p, f.env)
	if f.finish != "" {
		last := &n.build[len(n.build)-1]
		*last = last.then(minor("Preparing the built server", f.finish))
	}
	if p.has("connect-pg-simple") && p.has("esbuild") && n.src.settings.Observed.Adapt { // it reads the file from the directory of the bundle
		n.build = append(n.build, housekeeping("Copying the schema of the session store",
			"[ ! -d dist ] || [ -e dist/table.sql ] || cp node_modules/connect-pg-simple/table.sql dist/ || true"))
	}
	n.build = append(n.planAdapter(p, f), n.build...)
}

// binary returns the shell line that runs a binary of the app's packages.
func (n *nodeApp) binary(command string) string {
	if n.tool.name == "yarn" { // yarn may create no node_modules
		return n.tool.run + command
	}
	return "PATH=" + n.binaries() + ":$PATH " + command
}

// buildCommands returns the commands for the package.json scripts that run between install and start. As on Heroku,
// heroku-postbuild replaces build.
func (n *nodeApp) buildCommands(p packageJSON) []Step {
	var commands []Step
	for _, script := range []string{"heroku-prebuild", cmp.Or(existing(p, "heroku-postbuild"), existing(p, "build"))} {
		if p.Scripts[script] != "" {
			commands = append(commands, own(n.tool.run+script))
		}
	}
	return commands
}

func existing(p packageJSON, script string) string {
	if p.Scripts[script] == "" {
		return ""
	}
	return script
}
