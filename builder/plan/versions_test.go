package plan

import (
	"testing"

	"paas/cluster"
	"paas/internal/testutil/fixture"
)

func TestOldPackagesGetAReleaseThatTheyWorkOn(t *testing.T) {
	old := django.with("requirements.txt", "Django==4.0.3\ngunicorn==20.1.0\n")
	cra := func(build string) tree {
		return tree{"package.json": `{"dependencies": {"react-scripts": "4.0.3"}, "scripts": {"build": "` + build + `"}}`}
	}
	cases{
		"pins":                {old, "Python 3.10 (the newest for django 4.0.3; choose|FROM python:3.10-slim"},
		"a chosen version":    {old.with(".python-version", "3.13"), "Python 3.13 (.python-version)"},
		"a range":             {old.with("pyproject.toml", "project.requires-python = '>=3.11'"), "Python 3.11 (the newest for gunicorn"},
		"version 1":           {old.with("paas.toml", "build.detection = 1"), "Python 3.14"},
		"old next to new":     {django.with("requirements.txt", "Django==6.0\ngunicorn==20.1.0"), "Python 3.14"},
		"old next to a bound": {django.with("requirements.txt", "Django>=6.0\ngunicorn==20.1.0"), "Python 3.14"},
		"an unused webpack":   {tree{"package.json": `{"dependencies": {"next": "^15.0.0", "webpack": "4.46.0"}}`}, "Node 26"},
		"no exact pin":        {django.with("requirements.txt", "Django==5.2.*\nnumpy==1.19.0; python_version < '3.9'"), "Python 3.14"},
		"Poetry":              {django.with("pyproject.toml", "[tool]", "poetry.lock", "name = \"pydantic\"\nversion = \"2.7.4\""), "Python 3.12"},
		"npm":                 {nodeApp.with("package-lock.json", `{"node_modules/jwa": { "version": "1.4.1"}}`), "Node 24 (the newest for jwa 1.4.1"},
		"Yarn":                {nodeApp.with("yarn.lock", "\njwa@^2.0.0:\n  version \"2.0.0\""), "Node 24"},
		"pnpm":                {nodeApp.with("pnpm-lock.yaml", "packages:\n  /jwa@1.4.1:\n"), "Node 24"},
		"Bun":                 {nodeApp.with("bun.lock", `"jwa": ["jwa@1.4.1", ""]`), "Node 24"},
		"a fixed package":     {nodeApp.with("yarn.lock", "\njwa@^1.4.1:\n  version \"1.4.2\"\n\"@types/jwa@1\":\n  version \"1.0.0\""), "Node 26"},
		"webpack 4":           {cra("react-scripts build"), "Node 16"},
		"its workaround":      {cra("react-scripts --openssl-legacy-provider build"), "Node 26"},
		"Rails":               {tree{"Gemfile": "", "config.ru": "", "Gemfile.lock": "    railties (7.0.8)\n"}, "Ruby 3.3 (the newest for railties"},
		"engines.pnpm":        {tree{"package.json": `{"engines": {"pnpm": "9.x"}, "scripts": {"build": "a"}}`, "pnpm-lock.yaml": ""}, "pnpm@9\n"},
	}.run(t)
}

func TestNoRequestForAVersionIsIgnoredSilently(t *testing.T) {
	cases{
		"the latest":       {tree{"Gemfile": "", "config.ru": "", "mise.toml": "tools.ruby = 'latest'"}, "Ruby 4.0 (mise.toml)|!has no"},
		"another language": {nodeApp.with("mise.toml", "tools.python = '3.13'"), "the image has no python"},
	}.run(t)
	app := App{Name: "app", Detection: 2, Variables: map[string]bool{"NODE_VERSION": true, "API_VERSION": true}}
	check(t, outcome(app.Tree(fixture.FS(nodeApp), "", cluster.BuildSettings{})), "does not follow NODE_VERSION;")
}
