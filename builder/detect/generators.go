package detect

import (
	"io/fs"
	"slices"
	"strings"

	"paas/cluster"
)

// Generator is a program that makes a static site.
type Generator string

// The generators of MethodSite. A Jekyll site with a Gemfile is built as a Ruby app instead, and a site with a JavaScript
// generator as a Node app.
const (
	Hugo   Generator = "Hugo"
	Jekyll Generator = "Jekyll"
	MkDocs Generator = "MkDocs"
	Sphinx Generator = "Sphinx"
)

var (
	hugoKeyRE     = cluster.Pattern(`(?im)^\s*"?baseurl"?\s*[=:]`)
	sphinxKeyRE   = cluster.Pattern(`(?m)^(extensions|html_theme|master_doc)\s*=`)
	frontMatterRE = cluster.Pattern(`^---\s*\n`)
)

// FindGenerator returns the generator whose config file a tree has, and that file; "" if there is none.
func FindGenerator(fsys fs.FS) (g Generator, config string) {
	hasDir := func(names ...string) bool {
		return slices.ContainsFunc(names, func(n string) bool { return IsDir(fsys, n) })
	}
	for _, name := range []string{"hugo", "config/_default/hugo", "config/_default/config", "config"} {
		for _, ending := range []string{".toml", ".yaml", ".yml", ".json"} {
			if IsFile(fsys, name+ending) && hasDir("content", "layouts", "themes") &&
				(name != "config" || hugoKeyRE().MatchString(textOf(fsys, name+ending))) {
				return Hugo, name + ending
			}
		}
	}
	if IsFile(fsys, "_config.yml") && !IsFile(fsys, ".nojekyll") &&
		(hasDir("_layouts", "_posts", "_includes") || IsFile(fsys, "index.md") || frontMatterRE().MatchString(textOf(fsys, "index.html"))) {
		return Jekyll, "_config.yml"
	}
	for _, name := range []string{"mkdocs.yml", "mkdocs.yaml"} {
		if IsFile(fsys, name) {
			return MkDocs, name
		}
	}
	for _, dir := range []string{"", "source/", "docs/", "docs/source/", "doc/", "doc/source/"} {
		if sphinxKeyRE().MatchString(textOf(fsys, dir+"conf.py")) {
			return Sphinx, dir + "conf.py"
		}
	}
	return "", ""
}

// siteGenerator reports whether a tree is a generated site, as opposed to an app that has one as its documentation.
func (s Settings) siteGenerator(fsys fs.FS) (Detection, bool) {
	g, config := FindGenerator(fsys)
	found := Detection{Method: MethodSite, Reason: config, Generator: g}
	if g == "" || s.Legacy || s.DefinesWeb() || s.Platform.Commands[cluster.ProcessWeb] != "" {
		return found, false
	}
	switch l, _, _ := languageOf(fsys); l.method {
	case MethodAuto:
		return found, g == Hugo || g == Jekyll || !Exists(fsys, "index.html") && len(appFolders(fsys)) <= 1
	case MethodGo:
		return found, g == Hugo && !IsFile(fsys, "main.go") && !IsDir(fsys, "cmd")
	case MethodNode:
		scripts := textOf(fsys, "package.json")
		certain := g == Hugo && strings.Contains(config+scripts, "hugo")
		return found, certain || (g == Hugo || g == Jekyll) && !nodeProgramsRE().MatchString(scripts) && !IsFile(fsys, "server.js")
	case MethodPython:
		program := slices.ContainsFunc([]string{"manage.py", "app.py", "main.py", "server.py"}, func(n string) bool { return IsFile(fsys, n) })
		return found, !program && !pythonWebRE().MatchString(textOf(fsys, "requirements.txt")+textOf(fsys, "pyproject.toml"))
	}
	return found, false
}

// textOf returns a small file in which to look for hints, or "".
func textOf(fsys fs.FS, name string) string {
	data, _, _ := ReadSmall(fsys, name) // the tool that reads it reports its problems
	return string(data)
}
