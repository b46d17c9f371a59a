//go:build docker && languages

package languages

import "testing"

// goResponder responds with the value of an expression, which may use the package that it imports.
func goResponder(imported, expression string) string {
	return `package main
import ("fmt"; "net/http"; "os"; "` + imported + `")
func main() {
	http.HandleFunc("/", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintf(w, "%s", ` + expression + `) })
	http.ListenAndServe(":"+os.Getenv("PORT"), nil)
}
`
}

func TestDockerWorkspaceMembers(t *testing.T) {
	const inAPI = "build.folder = 'api'"
	testApps(t, map[string]app{
		"yarn": {image: node, online: true, prepare: "npx --yes yarn@1 install && rm -rf node_modules", want: "built first",
			files: map[string]string{
				"package.json":     `{"private": true, "workspaces": ["api", "lib"]}`,
				"lib/package.json": `{"name": "lib", "version": "1.0.0", "scripts": {"build": "cp source.js index.js"}}`,
				"lib/source.js":    "module.exports = 'built first'",
				"api/package.json": `{"name": "api", "version": "1.0.0", "dependencies": {"lib": "*"}, "scripts": {"start": "node a.js"}}`,
				"api/a.js":         hello("require('lib')"),
			}},
		"go": {want: "from a sibling", files: map[string]string{"paas.toml": inAPI, "go.work": "go 1.26\nuse ./api\nuse ./lib\n",
			"lib/go.mod": "module lib\ngo 1.26\n", "lib/lib.go": "package lib\nconst Text = \"from a sibling\"\n",
			"api/go.mod": "module api\ngo 1.26\n", "api/main.go": goResponder("lib", "lib.Text"),
		}},
		"uv": {image: "python:3.99", prepare: "uv lock --offline", want: "from a sibling", files: map[string]string{"paas.toml": inAPI,
			"pyproject.toml":               "[tool.uv.workspace]\nmembers = ['api', 'lib']\n",
			"lib/pyproject.toml":           "[project]\nname = 'greeting'\nversion = '1'\n[build-system]\nrequires = ['uv_build']\nbuild-backend = 'uv_build'\n",
			"lib/src/greeting/__init__.py": "text = b'from a sibling'\n",
			"api/pyproject.toml":           "[project]\nname = 'api'\nversion = '1'\ndependencies = ['greeting']\n[tool.uv.sources]\ngreeting.workspace = true\n",
			"api/runtime.txt":              "3.99", "api/main.py": pythonServer,
		}},
	})
}

func TestDockerShapes(t *testing.T) {
	testApps(t, map[string]app{
		"MkDocs": {want: "<em>rendered</em>", files: map[string]string{"mkdocs.yml": "site_name: Manual", "docs/index.md": "*rendered*"}},
		"Sphinx": {want: "<em>rendered</em>", files: map[string]string{"docs/conf.py": "extensions = []", "docs/index.rst": "*rendered*"}},
		"shell": {want: "from a script", files: map[string]string{"Aptfile": "busybox",
			"start.sh": "echo from a script >index.html\nexec busybox httpd -f -p $PORT\n"}},
		"Go with a front end": {want: "BUILT BY NODE", files: map[string]string{"go.mod": "module shop\ngo 1.26\n",
			"main.go":         goResponder("bytes", `func() []byte { b, _ := os.ReadFile("ui/page"); return bytes.ToUpper(b) }()`),
			"ui/package.json": `{"engines": {"node": "20"}, "scripts": {"build": "echo built by Node >page"}}`,
			"paas.toml":       "build.command = 'cd ui && npm run build'",
		}},
		"migration in the build script": {want: "1 prisma migrate deploy", files: map[string]string{
			"package.json": `{"scripts": {"build": "prisma migrate deploy && echo 1 >built.json"}}`,
			"index.js":     hello("require('./built.json') + ' ' + require('./package.json').scripts.build"),
		}},
		"Gemfile.lock from macOS": {image: "ruby:3.4", want: "from a Mac", limit: "the gems come with the base image",
			prepare: lockGems + ` && sed -i '/^PLATFORMS/,/^$/c PLATFORMS\n  arm64-darwin-23\n' Gemfile.lock`,
			files: map[string]string{"Gemfile": "gem 'sinatra'\ngem 'puma'\n", "Procfile": "web: bundle exec puma -p $PORT",
				"config.ru": "run ->(_) { [200, {}, ['from a Mac']] }"}},
		"Puppeteer": {want: "42 in a browser", files: map[string]string{"package.json": `{"dependencies": {"puppeteer": "24"}}`,
			"index.js": "let text = ''\n" + hello("text") + `
				require('puppeteer').launch({args: ['--no-sandbox', '--host-resolver-rules=MAP * ~NOTFOUND']}).then(async browser => {
					const result = await (await browser.newPage()).evaluate('6 * 7')
					await browser.close()
					text = result + ' in a browser'
				})`}},
	})
}
