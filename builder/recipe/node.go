package recipe

import (
	"bytes"
	"cmp"
	"encoding/json"
	"path"
	"slices"
	"strings"

	"paas/builder/detect"
	"paas/cluster"
)

// nodeApp is the build plan for a Node app.
type nodeApp struct {
	src        source
	tool       nodeTool
	install    bool     // it has dependencies that are not in the tree
	wholeTree  bool     // the install reads files of the app
	workspaces []string // folders of packages below the root
	registries bool     // the package manager's settings use variables of the app's config
	develop    bool     // there are devDependencies, which only the build needs
	build      []string // commands that build the app
	start      []string // nil if the settings define web, and for sites
	site       framework
	serverEnv  string
	notes      []string
	// keepsPackages is set if the build writes nothing into node_modules that the app needs.
	keepsPackages bool
}

// packageJSON holds the fields of a package.json that affect the build.
type packageJSON struct {
	Main            string            `json:"main"`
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

// resolveScript returns the command that a script finally runs. It strips leading variable assignments, and resolves
// calls such as "npm run dev".
func (p packageJSON) resolveScript(script string) string {
	for range 3 { // scripts may call each other in a cycle
		script = assignedRE().ReplaceAllString(script, "")
		m := callsScriptRE().FindStringSubmatch(script)
		if m == nil || p.Scripts[m[1]] == "" {
			break
		}
		script = strings.TrimSpace(p.Scripts[m[1]])
	}
	return script
}

// readsTree reports whether the install needs more of the app than package.json and the lock files. Husky is ignored,
// because it only writes into .git.
func (p packageJSON) readsTree() bool {
	for _, script := range []string{"preinstall", "install", "postinstall", "prepare"} {
		if line := p.Scripts[script]; line != "" && !strings.HasPrefix(line, "husky") {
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
	assignedRE     = cluster.Pattern(`^((npx )?cross-env\s+)?([A-Za-z_][A-Za-z0-9_]*=\S*\s+)*`)
	callsScriptRE  = cluster.Pattern(`^(?:npm run|pnpm(?: run)?|yarn(?: run)?|bun run)\s+([\w:.-]+)$`)
	nodeFileRE     = cluster.Pattern(`^node\s+(\S+)$`)
	nodemonRE      = cluster.Pattern(`^(npx )?nodemon\s+(--?[a-z-]+\s+)*([^\s-]\S*)$`)
	nodeEntries    = []string{"server.js", "index.js", "app.js", "server.mjs", "index.mjs", "app.mjs", "server.ts",
		"index.ts", "app.ts"}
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
	n := &nodeApp{src: src, tool: toolOf(src, p)}
	if err := n.planInstall(p); err != nil {
		return nil, err
	}
	if err := n.planStart(p); err != nil {
		return nil, err
	}
	bases, release, err := nodeBases(src, p, n.install)
	if err != nil {
		return nil, err
	}
	return &Recipe{Bases: bases, Release: release, Notes: n.notes, Warnings: n.tool.warnings(src, p),
		Site: n.site.output != "", write: n.write}, nil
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
	all, few := n.src.packages()
	isWorkspace := n.src.isWorkspace()
	if !isWorkspace {
		all = nil
	}
	n.workspaces, n.wholeTree = all, isWorkspace && !few || p.readsTree()
	total := len(p.Dependencies) + len(p.DevDependencies) + len(p.Optional)
	n.develop = len(p.DevDependencies) > 0
	for _, dir := range all[:min(len(all), maxPackages)] {
		member, err := readPackage(n.src, path.Join(dir, "package.json"))
		if err != nil {
			return err
		}
		n.wholeTree = n.wholeTree || member.readsTree()
		n.develop = n.develop || len(member.DevDependencies) > 0
		total += len(member.Dependencies) + len(member.DevDependencies) + len(member.Optional)
	}
	vendored := detect.IsDir(n.src, "node_modules")
	n.install = (total > 0 || len(all) > 0) && !vendored
	for _, name := range []string{".npmrc", ".yarnrc.yml", "bunfig.toml"} {
		n.registries = n.registries || strings.Contains(n.src.text(name), "${")
	}
	switch {
	case vendored:
		n.notes = append(n.notes, "using node_modules from the source tree")
	case !n.install:
		n.notes = append(n.notes, "no dependencies to install")
	case n.tool.lock == "":
		n.notes = append(n.notes, "no lock file: versions may differ between builds")
	}
	return nil
}

// planStart decides how the app is built, and whether a program or a folder of files is served.
func (n *nodeApp) planStart(p packageJSON) error {
	f, known := frameworkOf(n.src, p)
	n.build = n.buildCommands(p)
	script := strings.TrimSpace(p.Scripts["start"])
	called := p.resolveScript(script)
	development, files := developmentRE().MatchString(called), fileServerRE().MatchString(called)
	folder := n.src.settings.Manifest.Build.StaticDir
	entry := slices.IndexFunc(nodeEntries, func(name string) bool { return detect.Exists(n.src, name) })
	switch {
	case n.src.settings.DefinesWeb():
		f.output, f.build = "", ""
	case folder != "":
		if len(n.build) == 0 && !known && !detect.IsDir(n.src, folder) {
			return detect.Failed("static", "directory %s not found in the source tree", folder).
				Because("it is set as static_dir in paas.toml, and package.json has no build script to create it")
		}
		f.output, f.fallback = folder, f.fallback || !known
	case script != "" && !development && !files:
		if f.start == nextStandalone && strings.HasPrefix(script, "next start") {
			script = f.start
		}
		n.start, f.output, f.build = nodeScript(p, script), "", ""
	case known && f.start != "" && f.output == "":
		n.start = detect.Argv(f.start)
	case known || files || development:
		f.output = cmp.Or(f.output, unknownOutput)
	case p.Main != "" && detect.Exists(n.src, strings.TrimPrefix(p.Main, "./")):
		n.start = []string{"node", p.Main}
	case entry >= 0:
		n.start = []string{"node", nodeEntries[entry]}
	case len(n.build) == 0:
		return n.noStart()
	default:
		f.output, f.fallback = unknownOutput, true
	}
	n.planBuild(p, f)
	if f.output == "" {
		n.serverEnv = f.serverEnv
		return nil
	}
	if f.output != unknownOutput && !barePathRE().MatchString(f.output) {
		return detect.Failed("static", "cannot serve the output directory %q", f.output).
			WithHint("use only letters, digits, dots, dashes and underscores in its name")
	}
	n.site = f
	n.notes = append(n.notes, n.explainSite(f, script, development))
	return nil
}

// planBuild adds the framework's own steps to the app's build scripts.
func (n *nodeApp) planBuild(p packageJSON, f framework) {
	n.keepsPackages = f.adapter == "" && compilersRE().MatchString(p.Scripts["build"]) &&
		p.Scripts["prebuild"]+p.Scripts["postbuild"]+p.Scripts["heroku-prebuild"]+p.Scripts["heroku-postbuild"] == ""
	if len(n.build) == 0 && f.build != "" {
		n.build = []string{"PATH=/app/node_modules/.bin:$PATH " + f.build}
		if n.tool.name == "yarn" { // yarn may create no node_modules
			n.build[0] = n.tool.run + f.build
		}
	}
	if len(n.build) == 0 {
		return
	}
	for i := range n.build {
		n.build[i] = f.env + n.build[i]
	}
	if f.finish != "" {
		n.build[len(n.build)-1] += " \\\n    && " + f.finish
	}
	if f.adapter != "" {
		n.build = slices.Insert(n.build, 0, n.tool.add+f.adapter)
	}
}

// noStart returns the error for an app that can be neither started nor served.
func (n *nodeApp) noStart() error {
	e := detect.FailedAt("package.json", max(1, n.src.line("package.json", `"scripts"`)), "no start command found").
		Because("it has no start script, build script or main file, and no server.js, index.js or app.js was found")
	if len(n.workspaces) > 0 {
		return e.WithHint("set the app directory: paas apps update --folder " + n.workspaces[0] +
			"\nor start it from the root: add \"start\": \"npm start -w " + path.Base(n.workspaces[0]) +
			"\" to the scripts in package.json")
	}
	return e.WithHint("add \"start\" to the scripts in package.json, or a Procfile with the line \"web: node server.js\"")
}

// explainSite returns the note that explains why the app is served as a static site.
func (n *nodeApp) explainSite(f framework, script string, development bool) string {
	where := "the directory " + f.output
	if f.output == unknownOutput {
		where = "the directory with the built index.html"
	}
	what := cmp.Or(f.name, "a front end") + ": " + where + " is served as a static site"
	if development {
		what += `; the start script "` + script + `" is a development server and is not used`
	}
	return what
}

// buildCommands returns the commands for the package.json scripts that run between install and start. As on Heroku,
// heroku-postbuild replaces build.
func (n *nodeApp) buildCommands(p packageJSON) []string {
	var commands []string
	for _, script := range []string{"heroku-prebuild", cmp.Or(existing(p, "heroku-postbuild"), existing(p, "build"))} {
		if p.Scripts[script] != "" {
			commands = append(commands, n.tool.run+script)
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

// nodeScript returns the command of the start script. It bypasses npm where possible, because npm does not forward
// SIGTERM reliably.
func nodeScript(p packageJSON, script string) []string {
	if m := nodemonRE().FindStringSubmatch(script); m != nil {
		return []string{"node", m[3]}
	}
	if !nodeFileRE().MatchString(script) && p.Scripts["prestart"]+p.Scripts["poststart"] != "" {
		return []string{"npm", "start"}
	}
	return detect.Argv(script)
}
