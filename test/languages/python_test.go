//go:build docker && languages

package languages

import (
	"testing"

	"paas/cluster"
)

// version chooses the image in which pip finds the frameworks without a registry.
const version = "3.14\n"

// The project allows another host, has no STATIC_ROOT, and nothing migrates its SQLite file.
func TestDockerDjangoWorksUnmodified(t *testing.T) {
	const urls = `from django.contrib.auth.models import Group
from django.http import HttpResponse
from django.urls import path
urlpatterns = [path("", lambda request: HttpResponse("%d groups" % Group.objects.count()))]
`
	project := func(path, want string) app {
		return app{image: "python:3.14", path: path, want: want, observed: cluster.NewAppSettings(),
			prepare: "pip install -q django && django-admin startproject shop . && mv urls.txt shop/urls.py && " +
				`printf 'DEBUG = False\nALLOWED_HOSTS = ["old.example"]\n' >>shop/settings.py`,
			files: map[string]string{".python-version": version, "requirements.txt": "Django\ngunicorn\n", "urls.txt": urls}}
	}
	testApps(t, map[string]app{"tables": project("/", "0 groups"), "static files": project("/static/admin/css/base.css", "body")})
}

func TestDockerPython(t *testing.T) {
	testApps(t, map[string]app{
		"flask": {want: "hello from Flask",
			files: map[string]string{".python-version": version, "requirements.txt": "Flask\ngunicorn\n",
				"app.py": "from flask import Flask\napp = Flask(__name__)\n\n@app.get('/')\ndef hello():\n    return 'hello from Flask'\n"}},
		"flask without a server": {want: "hello from gunicorn", files: map[string]string{"requirements.txt": "Flask\n# gunicorn\n",
			"app.py": "import flask\napp = flask.Flask(__name__)\n\n@app.get('/')\ndef hello():\n    return 'hello from ' + flask.request.environ['SERVER_SOFTWARE']\n"}},
		"fastapi without a server": {want: "hello from FastAPI", files: map[string]string{"requirements.txt": "fastapi\n",
			"main.py": "from fastapi import FastAPI\napp = FastAPI()\n\n@app.get('/')\ndef hello():\n    return 'hello from FastAPI'\n"}},
		"flask factory": {want: "hello from a factory",
			files: map[string]string{".python-version": version, "requirements.txt": "Flask\ngunicorn\n",
				"app.py": "from flask import Flask\n\ndef create_app():\n    app = Flask(__name__)\n    app.add_url_rule('/', view_func=lambda: 'hello from a factory')\n    return app\n"}},
		"starlette, pyproject.toml": {want: "hello from Starlette", files: map[string]string{".python-version": version,
			"pyproject.toml": "[project]\nname = \"x\"\nversion = \"1\"\ndependencies = [\"starlette\", \"uvicorn\"]\n",
			"static/a.css":   "", "migrations/1.sql": "",
			"app/main.py": "from starlette.applications import Starlette\nfrom starlette.responses import PlainTextResponse\nfrom starlette.routing import Route\n\napp = Starlette(routes=[Route('/', lambda request: PlainTextResponse('hello from Starlette'))])\n"}},
		"django, static files": {image: "python:3.14",
			prepare: "pip install -q django && django-admin startproject shop . && printf 'STATIC_ROOT = BASE_DIR / \"collected\"\\nALLOWED_HOSTS = [\"*\"]\\n' >>shop/settings.py",
			path:    "/admin/login/", want: "Django administration",
			files: map[string]string{".python-version": version, "requirements.txt": "Django\ngunicorn\n"}},
		"package in C": {want: "hello from C 42",
			files: map[string]string{".python-version": version, "requirements.txt": "./c\n",
				"c/setup.py": "from setuptools import setup, Extension\nsetup(name='fast', version='1', ext_modules=[Extension('fast', ['fast.c'])])\n",
				"c/fast.c": `#include <Python.h>
static PyObject *answer(PyObject *self, PyObject *args) { return PyLong_FromLong(42); }
static PyMethodDef methods[] = {{"answer", answer, METH_NOARGS, ""}, {0}};
static struct PyModuleDef module = {PyModuleDef_HEAD_INIT, "fast", 0, -1, methods};
PyMODINIT_FUNC PyInit_fast(void) { return PyModule_Create(&module); }
`,
				"app.py": `import os, signal, sys, wsgiref.simple_server, fast
signal.signal(signal.SIGTERM, lambda *a: sys.exit(0))
def app(environ, start):
    start("200 OK", [])
    return [b"hello from C %d" % fast.answer()]
wsgiref.simple_server.make_server("", int(os.environ["PORT"]), app).serve_forever()
`}},
	})
}

// These apps install from PyPI. backports.strenum excludes this Python since version 1.3, which only pip respects.
func TestDockerRequirements(t *testing.T) {
	installs := func(name, want string) app {
		return app{want: want, observed: cluster.NewAppSettings(), files: map[string]string{".python-version": "3.13",
			"requirements.txt": name + "\n", "app.py": `import importlib.metadata, os, pip, signal, sys, wsgiref.simple_server
signal.signal(signal.SIGTERM, lambda *a: sys.exit(0))
def app(environ, start):
    start("200 OK", [])
    package = importlib.metadata.distribution(open("requirements.txt").read().split("=")[0].strip())
    return [(package.version + " by " + package.read_text("INSTALLER")).encode()]
wsgiref.simple_server.make_server("", int(os.environ["PORT"]), app).serve_forever()
`}}
	}
	testApps(t, map[string]app{
		"uv installs":      installs("six==1.16.0", "1.16.0 by uv"),
		"pip takes over":   installs("backports.strenum", "1.2.8 by pip"),
		"packages overlap": installs("PyJWT==2.10.1\njwt==1.3.1", "2.10.1 by pip"),
	})
}
