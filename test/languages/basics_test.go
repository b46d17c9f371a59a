//go:build docker

package languages

import "testing"

// The image substitutes for any Node.js version that an app requests, and includes npm.
const node = "node:20-slim"

// hello returns a program that responds with the value of expression, and exits on SIGTERM.
func hello(expression string) string {
	return "require('http').createServer((q, s) => s.end('hello ' + (" + expression + "))).listen(process.env.PORT)\n" +
		"process.on('SIGTERM', () => process.exit(0))\n"
}

const (
	lockNpm  = "npm install --package-lock-only --ignore-scripts"
	lockPnpm = "npx --yes pnpm@10 install --lockfile-only"
)

// vite returns the command that makes an app from one of Vite's templates.
func vite(template string) string {
	return "npm create --yes vite@7 site -- --template " + template + " && cp -r site/. . && rm -r site && " + lockNpm
}

// goServer returns a program that responds with the value of an expression.
func goServer(imports, expression string) string {
	return "package main\n\nimport (\n\t\"fmt\"\n\t\"net/http\"\n\t\"os\"\n" + imports + ")\n\n" +
		"func main() {\n\thttp.HandleFunc(\"/\", func(w http.ResponseWriter, r *http.Request) { fmt.Fprint(w, \"hello \", " +
		expression + ") })\n" +
		"\tif err := http.ListenAndServe(\":\"+os.Getenv(\"PORT\"), nil); err != nil {\n\t\tpanic(err)\n\t}\n}\n"
}

const goLibrary = "package lib\n\nfunc Name() string { return \"from a module beside it\" }\n"

// TestDockerBasics has the apps that cover most of the recipes in little time, on the base images that the gate makes.
func TestDockerBasics(t *testing.T) {
	const ms = "require('ms')('2 days')"
	const dataFile = `func() string { text, _ := os.ReadFile("data.txt"); return string(text) }()`
	testApps(t, map[string]app{
		"npm workspaces": {image: node, prepare: lockNpm, online: true, want: "hello 172800000", files: map[string]string{
			"package.json":          `{"private": true, "workspaces": ["apps/*"], "scripts": {"start": "node apps/api"}}`,
			"apps/api/package.json": `{"name": "api", "version": "1.0.0", "dependencies": {"ms": "2.1.3"}}`,
			"apps/api/index.js":     hello(ms)}},
		"postinstall reads the app": {image: node, prepare: lockNpm, online: true, want: "hello made of a schema",
			files: map[string]string{
				"package.json": `{"scripts": {"start": "node index.js", "postinstall": "node generate.js"}, "dependencies": {"ms": "2.1.3"}}`,
				"generate.js":  `require("fs").writeFileSync("node_modules/client.js", "module.exports = 'made of " + require("fs").readFileSync("schema") + "'")`,
				"schema":       "a schema", "index.js": hello("require('client')")}},
		"build sees the config": {image: node, config: map[string]string{"NEXT_PUBLIC_API": "https://api.example.com"},
			want: "hello https://api.example.com", files: map[string]string{
				"package.json": `{"scripts": {"start": "node index.js", "build": "node build.js"}}`,
				"build.js":     `require("fs").writeFileSync("api.json", JSON.stringify(process.env.NEXT_PUBLIC_API))`,
				"index.js":     hello("require('./api.json')")}},
		"pnpm workspaces": {image: node, prepare: lockPnpm, online: true, want: "hello 172800000", files: map[string]string{
			"package.json":          `{"private": true, "scripts": {"start": "node apps/api"}}`,
			"pnpm-workspace.yaml":   "packages: ['apps/*', 'lib']\n",
			"apps/api/package.json": `{"name": "api", "version": "1.0.0", "dependencies": {"lib": "workspace:*"}}`,
			"apps/api/index.js":     hello("require('lib')"),
			"lib/package.json":      `{"name": "lib", "version": "1.0.0", "dependencies": {"ms": "2.1.3"}}`,
			"lib/index.js":          "module.exports = " + ms}},
		"vite, react": {image: node, prepare: vite("react"), online: true, want: "/assets/index-"},
		"own front-end build": {image: node, want: "built", files: map[string]string{
			"package.json": `{"scripts": {"dev": "vite", "build": "node build.js", "preview": "vite preview"}}`,
			"index.html":   "source",
			"build.js":     `require("fs").mkdirSync("dist"); require("fs").writeFileSync("dist/index.html", "built")`}},
		"go workspace": {want: "hello from a module beside it as user 65534 with a data file",
			files: map[string]string{"go.work": "go 1.24\n\nuse (\n\t./api\n\t./lib\n)\n",
				"api/go.mod":  "module example.com/api\n\ngo 1.24\n",
				"api/main.go": goServer("\n\t\"example.com/lib\"\n", `lib.Name(), " as user ", os.Getuid(), `+dataFile),
				"data.txt":    " with a data file",
				"lib/go.mod":  "module example.com/lib\n\ngo 1.24\n", "lib/lib.go": goLibrary}},
		"python without packages": {want: "hello from Python", files: map[string]string{"requirements.txt": "", "app.py": `import http.server, os, signal, sys
signal.signal(signal.SIGTERM, lambda *a: sys.exit(0))
class Hello(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200); self.end_headers(); self.wfile.write(b"hello from Python")
http.server.HTTPServer(("", int(os.environ["PORT"])), Hello).serve_forever()
`}},
	})
}
