//go:build docker && languages

package languages

import (
	"maps"
	"strings"
	"testing"
)

// libpq is a C function that links a library which only the full images have.
const libpq = "extern int PQlibVersion(void);\nstatic int linked(void) { return PQlibVersion() > 0; }\n"

// TestDockerLinkedLibraries runs an app in each language that compiles against libpq.
func TestDockerLinkedLibraries(t *testing.T) {
	testApps(t, map[string]app{
		"node": {want: "hello 1", files: map[string]string{".nvmrc": "26", "index.js": hello("require('pq')"),
			"package.json": `{"dependencies": {"ms": "2.1.3"}, "scripts": {"build": "gcc -shared -fPIC -I/usr/local/include/node -o node_modules/pq.node pq.c -lpq"}}`,
			"pq.c":         "#include <node_api.h>\n" + libpq + "NAPI_MODULE_INIT() { napi_value v; napi_create_int32(env, linked(), &v); return v; }\n"}},
		"python": {want: "hello 1", files: map[string]string{
			"requirements.txt": "-r requirements/production.txt\n", "requirements/production.txt": "flask\n./pq\n",
			"pq/setup.py": "from setuptools import setup, Extension\nsetup(name='pq', version='1', ext_modules=[Extension('libpq', ['pq.c'], libraries=['pq'])])\n",
			"pq/pq.c": "#include <Python.h>\n" + libpq + `static struct PyModuleDef def = {PyModuleDef_HEAD_INIT, "libpq"};
PyMODINIT_FUNC PyInit_libpq(void) { PyObject *m = PyModule_Create(&def); PyModule_AddIntConstant(m, "linked", linked()); return m; }
`,
			"app.py": "import flask, libpq\napp = flask.Flask(__name__)\napp.add_url_rule('/', view_func=lambda: f'hello {libpq.linked}')\n"}},
		"ruby": {image: "ruby:3.4", want: "hello 1", limit: "the extension is compiled before the push",
			prepare: "ruby -rmkmf -e 'have_library %q(pq); create_makefile %q(pq)' && make && " + lockGems, files: map[string]string{
				"Gemfile":   "source \"https://rubygems.org\"\ngem \"puma\"\n",
				"pq.c":      "#include <ruby.h>\n" + libpq + "void Init_pq(void) { rb_define_global_const(\"LINKED\", INT2FIX(linked())); }\n",
				"config.ru": "require './pq'\nrun ->(_) { [200, {}, [\"hello #{LINKED}\"]] }\n"}},
		"rust": {want: "hello from libpq", files: map[string]string{"Cargo.toml": cargo,
			"src/main.rs": "#[link(name = \"pq\")]\nextern \"C\" { fn PQlibVersion() -> i32; }\n" +
				"fn main() { assert!(unsafe { PQlibVersion() } > 0); server::main() }\nmod server;\n",
			"src/server.rs": strings.Replace(rustServer("hello from libpq"), "fn main", "pub fn main", 1)}},
		"go": {want: "hello 1", files: map[string]string{"go.mod": "module example.com/x\n\ngo 1.24\n",
			"paas.toml": "[build]\npackages = [\"gcc\", \"libc6-dev\", \"libpq-dev\"]\n",
			"main.go":   "package main\n\n/*\n#cgo LDFLAGS: -lpq\n" + libpq + "*/\nimport \"C\"\n" + goMain("C.linked()")}},
	})
}

// goMain returns the rest of a program that responds with the value of expression.
func goMain(expression string) string {
	return `import ("fmt"; "net/http"; "os")

func main() {
	http.ListenAndServe(":"+os.Getenv("PORT"), http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, "hello ", ` + expression + `)
	}))
}
`
}

