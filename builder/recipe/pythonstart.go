package recipe

import (
	"io/fs"
	"path"
	"strings"

	"paas/builder/detect"
	"paas/cluster"
	"paas/cluster/format"
)

var (
	djangoSettingsRE  = cluster.Pattern(`["']([A-Za-z_][A-Za-z0-9_.]*)\.settings[A-Za-z0-9_.]*["']`)
	flaskAppRE        = cluster.Pattern(`(?m)^([A-Za-z_][A-Za-z0-9_]*)\s*(?::[^=\n]*)?=\s*(?:flask\.)?Flask\(`)
	flaskFactoryRE    = cluster.Pattern(`(?m)^def (create_app|make_app)\(`)
	fastAPIAppRE      = cluster.Pattern(`(?m)^([A-Za-z_][A-Za-z0-9_]*)\s*(?::[^=\n]*)?=\s*(?:fastapi\.FastAPI|FastAPI|Starlette|Litestar|Quart)\(`)
	streamlitRE       = cluster.Pattern(`(?m)^(?:import|from)\s+streamlit\b`)
	gradioRE          = cluster.Pattern(`(?m)^(?:import|from)\s+gradio\b`)
	ownServerRE       = cluster.Pattern(`(?m)^\s*(?:import|from)\s+(?:hypercorn|granian)\b`)
	staticRootRE      = cluster.Pattern(`(?m)^\s*STATIC_ROOT\s*=`)
	pythonEntryPoints = []string{"app.py", "main.py", "server.py", "wsgi.py", "asgi.py", "streamlit_app.py", "app/main.py",
		"app/__init__.py", "src/main.py", "api/main.py"}
)

// planStart chooses the web command unless the settings define it. It returns the worker of an app that serves no requests.
func (p *pythonApp) planStart(src source, packages string) (worker detect.Implied, err error) {
	if src.settings.DefinesWeb() {
		return worker, nil
	}
	has := func(name string) bool { return strings.Contains(strings.ToLower(packages), name) }
	p.web = usualPythonWeb(src, has)
	switch {
	case p.web == nil && src.isBot():
		return detect.Implied{Type: "worker", Command: "python bot.py", Origin: "a bot needs no port"}, nil
	case p.web != nil && !src.settings.Observed.Adapt:
		return worker, nil
	}
	if project := src.findDjango(); project.web(has) != nil {
		p.web = project.web(has)
		return worker, nil
	}
	return worker, p.planFromTree(src, has)
}

// startsItselfRE matches a script that starts a server or a bot.
var startsItselfRE = cluster.Pattern(`(?m)^[^#\n]*\b(run|run_polling|serve|serve_forever|launch|listen|start)\(`)

// planFromTree replaces the usual web command, if any, with that of the best entry in the tree.
func (p *pythonApp) planFromTree(src source, has func(string) bool) error {
	tree := src.pythonTree()
	var files, commands []string
	for _, e := range tree.best() {
		if command := tree.command(e, has); command != "" {
			files, commands = append(files, cluster.Quote(e.file)), append(commands, command)
		}
	}
	switch {
	case len(commands) == 1 && !p.keepsScript(tree):
		p.web = detect.Argv(commands[0])
	case p.web != nil:
	case len(commands) > 1:
		return detect.NoStartCommand("python").Because("found several apps: %s", format.Excerpt(strings.Join(files, ", "), 400)).
			WithFixes(chooseCommand(files, commands)...)
	default:
		return detect.NoStartCommand("python").
			Because("found no Procfile, no Django project with a wsgi.py, no app of Flask, FastAPI, Streamlit or the like, and no app.py or main.py").
			WithFixes(chooseScript(tree)...)
	}
	return nil
}

// keepsScript reports whether the usual command runs a script that starts something else than the best entry, such as a bot
// with a small web server, or a production server of its own.
func (p *pythonApp) keepsScript(tree *pythonTree) bool {
	if len(p.web) != 2 || p.web[0] != "python" {
		return false
	}
	code, best := tree.code[p.web[1]], tree.best()[0]
	if best.file == p.web[1] {
		return ownServerRE().MatchString(code) || best.kind == aiohttpApp || strings.Contains(code, "waitress")
	}
	development := strings.Contains(code, "uvicorn.run(") || strings.Contains(code, "app.run(") && best.kind == wsgiApp
	return startsItselfRE().MatchString(code) && !development
}

var (
	scriptCommandRE = cluster.Pattern(`\bpython[\d.]* (?:-u )?([\w./-]+\.py)\b`)
	debuggerRE      = cluster.Pattern(`(?m)^[^#\n]*\.run(_server)?\([^)]*debug *= *True`)
)

// warnOfDebuggers names the scripts among the app's commands that start a development server with its debugger.
func (p *pythonApp) warnOfDebuggers(src source) {
	for _, command := range append(src.settings.Commands(), strings.Join(p.web, " ")) {
		if file := path.Clean(firstMatch(scriptCommandRE(), command)); debuggerRE().MatchString(src.code(file)) {
			p.warnings = append(p.warnings, file+" starts a debugger, which shows visitors the app's code and lets them run theirs; remove debug=True")
		}
	}
}

