package recipe

import (
	"strings"

	"paas/builder/tomlfile"
)

// toolVersion returns a tool's version from .tool-versions, the files of mise, or those of another platform.
func (s source) toolVersion(tool string) constraint {
	const asdf = ".tool-versions"
	text := s.text(asdf)
	for line := range strings.Lines(text) {
		if f := strings.Fields(line); len(f) > 1 && (f[0] == tool || f[0] == "nodejs" && tool == "node") {
			return constraint{f[1], asdf, lineOf([]byte(text), line)}
		}
	}
	if s.settings.Legacy {
		return constraint{}
	}
	for _, name := range []string{"mise.toml", ".mise.toml", "mise/config.toml", ".mise/config.toml", ".config/mise.toml", ".config/mise/config.toml"} {
		var file struct {
			Tools map[string]any `toml:"tools"`
		}
		_ = tomlfile.Decode(s.text(name), &file) // the log then shows the default version
		if version := miseVersion(file.Tools[tool]); version != "" {
			return s.constraint(version, name, tool)
		}
	}
	if p := s.settings.Platform; versionRE().MatchString(p.Versions[tool]) {
		return constraint{text: versionRE().FindString(p.Versions[tool]), file: p.Files[len(p.Files)-1]}
	}
	return constraint{}
}

// miseVersion returns the number in an entry of [tools], or "" for an alias such as "latest".
func miseVersion(entry any) string {
	switch v := entry.(type) {
	case string:
		return versionRE().FindString(v)
	case map[string]any:
		return miseVersion(v["version"])
	case []any:
		if len(v) > 0 {
			return miseVersion(v[0])
		}
	}
	return ""
}
