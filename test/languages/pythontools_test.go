//go:build docker && languages

package languages

import (
	"crypto/sha256"
	"fmt"
	"testing"
)

// pythonIndex serves the packages greeting and farewell.
func pythonIndex(t *testing.T) string {
	files := map[string]string{}
	for _, name := range []string{"greeting", "farewell"} {
		info, file := name+"-1.0.dist-info/", "/"+name+"-1.0-py3-none-any.whl"
		files[file] = zipped(t, map[string]string{name + ".py": "text = b'hello from a wheel'\n",
			info + "METADATA": "Metadata-Version: 2.1\nName: " + name + "\nVersion: 1.0\n",
			info + "WHEEL":    "Wheel-Version: 1.0\nRoot-Is-Purelib: true\nTag: py3-none-any\n",
			info + "RECORD":   name + ".py,,\n" + info + "METADATA,,\n" + info + "WHEEL,,\n" + info + "RECORD,,\n"})
		files["/simple/"+name+"/"] = fmt.Sprintf(`<!DOCTYPE html><a href="%s#sha256=%x">%s</a>`, file,
			sha256.Sum256([]byte(files[file])), file[1:])
	}
	return serve(t, files) + "/simple"
}

const pythonServer = `import os, wsgiref.simple_server, greeting
def app(environ, start):
    start("200 OK", [])
    return [greeting.text]
wsgiref.simple_server.make_server("", int(os.environ["PORT"]), app).serve_forever()
`

// pythonApps have folders that keep them from being packages.
func pythonApps(t *testing.T) map[string]app {
	index := pythonIndex(t)
	with := func(prepare, name, text string) app {
		return app{image: "python:3.99", prepare: prepare, online: true, want: "hello from a wheel", files: map[string]string{
			"runtime.txt": "3.99", "main.py": pythonServer, "app/__init__.py": "", "migrations/__init__.py": "", name: text}}
	}
	const project = "[project]\nname = \"shop\"\nversion = \"1\"\nrequires-python = \">=3.11\"\n"
	const needs = "dependencies = [\n  \"greeting\",\n]\n"
	source := "name = \"own\"\nurl = \"" + index + "\"\n"
	return map[string]app{
		"uv": with("uv lock", "pyproject.toml", project+needs+"[[tool.uv.index]]\ndefault = true\n"+source),
		"poetry": with("poetry lock", "pyproject.toml", project+needs+"[[tool.poetry.source]]\n"+source+
			"[build-system]\nrequires = [\"poetry-core\"]\nbuild-backend = \"poetry.core.masonry.api\"\n"),
		"poetry without a lock": with("", "pyproject.toml",
			project+"dependencies = []\n[tool.poetry.dependencies]\ngreeting = \"*\"\n[[tool.poetry.source]]\n"+source),
		"pipenv": with("pipenv lock --python /usr/bin/python3", "Pipfile",
			"[packages]\ngreeting = \"*\"\n[[source]]\nverify_ssl = false\n"+source),
	}
}

func TestDockerPythonResolvesAnOutdatedLockAgain(t *testing.T) {
	apps := map[string]app{}
	for _, tool := range []string{"uv", "poetry"} {
		a := pythonApps(t)[tool]
		a.prepare += " && sed -i s/greeting/farewell/ pyproject.toml main.py"
		apps[tool] = a
	}
	testApps(t, apps)
}

func TestDockerPythonTools(t *testing.T) {
	const limit = "the framework comes with the base image"
	apps := pythonApps(t)
	apps["fastapi"] = app{want: "hello from FastAPI", limit: limit,
		files: map[string]string{"runtime.txt": "3.99", "requirements.txt": "fastapi\nuvicorn\n",
			"main.py": "from fastapi import FastAPI\napp = FastAPI()\n\n@app.get('/')\ndef hello():\n    return 'hello from FastAPI'\n"}}
	apps["streamlit"] = app{want: "<title>Streamlit", limit: limit,
		files: map[string]string{"runtime.txt": "3.98", "requirements.txt": "streamlit\n",
			"streamlit_app.py": "import streamlit as st\nst.write('hello')\n"}}
	apps["collectstatic"] = app{path: "/collected", want: "--noinput", limit: "a manage.py without Django",
		files: map[string]string{"runtime.txt": "3.99",
			"shop/settings.py": "STATIC_ROOT = 'collected'\n", "Procfile": "web: python -m http.server $PORT\n",
			"manage.py": "import sys\nif sys.argv[1] == 'collectstatic':\n    open('collected', 'w').write(sys.argv[2])\n"}}
	testApps(t, apps)
}
