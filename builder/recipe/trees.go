package recipe

import (
	"io"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"paas/builder/detect"
	"paas/cluster"
)

// maxLockBytes limits lock files. Large apps have about 2 MiB.
const maxLockBytes = 16 << 20

// lockFile returns the text of a lock file, or "" if there is none.
func (s source) lockFile(name string) (string, error) {
	if !detect.IsFile(s, name) {
		return "", nil
	}
	f, err := s.Open(name)
	if err != nil {
		return "", detect.Failed(name, "cannot read %s", name).Wrap(err)
	}
	defer f.Close()
	data, err := io.ReadAll(io.LimitReader(f, maxLockBytes))
	if err != nil {
		return "", detect.Failed(name, "cannot read %s", name).Wrap(err)
	}
	return strings.ReplaceAll(string(data), "\r\n", "\n"), nil
}

// lockText is like lockFile, for callers that only look for hints. The tool that reads the file reports its problems.
func (s source) lockText(name string) string {
	text, err := s.lockFile(name)
	if err != nil {
		return ""
	}
	return text
}

// subtree returns the subtree at dir.
func (s source) subtree(dir string) (source, error) {
	sub, err := fs.Sub(s.FS, dir)
	if err != nil {
		return s, detect.Failed(dir, "cannot read directory %s", dir).Wrap(err)
	}
	s.FS = sub
	return s, nil
}

// find returns the files whose names have one of the endings, at most depth folders deep, shallowest first. It skips
// hidden folders, dependency and output folders, and names that a Dockerfile cannot hold.
func (s source) find(depth int, endings ...string) []string {
	levels := make([][]string, depth+1)
	_ = fs.WalkDir(s, ".", func(name string, d fs.DirEntry, err error) error { // unreadable files are skipped
		level := strings.Count(name, "/")
		switch {
		case err != nil:
			return nil
		case d.IsDir() && name != "." && (level >= depth || strings.HasPrefix(d.Name(), ".") ||
			skippedFolderRE().MatchString(d.Name())):
			return fs.SkipDir
		case d.Type().IsRegular() && hasEnding(d.Name(), endings) && !strings.ContainsFunc(name, unicode.IsControl):
			levels[level] = append(levels[level], name)
		}
		return nil
	})
	var found []string
	for _, names := range levels {
		found = append(found, names...)
	}
	return found
}

func hasEnding(name string, endings []string) bool {
	return slices.ContainsFunc(endings, func(e string) bool { return strings.HasSuffix(name, e) })
}

// commandFolder returns the output folder from which the app's own commands start a program: "target/release" for "web:
// ./target/release/shop --port $PORT".
func (s source) commandFolder(folder *regexp.Regexp) string {
	for _, command := range s.settings.Commands() {
		if m := folder.FindString(command); m != "" {
			return path.Clean(m)
		}
	}
	return ""
}

// firstMatch returns the first submatch of pattern in text, or "".
func firstMatch(pattern *regexp.Regexp, text string) string {
	m := pattern.FindStringSubmatch(text)
	if m == nil {
		return ""
	}
	return m[1]
}

// skippedFolderRE matches folders of dependencies and build output.
var skippedFolderRE = cluster.Pattern(`^(node_modules|vendor|deps|target|build|bin|obj)$`)

// line returns the number of the first line of a small file that holds text; 0 if none does.
func (s source) line(name, text string) int { return lineOf([]byte(s.text(name)), text) }

// constraint returns a version constraint from file, located at the first line that contains mark.
func (s source) constraint(text, file, mark string) constraint {
	return constraint{text, file, s.line(file, mark)}
}
