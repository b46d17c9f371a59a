package recipe

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"paas/builder/detect"
)

// frontEndDirs are the usual places of the front end of an app in another language.
var frontEndDirs = []string{".", "frontend", "client", "web", "ui", "webapp"}

// planBuildNode gives Node to a build command that calls it. Without a command, it suggests one for a front end that
// nothing builds.
func (r *Recipe) planBuildNode(src source, method detect.Method) (err error) {
	command := src.settings.Manifest.Build.Command
	switch {
	case method == detect.MethodNode || method == detect.MethodDeno || src.settings.Legacy:
	case detect.CallsNode(command):
		r.node = &assets{image: nodeReleases.release(0).bases("node", false)[0].Run}
		words := strings.FieldsFunc(command, func(r rune) bool { return strings.ContainsRune(" =;&()'\"", r) })
		for i, word := range words {
			words[i] = path.Clean(word)
		}
		for _, name := range src.find(packageDepth, "package.json") { // the deepest that the command names
			if dir := path.Dir(name); path.Base(name) == "package.json" && (dir == "." || slices.Contains(words, dir)) {
				r.node, err = planAssets(src, dir)
			}
		}
		r.Bundles = true
	case command == "" && slices.Contains([]detect.Method{detect.MethodGo, detect.MethodPython, detect.MethodRust}, method):
		r.suggestFrontEnd(src)
	}
	return err
}

func (r *Recipe) suggestFrontEnd(src source) {
	for _, dir := range frontEndDirs {
		if a, _ := planAssets(src, dir); a != nil && a.build != "" { // advice is optional
			line := strings.TrimPrefix(fmt.Sprintf("cd %s && %s && %s", dir, a.tool.install, a.build), "cd . && ")
			r.Warnings = append(r.Warnings, fmt.Sprintf("the build script of %s does not run; unless its output is committed, set "+
				"this under [build] in paas.toml: command = %q", path.Join(dir, "package.json"), line))
			return
		}
	}
}
