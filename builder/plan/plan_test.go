package plan

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"strings"
	"testing"

	"paas/builder/detect"
	"paas/builder/recipe"
	"paas/cluster"
	"paas/internal/testutil/fixture"
)

type tree map[string]string

// with returns t with further pairs of names and contents.
func (t tree) with(files ...string) tree {
	t = maps.Clone(t)
	for i := 0; i < len(files); i += 2 {
		t[files[i]] = files[i+1]
	}
	return t
}

// outcome returns the messages, the Dockerfile and the processes of a plan.
func outcome(p *Plan, err error) string {
	text := fmt.Sprintln(p.Found.Headline(), p.Notes, p.Warnings)
	if e, ok := errors.AsType[*cluster.Error](err); ok {
		return fmt.Sprintln(text, "refused:", e.Message, e.Reason, e.Hint)
	}
	return text + build(p)
}

func build(p *Plan) (text string) {
	text = fmt.Sprintln(p.Found)
	if p.Recipe != nil {
		text += "context " + p.Recipe.Context + "\n" + p.Recipe.Render(recipe.Options{Base: p.Recipe.Bases[0], Classic: true}).Text
	}
	all, _ := p.Settings.Processes(p.Found.Method, detect.ImageFacts{Command: []string{"cmd"}, Entrypoint: []string{"entry"}})
	for _, name := range []cluster.ProcessType{"web", "worker", "release"} {
		if x, ok := all[name]; ok {
			text += fmt.Sprintf("%s=%v port=%d%s entrypoint=%t\n", name, x.Command, x.Port, x.Check.Path, x.KeepEntrypoint)
		}
	}
	return text
}

// check requires each part of want, which "|" separates, or its absence after "!".
func check(t *testing.T, got, want string) {
	t.Helper()
	for part := range strings.SplitSeq(want, "|") {
		if text, absent := strings.CutPrefix(part, "!"); strings.Contains(got, text) == absent {
			t.Errorf("want %q in:\n%s", part, got)
		}
	}
}

type cases map[string]struct {
	files tree
	want  string
}

func (all cases) run(t *testing.T) {
	for name, c := range all {
		t.Run(name, func(t *testing.T) { check(t, outcome(Tree(fixture.FS(c.files), "", cluster.BuildSettings{})), c.want) })
	}
}

var (
	nodeApp = tree{"package.json": `{"scripts": {"start": "node a.js"}}`}
	goApp   = tree{"go.mod": "module shop\n", "main.go": "package main\n"}
	django  = tree{"requirements.txt": "django\ngunicorn\n", "manage.py": "'shop.settings'", "notes/migrations/0001_first.py": ""}
	flyApp  = nodeApp.with("ops/Dockerfile", "FROM x", "fly.toml", `build.dockerfile = "/ops/Dockerfile"
		deploy.release_command = "migrate"
		mounts.destination = "/data"
		http_service = {internal_port = 3000, checks = [{path = "/up"}]}`)
	railwayApp = nodeApp.with("railway.json", `{"deploy": {"startCommand": "node b.js"}}`)
)

