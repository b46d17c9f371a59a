package source

import (
	"io/fs"
	"slices"
	"strings"

	"github.com/moby/patternmatcher"
	"github.com/moby/patternmatcher/ignorefile"

	"paas/builder/plain"
)

// WatchPatterns normalizes the patterns of [build] watch like the lines of a .dockerignore.
func WatchPatterns(watch []string) []string {
	patterns, _ := ignorefile.ReadAll(strings.NewReader(strings.Join(watch, "\n"))) // without patterns, all files are watched
	return patterns
}

// UnmatchedPatterns returns a warning for each pattern of [build] watch that matches none of files. A submodule may be
// listed in place of its files.
func UnmatchedPatterns(watch, files []string) (warnings []string) {
	for _, pattern := range WatchPatterns(watch) {
		positive := strings.TrimPrefix(pattern, "!")
		m, err := patternmatcher.New([]string{positive})
		if err != nil || !slices.ContainsFunc(files, func(name string) bool {
			matched, _ := m.MatchesOrParentMatches(name) // a malformed pattern matches nothing
			return matched || within(name, positive)
		}) {
			warnings = append(warnings, "the watch pattern "+plain.Quote(pattern)+" matches no file in the app's directory")
		}
	}
	return warnings
}

// CheckWatch is UnmatchedPatterns for the files of an app's directory.
func CheckWatch(fsys fs.FS, watch []string) []string {
	if len(watch) == 0 {
		return nil
	}
	var files []string
	if err := fs.WalkDir(fsys, ".", func(name string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() {
			files = append(files, name)
		}
		return err
	}); err != nil {
		return nil // the build reports it
	}
	return UnmatchedPatterns(watch, files)
}