// TestDockerSystem covers what apps expect of the system that they run in.
func TestDockerSystem(t *testing.T) {
	profile := map[string]string{"Aptfile": "# for JSON\njq\nlibjpeg-turbo8\n", ".profile": "export GREETING=\"$FIRST two\"\n",
		".profile.d/a.sh": "FIRST=one\n"}
	with := func(files map[string]string) map[string]string { maps.Copy(files, profile); return files }
	jq := hello("process.env.GREETING + ' ' + require('child_process').execSync('jq -n 1+2')")
	testApps(t, map[string]app{
		"Aptfile and .profile": {want: "hello one two 3", files: with(map[string]string{"package.json": "{}", "index.js": jq})},
		"Aptfile and .profile, Procfile": {want: "hello one two 3",
			files: with(map[string]string{"package.json": "{}", "a.js": jq, "Procfile": "web: node a.js\n"})},
		"Aptfile and .profile, Go": {want: "hello one two <nil> <nil> US/Eastern US/Pacific", files: with(map[string]string{
			"go.mod": "module example.com/x\n\ngo 1.24\n",
			"main.go": "package main\nimport (\"os/exec\"; \"time\")\n" +
				goMain(`os.Getenv("GREETING"), " ", os.WriteFile("a", nil, 0o644), exec.Command("jq", "-n", "1").Run(), " ", zone, " ", time.Local`) +
				"func init() { os.Setenv(\"TZ\", \"US/Pacific\") }\n" +
				"var zone, _ = time.LoadLocation(\"US/Eastern\")\n"})},
		"excluded .profile": {want: "hello undefined", files: map[string]string{".dockerignore": ".*\n", "package.json": "{}",
			".profile": "export GREETING=one\n", ".profile.d/a.sh": "", "index.js": hello("process.env.GREETING")}},
		"Go writes to its folder": {want: "hello <nil> <nil>", files: map[string]string{
			"go.mod": "module example.com/x\n\ngo 1.24\n", "data/a": "",
			"main.go": "package main\n" + goMain(`os.WriteFile("a", nil, 0o644), os.WriteFile("data/b", nil, 0o644)`)}},
		"PHP writes to its folder": {want: "hello one two 11", files: with(map[string]string{
			"index.php": "<?php echo 'hello ', getenv('GREETING'), ' ', touch('/app/a'), is_file('/usr/bin/jq');"})},
	})
}

// TestDockerNodeStart covers the start commands of package.json.
func TestDockerNodeStart(t *testing.T) {
	const typed = "import http from 'node:http'\nconst text: string = 'hello from TypeScript'\n" +
		"http.createServer((q, s) => s.end(text)).listen(process.env.PORT)\nprocess.on('SIGTERM', () => process.exit(0))\n"
	testApps(t, map[string]app{
		"prestart and npm's variables": {want: "hello migrated shop 1.4.0 start", files: map[string]string{
			"package.json": `{"name": "shop", "version": "1.4.0", "scripts": {"prestart": "printf migrated >done", "start": "node a.js"}}`,
			"a.js": hello("[require('fs').readFileSync('done'), ...['package_name', 'package_version', 'lifecycle_event']" +
				".map(k => process.env['npm_' + k])].join(' ')")}},
		"writes to node_modules": {want: "hello 1000", files: map[string]string{"a.js": hello("require('ms')('1s')"),
			"package.json": `{"scripts": {"start": "mkdir -p node_modules/.cache/a node_modules/ms/b && node a.js"}, "dependencies": {"ms": "2.1.3"}}`}},
		"main that the build makes": {want: "hello from TypeScript", files: map[string]string{"src/index.ts": typed,
			"package.json": `{"main": "dist/index.js", "scripts": {"build": "tsc --noCheck --module commonjs --esModuleInterop --outDir dist src/index.ts"}, "devDependencies": {"typescript": "5"}}`}},
		"tsx among the devDependencies": {want: "hello from TypeScript", files: map[string]string{"server.ts": typed,
			"package.json": `{"scripts": {"start": "tsx server.ts"}, "devDependencies": {"tsx": "4"}}`}},
		"serve -s": {path: "/users/1", want: "200 OK <h1>app</h1>", files: map[string]string{
			"package.json": `{"scripts": {"build": "mkdir www && echo '<h1>app</h1>' >www/index.html", "start": "serve -s www"}}`}},
		"npx eleventy --serve": {want: "<h1>Hello</h1>", files: map[string]string{"index.md": "# Hello\n",
			"package.json": `{"scripts": {"build": "npx @11ty/eleventy", "start": "npx @11ty/eleventy --serve"}, "devDependencies": {"@11ty/eleventy": "3"}}`}},
		"Prisma finds OpenSSL": {want: "hello debian-openssl-3.0.x", limit: "Prisma's platform detection, without its engine",
			files: map[string]string{".nvmrc": "20",
				"package.json": `{"dependencies": {"@prisma/client": "6", "@prisma/get-platform": "6"}}`,
				"index.js":     "require('@prisma/get-platform').getBinaryTargetForCurrentPlatform().then(target => {\n" + hello("target") + "})\n"}},
	})
}
