package recipe

import (
	"io/fs"
	"path"
	"strings"

	"paas/builder/detect"
	"paas/cluster"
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

// pythonWeb guesses the web command.
func pythonWeb(src source, packages string) []string {
	has := func(name string) bool { return strings.Contains(strings.ToLower(packages), name) }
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
	switch {
	case has("uvicorn"):
		return detect.Argv("uvicorn " + project + ".asgi:application --host 0.0.0.0 --port $PORT --proxy-headers")
	case has("daphne"):
		return detect.Argv("daphne -b 0.0.0.0 -p $PORT " + project + ".asgi:application")
	}
	return detect.Argv(gunicorn(project+".wsgi", has))
}

// gunicorn returns the command that serves a WSGI app. An app that does not list gunicorn was developed on a server with
// threads, and gets them here too. Threaded workers would wait for idle connections before they stop.
func gunicorn(app string, has func(string) bool) string {
	command := "gunicorn " + app + " --bind 0.0.0.0:$PORT"
	if !has("gunicorn") {
		command += " --threads 8 --keep-alive 0"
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
		return "uvicorn " + module + ":" + asgi + " --host 0.0.0.0 --port $PORT --proxy-headers"
	case strings.HasSuffix(app, ")"):
		return gunicorn("'"+module+":"+app+"'", has)
	case app != "":
		return gunicorn(module+":"+app, has)
	case streamlitRE().MatchString(text):
		return "streamlit run " + file + " --server.port $PORT --server.address 0.0.0.0 --server.headless true"
	case gradioRE().MatchString(text):
		return "GRADIO_SERVER_NAME=0.0.0.0 GRADIO_SERVER_PORT=$PORT python " + file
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