// chooseScript offers the scripts in the root as start commands.
func chooseScript(tree *pythonTree) cluster.Fixes {
	var files, commands []string
	for _, file := range tree.files {
		if !strings.Contains(file, "/") && file != "setup.py" && startsItselfRE().MatchString(tree.code[file]) {
			files, commands = append(files, cluster.Quote(file)), append(commands, "python "+shellPath(file))
		}
	}
	if len(files) == 0 {
		return cluster.Fixes{cluster.Details("name the start command in a Procfile", "paas help procfile")}
	}
	return chooseCommand(files, commands)
}

// usualPythonWeb returns the web command for Django in the root, or for the first of pythonEntryPoints, or nil.
func usualPythonWeb(src source, has func(string) bool) []string {
	if manage, ok, err := detect.ReadRaw(src, "manage.py"); err == nil && ok {
		if command := djangoWeb(src, string(manage), has); command != nil {
			return command
		}
	}
	for _, file := range pythonEntryPoints {
		data, ok, err := detect.ReadRaw(src, file)
		if err != nil || !ok {
			continue
		}
		module := strings.TrimSuffix(strings.ReplaceAll(strings.TrimSuffix(file, ".py"), "/", "."), ".__init__")
		if command := pythonServer(string(data), module, file, has); command != "" {
			return detect.Argv(command)
		}
		if path.Base(file) != "__init__.py" {
			return []string{"python", file}
		}
	}
	return nil
}

// djangoWeb returns nil if it finds no project.
func djangoWeb(src source, manage string, has func(string) bool) []string {
	project := firstMatch(djangoSettingsRE(), manage)
	if project == "" {
		files, _ := fs.Glob(src, "*/wsgi.py") // the pattern is valid
		if len(files) == 0 || !envNameRE().MatchString(path.Dir(files[0])) {
			return nil
		}
		project = path.Dir(files[0])
	}
	return detect.Argv(djangoServer(project, has))
}

// djangoServer returns the command that serves the package of a project.
func djangoServer(project string, has func(string) bool) string {
	switch {
	case has("uvicorn"):
		return uvicorn(project + ".asgi:application")
	case has("daphne"):
		return "daphne -b 0.0.0.0 -p $PORT " + project + ".asgi:application"
	}
	return gunicorn(project+".wsgi", has)
}

// uvicorn returns the command that serves an ASGI app.
func uvicorn(app string) string {
	return "uvicorn " + app + " --host 0.0.0.0 --port $PORT --proxy-headers"
}

// scriptServer returns the command that runs a script of Streamlit or Gradio.
func scriptServer(kind pythonKind, file string) string {
	if kind == gradioScript {
		return "GRADIO_SERVER_NAME=0.0.0.0 GRADIO_SERVER_PORT=$PORT python " + file
	}
	return "streamlit run " + file + " --server.port $PORT --server.address 0.0.0.0 --server.headless true"
}

const gunicornThreads = " --threads 8 --keep-alive 0"

// gunicorn returns the command that serves a WSGI app. An app that does not list gunicorn was developed on a server with
// threads, and gets them here too. Threaded workers would wait for idle connections before they stop.
func gunicorn(app string, has func(string) bool) string {
	command := "gunicorn " + app + " --bind 0.0.0.0:$PORT"
	if !has("gunicorn") {
		command += gunicornThreads
	}
	return command
}

// pythonServer returns the web command for the framework that a module uses. It returns "" if the module uses none, or
// starts another production server itself.
func pythonServer(text, module, file string, has func(string) bool) string {
	asgi, app := firstMatch(fastAPIAppRE(), text), firstMatch(flaskAppRE(), text)
	if factory := firstMatch(flaskFactoryRE(), text); app == "" && factory != "" && (has("flask") || strings.Contains(text, "Flask(")) {
		app = factory + "()"
	}
	switch {
	case ownServerRE().MatchString(text) && strings.Contains(text, "__main__") && !has("gunicorn") && !has("uvicorn"):
		return ""
	case asgi != "":
		return uvicorn(module + ":" + asgi)
	case strings.HasSuffix(app, ")"):
		return gunicorn("'"+module+":"+app+"'", has)
	case app != "":
		return gunicorn(module+":"+app, has)
	case streamlitRE().MatchString(text):
		return scriptServer(streamlitScript, file)
	case gradioRE().MatchString(text):
		return scriptServer(gradioScript, file)
	}
	return ""
}

// collectsStatic reports whether the app is a Django app that sets STATIC_ROOT.
func collectsStatic(src source) bool {
	if !detect.Exists(src, "manage.py") {
		return false
	}
	for _, pattern := range []string{"*/settings.py", "*/settings/*.py", "settings.py"} {
		files, err := fs.Glob(src, pattern)
		if err != nil {
			continue
		}
		for _, file := range files {
			if data, ok, err := detect.ReadRaw(src, file); err == nil && ok && staticRootRE().Match(data) {
				return true
			}
		}
	}
	return false
}

// isBot reports whether the app is a bot.py that serves no requests, and that no process starts yet.
func (s source) isBot() bool {
	return !s.settings.Legacy && !s.settings.Service && detect.IsFile(s, "bot.py") && !frameworkRE().MatchString(s.text("bot.py")) &&
		len(s.settings.Manifest.Processes) == 0
}
