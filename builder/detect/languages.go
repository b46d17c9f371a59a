package detect

import (
	"io/fs"
	"path"
	"slices"

	"paas/cluster"
)

// language is a kind of app that paas writes a Dockerfile for.
type language struct {
	method Method
	name   string // for display
	// markers are names or glob patterns of files at the root of a tree. Any of them identifies the language.
	markers []string
	// unless reports whether a tree is of another kind despite a mark. It may be nil.
	unless func(fs.FS) bool
}

// languages are listed in the order of detection. Node comes last, because apps in most languages have a package.json
// for their assets.
var languages = []language{
	{MethodRuby, "Ruby", []string{"Gemfile"}, nil},
	{MethodPHP, "PHP", []string{"composer.json", "index.php"}, nil},
	{MethodElixir, "Elixir", []string{"mix.exs"}, nil},
	{MethodJava, "Java", []string{"pom.xml", "build.gradle", "build.gradle.kts", "settings.gradle", "settings.gradle.kts"}, nil},
	{MethodDotnet, ".NET", []string{"*.sln", "*.slnx", "*.csproj", "*.fsproj", "*.vbproj"}, nil},
	{MethodRust, "Rust", []string{"Cargo.toml"}, isTauriApp},
	{MethodGo, "Go", []string{"go.mod", "go.work"}, nil},
	{MethodPython, "Python", slices.Concat(pythonAppFiles, pythonToolFiles), hasPythonTools},
	{MethodDeno, "Deno", []string{"deno.json", "deno.jsonc"}, func(fsys fs.FS) bool { return Exists(fsys, "package.json") }},
	{MethodNode, "Node", []string{"package.json"}, isPlainSite},
	{MethodShell, "Shell", nil, nil}, // see Settings.script
}

// find returns the file in dir that identifies the language, or "".
func (l language) find(fsys fs.FS, dir string) string {
	for _, mark := range l.markers {
		if Exists(fsys, path.Join(dir, mark)) {
			return mark
		}
		if found, err := fs.Glob(fsys, path.Join(dir, mark)); err == nil && len(found) > 0 && IsFile(fsys, found[0]) {
			return path.Base(found[0])
		}
	}
	return ""
}

// languageOf returns the language of a tree and the file that identifies it.
func languageOf(fsys fs.FS) (l language, mark string, ok bool) {
	for _, l := range languages {
		if mark := l.find(fsys, "."); mark != "" && (l.unless == nil || !l.unless(fsys)) {
			return l, mark, true
		}
	}
	return language{}, "", false
}

// Language returns the display name of the method's language, or "" if it has none.
func (m Method) Language() string {
	for _, l := range languages {
		if l.method == m {
			return l.name
		}
	}
	return ""
}

// Generated reports whether paas writes the Dockerfile.
func (m Method) Generated() bool { return m == MethodSite || m.Language() != "" }

// isTauriApp reports whether the tree is a Tauri app. Only its pages can be served, not its Rust code.
func isTauriApp(fsys fs.FS) bool { return IsDir(fsys, "src-tauri") }

// isPlainSite reports whether the tree is a static site whose package.json lists only development tools.
func isPlainSite(fsys fs.FS) bool {
	if _, ok := siteDir(fsys); !ok {
		return false
	}
	data, ok, err := ReadRaw(fsys, resolveName(fsys, "package.json"))
	programs := slices.ContainsFunc([]string{"server.js", "index.js", "app.js", "server.mjs",
		"index.mjs"}, func(name string) bool { return Exists(fsys, name) })
	return err == nil && ok && !nodeProgramsRE().Match(data) && !programs
}

var (
	// pythonAppFiles occur only in Python apps. pythonToolFiles may also list development tools for an app in another
	// language.
	pythonAppFiles  = []string{"manage.py", "uv.lock", "poetry.lock", "pdm.lock", "Pipfile"}
	pythonToolFiles = []string{"requirements.txt", "pyproject.toml"}

	pythonWebRE    = cluster.Pattern(`(?i)\b(django|flask|fastapi|starlette|uvicorn|gunicorn|hypercorn|daphne|aiohttp|tornado|bottle|sanic|streamlit|gradio|dash|quart|litestar|falcon|pyramid)\b`)
	nodeProgramsRE = cluster.Pattern(`"(start|build)"\s*:`)
)

// hasPythonTools reports whether a tree's Python packages are only tools of a Node app. That is the case if they
// include no web framework, and either package.json has a build or start script or there is no Python program.
func hasPythonTools(fsys fs.FS) bool {
	if slices.ContainsFunc(pythonAppFiles, func(name string) bool { return Exists(fsys, name) }) {
		return false
	}
	for _, name := range pythonToolFiles {
		if data, ok, err := ReadRaw(fsys, resolveName(fsys, name)); err == nil && ok && pythonWebRE().Match(data) {
			return false
		}
	}
	data, ok, err := ReadRaw(fsys, resolveName(fsys, "package.json"))
	if err != nil || !ok {
		return false
	}
	programs, err := fs.Glob(fsys, "*.py")
	return nodeProgramsRE().Match(data) || err == nil && len(programs) == 0
}