func TestTheFilesOfOtherPlatformsApply(t *testing.T) {
	cases{
		"Fly": {flyApp.with("Procfile", "web: other"),
			"ops/Dockerfile (fly.toml)|web=[] port=3000/up|release=[migrate]|paas volumes attach data '/data'|Procfile is ignored"},
		"paas.toml comes first": {flyApp.with("paas.toml", "[deploy]\nrelease = 'own'\n[process.web]\nport = 81"), "release=[own]|port=81/up"},
		"another method":        {flyApp.with("paas.toml", "build.method = 'node'"), "Node app|!release=|its commands are ignored"},
		"a Dockerfile outside":  {nodeApp.with("fly.toml", "build.dockerfile = '../Dockerfile'"), "Node app|is not in the source"},
		"Railway":               {railwayApp, "web=[node b.js]|(railway.json)"},
		"Railway's environment": {nodeApp.with("railway.json", `{"deploy": {"startCommand": "a",},
			"environments": {"production": {"deploy": {"startCommand": "b ,}"}}}}`), "web runs: b ,}"},
		"Staticfile":           {tree{"Staticfile": "root: www\nindex_fallback: true", "www/index.html": ""}, "(Staticfile)|for unknown paths"},
		"Railway's entrypoint": {railwayApp.with("Dockerfile", "FROM x"), "web=[node b.js] port=8080 entrypoint=false"},
		"a compiled language":  {goApp.with("railway.toml", "deploy.startCommand = './out'"), "web=[]|its commands are ignored"},
		"Render's build script": {django.with("render.yaml", "{databases: [{}], services: [{type: web, buildCommand: ./build.sh}]}",
			"build.sh", "#!/bin/sh\nset -e\npip install -r requirements.txt\nuv run make css # why\npython manage.py migrate\n"),
			"RUN sh -c 'make css'|release=[python manage.py migrate]|paas links add app app-postgres|!no command runs them"},
		"a worker next to the start script": {nodeApp.with("render.yaml",
			"services: [{type: web, buildCommand: yarn, startCommand: yarn start}, {type: worker, startCommand: node w.js}]"),
			`CMD ["node", "a.js"]|web=[]|worker=[node w.js]|!sh -c`},
		"a worker and a release line": {nodeApp.with("Procfile", "release: x", "render.yaml",
			"services: [{type: web}, {type: worker, startCommand: w}]"), "web=[]|worker=[w]|release=[x]"},
		"only real migrations move": {django.with("railway.toml", "build.buildCommand = 'export A=1; cp -r migrations x; ./manage.py migrate'"),
			"the build runs: export A=1 && cp -r migrations x|release runs: export A=1 && ./manage.py migrate"},
		"a type in capitals": {nodeApp.with("render.yaml", "services: [{type: WEB, startCommand: node own.js}]"), "own.js|!not translated"},
		"another directory":  {nodeApp.with("api/a", "", "render.yaml", "services: [{type: web, rootDir: api, startCommand: x}]"), "--folder 'api'|web=[]"},
		"Netlify": {nodeApp.with("netlify.toml", "build = {command = 'npm ci && node make.js', publish = 'www/'}"),
			"sh -c 'node make.js'|/app/www/ /site/"},
		"Netlify with a server": {tree{"package.json": `{"dependencies": {"next": "16"}, "scripts": {"build": "next build"}}`,
			"netlify.toml": "build.publish = '.next'"}, "web runs: next start"},
		"a plain site":    {tree{"www/index.html": "", "vercel.json": `{"outputDirectory": "www"}`}, "Static site (vercel.json)"},
		"mise":            {django.with("mise.toml", "tools.python = ['3.12', '3.11']"), "Python 3.12 (mise.toml)"},
		"asdf":            {django.with(".tool-versions", "python 3.11.4\n"), "FROM python:3.11-slim"},
		"default version": {nodeApp.with(".mise.toml", "tools.node = 'lts'"), "(the default; choose a version with engines.node"},
	}.run(t)
}

func TestTheSettingsOfAnAppComeBeforeAnotherPlatform(t *testing.T) {
	check(t, outcome(Tree(fixture.FS(railwayApp), "", cluster.BuildSettings{StartCommand: "own"})), "web=[own]|!runs: own")
}

func released(t *testing.T, files tree) *Plan {
	t.Helper()
	var fsys fs.FS = fixture.FS(files)
	s, invalid := detect.Read(fsys)
	p, err := Make(fsys, s, App{Name: "shop", Released: true})
	if err := errors.Join(invalid, err); err != nil {
		t.Fatal(err)
	}
	return p
}

func TestAnAppWithAReleaseKeepsItsBuildUntilItChooses(t *testing.T) {
	site, container := tree{"index.html": "---\n"}, tree{"Dockerfile": "FROM x", "Procfile": "release: x"}
	for change, pair := range map[string][2]tree{
		"release runs: migrate":       {nodeApp, flyApp},
		"web runs: node b.js":         {nodeApp, railwayApp},
		"Python 3.12 (mise.toml)":     {django, django.with("mise.toml", "tools.python = '3.12'")},
		"line for release is ignored": {container, container.with("fly.toml", "")},
		"the binary: pages":           {goApp, goApp.with("pages/a.html", "")},
		"Jekyll site (":               {site, site.with("_config.yml", "")},
	} {
		without, with := released(t, pair[0]), released(t, pair[1])
		if build(with) != build(without) || with.Detection != 0 {
			t.Errorf("the build has changed from:\n%s\nto:\n%s", build(without), build(with))
		}
		check(t, fmt.Sprint(without.Warnings), "!detection")
		check(t, fmt.Sprint(with.Warnings), "detection = 2|"+change)
		check(t, outcome(released(t, pair[1].with("paas.toml", "build.detection = 1")), nil), "!"+change)
		if chosen := released(t, pair[1].with("paas.toml", "build.detection = 2")); build(chosen) == build(with) || chosen.Detection != 2 {
			t.Errorf("%s: the choice has no effect", change)
		}
	}
}

