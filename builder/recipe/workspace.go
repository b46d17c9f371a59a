package recipe

import (
	"path"
	"regexp"
	"slices"
	"strings"
)

// workspace is a directory whose packages are installed together.
type workspace struct {
	root   source
	dir    string // of root in the repository
	member string // the app's directory in root
}

// readText returns the text of a small file, or "".
type readText = func(name string) string

// WorkspaceOf returns the nearest directory above a folder that lists it as a member for any language, or "".
func WorkspaceOf(folder string, text func(name string) string) string {
	return workspaceOf(folder, text, func(root readText) []string {
		return slices.Concat(nodeMemberPatterns(root), goMemberPatterns(root), uvMemberPatterns(root))
	})
}

func workspaceOf(folder string, text readText, patterns func(root readText) []string) string {
	for dir, depth := folder, 0; dir != "." && depth < packageDepth && barePathRE().MatchString(folder); depth++ {
		dir = path.Dir(dir)
		isMember := memberMatcher(patterns(func(name string) string { return text(path.Join(dir, name)) }))
		if isMember(strings.TrimPrefix(folder, dir+"/")) {
			return dir
		}
	}
	return ""
}

// findWorkspace returns the workspace of the app's folder, or nil. patterns returns those of a directory's members.
func (s source) findWorkspace(patterns func(root readText) []string) *workspace {
	place := s.settings.Place
	if s.settings.Legacy || place.Tree == nil {
		return nil
	}
	s.FS = place.Tree
	dir := workspaceOf(place.Folder, s.text, patterns)
	root, err := s.subtree(dir)
	if dir == "" || err != nil {
		return nil
	}
	return &workspace{root, dir, strings.TrimPrefix(place.Folder, dir+"/")}
}

// maxPatternBytes limits the work of matching the members of a workspace.
const maxPatternBytes = 16 << 10

// memberMatcher returns a function that matches a directory against patterns such as "apps/*", "libs/**" and "!**/test/**".
func memberMatcher(patterns []string) func(dir string) bool {
	wildcards := strings.NewReplacer(`\*\*/`, `(.*/)?`, `\*`, `[^/]*`)
	expressions := map[bool][]string{}
	for _, pattern := range patterns {
		pattern, excludes := strings.CutPrefix(pattern, "!")
		expressions[excludes] = append(expressions[excludes], wildcards.Replace(regexp.QuoteMeta(path.Clean(pattern)+"/")))
	}
	included, invalid := regexp.Compile("^(" + strings.Join(expressions[false], "|") + ")$")
	excluded, err := regexp.Compile("^(" + strings.Join(expressions[true], "|") + ")$")
	usable := invalid == nil && err == nil && len(strings.Join(patterns, "")) <= maxPatternBytes
	return func(dir string) bool {
		return usable && included.MatchString(dir+"/") && !excluded.MatchString(dir+"/")
	}
}

// adopt makes r a build of the workspace. w may be nil.
func (w *workspace) adopt(r *Recipe) *Recipe {
	if w != nil {
		r.Context, r.member = w.dir, w.member
		r.Notes = slices.Insert(r.Notes, 0, w.member+" is built in its workspace, with the packages that it depends on")
		if name := w.member + "/.dockerignore"; w.root.text(name) != "" {
			r.Warnings = append(r.Warnings, name+" has no effect; move its lines to the one in the workspace's root")
		}
	}
	return r
}

// enterMember changes from the root of a workspace to the app's directory.
func (d *dockerfile) enterMember() {
	if d.member != "" {
		d.line("WORKDIR %s", d.member)
	}
}
