package recipe

import (
	"encoding/json"
	"strings"

	"paas/builder/detect"
)

// nodeCodenames are the names of LTS releases, as in "lts/iron" in .nvmrc.
var nodeCodenames = map[string]string{"erbium": "12", "fermium": "14", "gallium": "16", "hydrogen": "18", "iron": "20",
	"jod": "22", "krypton": "24"}

// nodeRelease chooses the newest LTS release that satisfies both engines.node and
// the files of version managers.
func nodeRelease(src source, p packageJSON) (Release, error) {
	wanted := src.constraint(nodeRange(p.engine("node")), "package.json", `"node":`)
	chosen, err := nodeReleases.choose(wanted, nodeFile(src, p))
	if err != nil && wanted.text != "" {
		chosen, err = nodeReleases.choose(wanted) // engines.node overrides the version that the developers use
	}
	return chosen, err
}

// engine returns the range of a program in engines, or "".
func (p packageJSON) engine(name string) string {
	var engines map[string]string
	_ = json.Unmarshal(p.Engines, &engines) // old apps have a list here, which is ignored
	return engines[name]
}

// nodeFile returns the version that the files of version managers name.
func nodeFile(src source, p packageJSON) constraint {
	for _, name := range []string{".nvmrc", ".node-version"} {
		if text := detect.FirstWord([]byte(src.text(name))); text != "" {
			return src.constraint(nodeRange(text), name, text)
		}
	}
	if c := src.toolVersion("node"); c.text != "" {
		c.text = nodeRange(c.text)
		return c
	}
	return src.constraint(nodeRange(p.Volta.Node), "package.json", `"volta"`)
}

// nodeRange converts a version or an alias to a range. It returns "" if any version will do.
func nodeRange(text string) string {
	text = strings.TrimSpace(text)
	if name, ok := strings.CutPrefix(strings.ToLower(text), "lts/"); ok {
		return nodeCodenames[name]
	}
	switch strings.ToLower(text) {
	case "", "*", "x", "node", "latest", "current", "stable", "lts", "system":
		return ""
	}
	return strings.TrimPrefix(text, "v")
}
