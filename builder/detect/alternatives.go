package detect

import (
	"io/fs"
	"slices"

	"paas/cluster"
)

// Alternatives returns the other kinds of app that the tree also matches, in the order of detection. It returns none if
// paas.toml or a Dockerfile decides.
func (s Settings) Alternatives(fsys fs.FS, found Detection) []Detection {
	if s.Manifest.Build.Method != MethodAuto || found.Method.Language() == "" {
		return nil
	}
	var rivals []Detection
	for _, l := range languages {
		mark := l.find(fsys, ".")
		if mark == "" || l.method == found.Method || l.unless != nil && l.unless(fsys) ||
			l.method == MethodNode && !s.startsNode(fsys) {
			continue
		}
		rivals = append(rivals, Detection{Method: l.method, Reason: mark})
	}
	// In these languages an index.html is a template or unbuilt source.
	if dir, ok := siteDir(fsys); ok && !slices.Contains([]Method{MethodGo, MethodNode, MethodPython}, found.Method) {
		rivals = append(rivals, Detection{Method: MethodStatic, Reason: indexIn(dir), Dir: dir})
	}
	return rivals
}

var (
	nodeStartRE   = cluster.Pattern(`"(start|main)"\s*:`)
	nodeCommandRE = cluster.Pattern(`^(exec\s+)?(node|npm|npx|yarn|pnpm|next)\s`)
)

// startsNode reports whether package.json describes an app, and not only an app's assets.
func (s Settings) startsNode(fsys fs.FS) bool {
	data, _, err := ReadRaw(fsys, resolveName(fsys, "package.json"))
	return err == nil && nodeStartRE().Match(data) || s.WebLanguage() == MethodNode ||
		slices.ContainsFunc([]string{"server.js", "index.js", "app.js",
			"index.html"}, func(name string) bool { return Exists(fsys, name) })
}

// WebLanguage returns the language whose interpreter the web command calls, or MethodAuto if that is unclear.
func (s Settings) WebLanguage() Method {
	for _, line := range []string{s.Manifest.Processes[cluster.ProcessWeb].Command, s.procfile[cluster.ProcessWeb]} {
		switch {
		case nodeCommandRE().MatchString(line):
			return MethodNode
		case pythonCommandRE().MatchString(line):
			return MethodPython
		}
	}
	return MethodAuto
}
