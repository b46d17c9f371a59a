package docs

import (
	"io/fs"
	"path"
	"slices"
	"strings"
	"unicode"
)

// Section is a page of the manual, or a part of one.
type Section struct {
	// Ref is "router.md" for a page, and "router.md#rate-limits" for a part. It has no folder, so the names of pages
	// must be unique.
	Ref string
	// File is the page's path in Pages, such as "network/router.md".
	File  string
	Title string
	// Markdown includes the heading and all subsections.
	Markdown string
}

// All returns all pages, sorted by path.
func All() []Section {
	var pages []Section
	for _, file := range files() {
		pages = append(pages, sections(file)[0])
	}
	return pages
}

// files returns the paths of all pages.
func files() []string {
	top, _ := fs.Glob(Pages, "[a-z]*.md") // only a malformed pattern fails
	nested, _ := fs.Glob(Pages, "*/*.md")
	return slices.Sorted(slices.Values(append(top, nested...)))
}

// Open returns the section with a reference or an alias. The page's folder and the ".md" are optional.
func Open(ref string) (Section, bool) {
	page, anchor, _ := strings.Cut(strings.TrimPrefix(ref, "docs/"), "#")
	page, anchor = resolve(strings.TrimSuffix(page, ".md")+".md", anchor)
	for _, file := range files() {
		if file == page || path.Base(file) == page {
			return find(file, anchor)
		}
	}
	return Section{}, false
}

// Locate converts the target of a relative link in s to a path in Pages, with its anchor. The result begins with "../"
// if the link leaves the manual.
func (s Section) Locate(target string) string {
	if strings.HasPrefix(target, "#") {
		return s.File + target
	}
	return path.Join(path.Dir(s.File), target)
}

func find(file, anchor string) (Section, bool) {
	for i, s := range sections(file) {
		if i == 0 && anchor == "" || Anchor(s.Title) == anchor {
			return s, true
		}
	}
	return Section{}, false
}

// Anchor returns the URL fragment of a heading, as GitHub derives it.
func Anchor(title string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case r == ' ':
			return '-'
		case r == '-' || r == '_' || unicode.IsLetter(r) || unicode.IsDigit(r):
			return unicode.ToLower(r)
		}
		return -1
	}, title)
}

// sections returns a page and then its parts, or nil if the page does not exist.
func sections(file string) []Section {
	data, err := Pages.ReadFile(file)
	if err != nil {
		return nil
	}
	lines := strings.SplitAfter(string(data), "\n")
	levels := headingLevels(lines)
	var all []Section
	for i, level := range levels {
		if level == 0 {
			continue
		}
		end := i + 1
		for end < len(lines) && (levels[end] == 0 || levels[end] > level) {
			end++
		}
		s := Section{Ref: path.Base(file), File: file, Title: strings.TrimSpace(lines[i][level:]),
			Markdown: strings.Join(lines[i:end], "")}
		if level > 1 {
			s.Ref += "#" + Anchor(s.Title)
		}
		all = append(all, s)
	}
	return all
}

// headingLevels returns the heading level of each line, or 0. Comments in fenced code are not headings.
func headingLevels(lines []string) []int {
	levels, fenced := make([]int, len(lines)), false
	for i, line := range lines {
		if strings.HasPrefix(line, "```") {
			fenced = !fenced
		} else if rest := strings.TrimLeft(line, "#"); !fenced && strings.HasPrefix(rest, " ") {
			levels[i] = len(line) - len(rest)
		}
	}
	return levels
}
