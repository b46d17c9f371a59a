package recipe

import (
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"paas/builder/detect"
	"paas/cluster"
)

var (
	// pythonServerRE finds a server in a command, as a program, a module or a worker class.
	pythonServerRE  = cluster.Pattern(`(?:^|\s|class=)(gunicorn|uvicorn|daphne|hypercorn|granian|waitress|streamlit)(?:-serve|\.workers\.\w+)?(?:\s|$)`)
	includeRE       = cluster.Pattern(`(?m)^[ \t]*(?:-r|--requirement)[ \t=]*(\S+)`)
	pythonCommentRE = cluster.Pattern(`(?m)(^|\s)#.*$`)
	lockedNameRE    = cluster.Pattern(`(?m)^name = "[\w.-]+"$|^ {8}"[\w.-]+": \{$`)
	djangoVersionRE = cluster.Pattern(`using Django (\d+\.\d+)`)
	frameworkRE     = cluster.Pattern(`(?m)^(?:from|import)\s+(flask|fastapi|starlette|litestar|quart|gradio)\b`)
)

// maxRequirementFiles limits the files that requirements.txt includes, directly or not.
const maxRequirementFiles = 30

// includedRequirements returns the text of the files that a file of requirements includes with -r.
func (s source) includedRequirements(first string) string {
	files, text := []string{first}, ""
	for i := 0; i < min(len(files), maxRequirementFiles); i++ {
		part := s.text(files[i])
		if i > 0 {
			text += "\n" + part
		}
		for _, m := range includeRE().FindAllStringSubmatch(part, -1) {
			if file := path.Join(path.Dir(files[i]), m[1]); !slices.Contains(files, file) {
				files = append(files, file)
			}
		}
	}
	return text
}

// lockedPackages returns the lines of the lock files that name a package.
func (s source) lockedPackages() string {
	var names []string
	for _, lock := range []string{"uv.lock", "poetry.lock", "pdm.lock", "Pipfile.lock"} {
		names = append(names, lockedNameRE().FindAllString(s.lockText(lock), -1)...)
	}
	return strings.Join(names, "\n")
}

// planMissing installs the servers that the app's commands need, and the framework of an app that lists no
// dependencies. A process without them would exit immediately. packages is the text of the app's dependencies.
func (p *pythonApp) planMissing(src source, packages string) {
	if p.tool.install == "" {
		if framework := pythonFramework(src); framework != "" {
			p.tool = pythonTool{install: "pip install '" + framework + "'", standalone: true, cache: pipCache}
			p.warnings = append(p.warnings, "installing "+framework+" because the app lists no dependencies: list them "+
				"with pip freeze > requirements.txt")
		}
	}
	for _, command := range append(src.settings.Commands(), strings.Join(p.web, " ")) {
		for _, m := range pythonServerRE().FindAllStringSubmatch(command, -1) {
			if slices.Contains(p.servers, m[1]) {
				continue
			}
			p.servers = append(p.servers, m[1])
			if !hasServerPackage(packages, m[1]) {
				p.warnings = append(p.warnings, unlistedServerWarning(m[1], command))
			}
		}
	}
	if p.tool.install == "" && len(p.servers) > 0 {
		p.tool = pythonTool{install: "pip install " + strings.Join(p.servers, " "), standalone: true, cache: pipCache}
	}
}

// hasServerPackage reports whether the dependencies name a server, or an extra that includes it.
func hasServerPackage(packages, server string) bool {
	packages = strings.ToLower(packages)
	return strings.Contains(packages, server) ||
		server == "uvicorn" && (strings.Contains(packages, "[standard") || strings.Contains(packages, "fastapi[all]"))
}

// pythonFramework returns the requirement for the web framework that the app's source uses, or "".
func pythonFramework(src source) string {
	if strings.Contains(src.text("manage.py"), "django") {
		files, _ := fs.Glob(src, "*/settings.py") // the pattern is valid
		for _, file := range files {
			if version := firstMatch(djangoVersionRE(), src.text(file)); version != "" {
				return "Django~=" + version + ".0"
			}
		}
		return "Django"
	}
	for _, file := range pythonEntryPoints {
		if name := firstMatch(frameworkRE(), src.text(file)); name != "" && !detect.IsDir(src, name) {
			return name
		}
	}
	return ""
}

// installServers writes the step that installs the servers which the dependencies did not bring.
func (p *pythonApp) installServers(d *dockerfile) {
	var commands []string
	for _, name := range p.servers {
		commands = append(commands, "{ python -c 'import "+name+"' 2>/dev/null || "+p.tool.adder()+" "+name+"; }")
	}
	if len(commands) > 0 {
		d.install(minor("Installing "+strings.Join(p.servers, " and "), strings.Join(commands, " && ")), p.tool.registries, p.tool.cache)
	}
}

// unlistedServerWarning asks for a server to be added to the dependencies. That ends the threads that paas gives to gunicorn.
func unlistedServerWarning(server, command string) string {
	warning := fmt.Sprintf("%s serves the app but is not among its dependencies, so its latest version is installed: "+
		"add %[1]s to them", server)
	if strings.Contains(command, gunicornThreads) {
		warning += ", and keep its threads with the line \"threads = 8\" in gunicorn.conf.py"
	}
	return warning
}