func TestAdviceNamesTheOneChange(t *testing.T) {
	both := goApp.with("Procfile", "web: shop -v", "Dockerfile", "FROM x\nCMD [\"/shop\"]")
	script := both.with("Dockerfile", "FROM x\nENTRYPOINT [\"/app/run.sh\"]")
	cases{
		"Django":              {django, "release: python manage.py migrate --noinput"},
		"it migrates already": {django.with("Procfile", "web: ./run.sh", "run.sh", "python manage.py migrate"), "!release: "},
		"Rails":               {tree{"Gemfile": "gem 'rails'", "config/application.rb": "", "db/migrate/1_a.rb": ""}, "release: bundle exec rails db:migrate"},
		"Prisma 8":            {nodeApp.with("prisma.config.ts", "").with("migrations/snapshots/1/contract.json", ""), "release: npx prisma db migrate"},
		"Prisma 7 with 8": {tree{"prisma/migrations/1/migration.sql": "",
			"package.json": `{"scripts": {"start": "node a.js"}, "dependencies": {"@prisma/prisma7": "7"}}`}, "release: npx prisma7 migrate deploy"},
		"Prisma": {nodeApp.with("prisma/migrations/1/migration.sql", ""), "release: npx prisma migrate deploy"},
		"Laravel": {tree{"index.php": "", "artisan": "", "database/migrations/1.php": "", "config/database.php": "env('DB_CONNECTION', 'sqlite')"},
			"release: php artisan migrate --force|config/database.php uses SQLite"},
		"Phoenix": {tree{"mix.exs": "app: :shop,", "priv/repo/migrations/1_a.exs": "", "lib/shop/release.ex": "defmodule Shop.Release do"},
			"release: bin/shop eval Shop.Release.migrate"},
		"SQLite for tests": {tree{"package.json": `{"devDependencies": {"sqlite3": "5"}}`, "index.js": ""}, "!SQLite"},
		"add-ons":          {nodeApp.with("app.json", `{"addons": ["heroku-redis:mini"]}`), "paas databases create valkey app-valkey"},
		"Procfile and CMD": {both, `replaces the Dockerfile's CMD|method = "go"|!ENTRYPOINT`},
		"shell entrypoint": {both.with("Dockerfile", "FROM x\nENTRYPOINT /shop"), "ENTRYPOINT ignores"},
		"deaf script":      {script.with("run.sh", "#!/bin/sh\nexec /shop"), "ENTRYPOINT ignores"},
		"good script":      {script.with("run.sh", "#!/bin/sh\nexec \"$@\""), "!ENTRYPOINT"},
		"a prebuilt binary": {goApp.with("Dockerfile", "FROM x\nCOPY go.sum* /\nCOPY dist/${TARGETOS}/shop /"),
			`"dist/linux/shop", which is not in the source|method = "go"`},
		"no CMD":                         {nodeApp.with("Dockerfile", "FROM node:alpine\nCOPY . ."), `has no CMD|method = "node"`},
		"a variable of Render":           {django.with("shop/settings.py", "os.environ.get('RENDER_EXTERNAL_HOSTNAME')"), "set RENDER_EXTERNAL_HOSTNAME]"},
		"functions":                      {tree{"package.json": "{}", "index.js": "", "api/a.js": "", "vercel.json": "{}"}, "functions in api do not run"},
		"TanStack without a server":      {tree{"package.json": `{"dependencies": {"@tanstack/react-start": "latest"}}`}, "web runs: srvx|install -g srvx"},
		"a broken file of a site":        {tree{"index.html": "", "vercel.json": "{x", "netlify.toml": "["}, "vercel.json is ignored|!refused"},
		"a broken file":                  {nodeApp.with("railway.json", "/*\n*/\n{x}"), "refused: invalid railway.json line 3"},
		"a broken file that is not read": {nodeApp.with("railway.json", "{", "paas.toml", "build.detection = 1"), "!refused"},
		"Drizzle in a workspace": {tree{"package.json": `{"workspaces": ["api"]}`, "api/package.json": nodeApp["package.json"],
			"api/drizzle.config.ts": "", "api/drizzle/meta/_journal.json": ""}, "release: npx drizzle-kit migrate"},
		"Flask-Migrate": {tree{"requirements.txt": "flask", "app.py": "", "migrations/alembic.ini": "", "migrations/versions/a.py": ""},
			"release: flask db upgrade"},
		"local hosts":                  {django.with("shop/settings.py", "ALLOWED_HOSTS = ['localhost']\n"), "allows only local hosts"},
		"any host":                     {django.with("shop/settings.py", "ALLOWED_HOSTS = ['*']\n"), "!allows only local hosts"},
		"a site for GitHub Pages":      {tree{"package.json": `{"dependencies": {"vite": "7"}}`, "vite.config.js": "{\n  base: '/shop/'}"}, `set base to "/"`},
		"a Dockerfile for development": {tree{"Dockerfile": "FROM x", "hugo.toml": "", "content/a.md": ""}, `copies no file|method = "site"`},
		"other variables":              {nodeApp.with(".env.example", "POSTGRES_HOST=a\nPOSTGRES_DB=b"), "'POSTGRES_HOST:=${db.host}' 'POSTGRES_DB:=${db.name}'"},
		"the usual variable":           {nodeApp.with(".env.example", "POSTGRES_HOST=a\nDATABASE_URL=b"), "!config set"},
		"a Caddyfile":                  {tree{"index.html": "", "Caddyfile": ""}, "Caddyfile is not used"},
		"a Dockerfile elsewhere":       {goApp.with("docker/Dockerfile", ""), "paas apps update --dockerfile docker/Dockerfile"},
	}.run(t)
}

func TestAnAppWithAReleaseIsToldOfItsAddons(t *testing.T) {
	check(t, outcome(released(t, nodeApp.with("app.json", `{"addons": ["heroku-postgresql"]}`)), nil), "addons are not created")
}
