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
	staticRootRE      = cluster.Pattern(`(?m)^\s*STATIC_ROOT\s*=`)
	pythonEntryPoints = []string{"app.py", "main.py", "server.py", "wsgi.py", "asgi.py", "streamlit_app.py", "app/main.py",
		"app/__init__.py", "src/main.py", "api/main.py"}
)

// pythonWeb guesses the web command.
func pythonWeb(src source, packages string) []string {
	has := func(name string) bool { return strings.Contains(strings.ToLower(packages), name) }
	if manage, ok, err := detect.ReadRaw(src, "manage.py"); err == nil && ok {
		return djangoWeb(manage, has)
	}
	for _, file := range pythonEntryPoints {
		data, ok, err := detect.ReadRaw(src, file)
		if err != nil || !ok {
			continue
		}
		module := strings.TrimSuffix(strings.ReplaceAll(strings.TrimSuffix(file, ".py"), "/", "."), ".__init__")
		if command := pythonServer(data, module, file, has); command != "" {
			return detect.Argv(command)
		}
		if path.Base(file) != "__init__.py" {
			return []string{"python", file}
		}
	}
	return nil
}

func djangoWeb(manage []byte, has func(string) bool) []string {
	m := djangoSettingsRE().FindSubmatch(manage)
	if m == nil {
		return detect.Argv("python manage.py runserver 0.0.0.0:$PORT")
	}
	project := string(m[1])
	switch {
	case has("uvicorn"):
		return detect.Argv("uvicorn " + project + ".asgi:application --host 0.0.0.0 --port $PORT --proxy-headers")
	case has("daphne"):
		return detect.Argv("daphne -b 0.0.0.0 -p $PORT " + project + ".asgi:application")
	case has("gunicorn"):
		return detect.Argv("gunicorn " + project + ".wsgi --bind 0.0.0.0:$PORT")
	}
	return detect.Argv("python manage.py runserver 0.0.0.0:$PORT")
}

// pythonServer returns the web command for the framework that a module uses, or "" if it uses none.
func pythonServer(data []byte, module, file string, has func(string) bool) string {
	if m := fastAPIAppRE().FindSubmatch(data); m != nil && (has("uvicorn") || has("fastapi[standard]")) {
		return "uvicorn " + module + ":" + string(m[1]) + " --host 0.0.0.0 --port $PORT --proxy-headers"
	}
	app := ""
	if m := flaskAppRE().FindSubmatch(data); m != nil {
		app = string(m[1])
	} else if m := flaskFactoryRE().FindSubmatch(data); m != nil && has("flask") {
		app = string(m[1]) + "()"
	}
	switch {
	case strings.HasSuffix(app, ")") && has("gunicorn"):
		return "gunicorn '" + module + ":" + app + "' --bind 0.0.0.0:$PORT"
	case app != "" && has("gunicorn"):
		return "gunicorn " + module + ":" + app + " --bind 0.0.0.0:$PORT"
	case app != "" && has("flask"):
		return "flask --app " + module + " run --host 0.0.0.0 --port $PORT"
	case streamlitRE().Match(data):
		return "streamlit run " + file + " --server.port $PORT --server.address 0.0.0.0 --server.headless true"
	case gradioRE().Match(data):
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
