package inspect

import (
	"bytes"
	"io/fs"
	"maps"
	"slices"

	"paas/builder/detect"
	"paas/builder/yamlfile"
	"paas/cluster"
)

const maxComposeBytes = 1 << 20

// hasCompose reports whether a tree has a Compose file in its root, or may name others in its .env file.
func hasCompose(tree fs.FS) bool {
	if info, err := fs.Stat(tree, ".env"); err == nil && info.Mode().IsRegular() && info.Size() <= maxComposeBytes {
		if text, _ := fs.ReadFile(tree, ".env"); bytes.Contains(text, []byte("COMPOSE_FILE")) { // an unreadable file names none
			return true
		}
	}
	return slices.ContainsFunc(detect.ComposeFiles(), func(name string) bool { return detect.IsFile(tree, name) })
}

// composeServices returns the Compose file of a tree, its services without a profile, and whether one of them is built.
// Those come first. It returns no file if that has no such services, or is not valid YAML.
func composeServices(tree fs.FS) (file string, services []string, builds bool) {
	names := detect.ComposeFiles()
	i := slices.IndexFunc(names, func(name string) bool { return detect.IsFile(tree, name) })
	if i < 0 {
		return "", nil, false
	}
	info, err := fs.Stat(tree, names[i])
	if err != nil || info.Size() > maxComposeBytes {
		return "", nil, false
	}
	text, err := fs.ReadFile(tree, names[i])
	var content struct {
		Services map[string]struct {
			Build    any
			Profiles []string
		}
	}
	if err != nil || yamlfile.Decode(string(text), &content) != nil {
		return "", nil, false
	}
	var images []string
	for _, name := range slices.Sorted(maps.Keys(content.Services)) {
		switch s := content.Services[name]; {
		case len(s.Profiles) > 0 || len(services)+len(images) == cluster.MaxServices:
		case s.Build != nil:
			file, services, builds = names[i], append(services, name), true
		default:
			file, images = names[i], append(images, name)
		}
	}
	return file, append(services, images...), builds
}
