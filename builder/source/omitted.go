package source

import (
	"context"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"paas/builder/detect"
)

// IgnoredBy returns the .gitignore or .paasignore that keeps a path out of an Archive, or "". The path need not exist.
func IgnoredBy(fsys fs.FS, name string) string {
	return excludingFile(fsys, name, func(dir string) []ignoreRule {
		rules, _ := readIgnore(fsys, dir) // Archive reports the error
		return rules
	})
}

// ExportIgnoredBy returns the .gitattributes that keeps a path out of the tree of a commit, or "".
func ExportIgnoredBy(fsys fs.FS, name string) string {
	return excludingFile(fsys, name, func(dir string) []ignoreRule {
		rules, _ := readExportIgnore(fsys, dir)
		return rules
	})
}

// DockerIgnoredBy returns the ignore file that keeps a path out of the context of a Dockerfile, or "".
func DockerIgnoredBy(fsys fs.FS, dockerfile, name string) string {
	if m, file, err := dockerIgnore(fsys, Spec{Dir: ".", Dockerfile: dockerfile}); err == nil {
		if out, _ := m.MatchesOrParentMatches(name); out {
			return file
		}
	}
	return ""
}

func excludingFile(fsys fs.FS, name string, rulesOf func(dir string) []ignoreRule) string {
	if name == "." {
		return ""
	}
	var rules []ignoreRule
	at := "."
	for part := range strings.SplitSeq(name, "/") {
		rules, at = append(rules, rulesOf(at)...), path.Join(at, part)
		kind := fs.ModeDir
		if info, err := fs.Lstat(fsys, at); err == nil {
			kind = info.Mode()
		}
		if r := lastMatch(rules, at, kind); r.excludes() {
			return path.Join(r.base, r.file)
		}
	}
	return ""
}

const (
	attributesFile = ".gitattributes"
	// maxExportRules limits the rules that ExportWarning compares with each file.
	maxExportRules = 100
)

// readExportIgnore returns the export-ignore rules of a folder, and the pattern of each.
func readExportIgnore(fsys fs.FS, dir string) (rules []ignoreRule, patterns []string) {
	data, _, _ := detect.ReadSmall(fsys, path.Join(dir, attributesFile)) // the file is Git's, and fails no build
	for line := range strings.Lines(string(data)) {
		if fields := strings.Fields(line); slices.Index(fields, "export-ignore") > 0 {
			if r, ok := parseIgnore(dir, fields[0]); ok {
				r.file = attributesFile
				rules, patterns = append(rules, r), append(patterns, path.Join(dir, fields[0]))
			}
		}
	}
	return rules, patterns
}

// ExportWarning names the export-ignore patterns whose files are absent from the folder dir of a tree, or returns "". It
// skips hidden files and change logs, which frameworks mark by default.
func ExportWarning(ctx context.Context, fsys fs.FS, dir string) string {
	absent := map[string][]ignoreRule{}
	_ = fs.WalkDir(fsys, ".", func(name string, d fs.DirEntry, err error) error { // the build reports an unreadable tree
		if err != nil {
			return err
		}
		if !within(dir, name) && !within(name, dir) {
			return skip(d)
		}
		maps.DeleteFunc(absent, func(_ string, rule []ignoreRule) bool { return lastMatch(rule, name, d.Type()) != nil })
		if d.IsDir() {
			rules, patterns := readExportIgnore(fsys, name)
			for i, p := range patterns {
				elsewhere := dir != "." && path.Dir(p) != name && !sameStart(p, dir)
				if base := path.Base(p); base[0] != '.' && base != "CHANGELOG.md" && !elsewhere && len(absent) < maxExportRules {
					absent[p] = rules[i : i+1]
				}
			}
		}
		return ctx.Err()
	})
	if len(absent) == 0 {
		return ""
	}
	return "Deployments from Git leave out the files that .gitattributes marks as export-ignore: " +
		someOf(slices.Sorted(maps.Keys(absent))) + ". If the app needs one, remove its line"
}
