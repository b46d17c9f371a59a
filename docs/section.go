package docs

import (
	"io/fs"
	"strings"
	"unicode"
)

// Section is a page of the manual, or a part of one.
type Section struct {
	// Ref is "cache.md" for a page, and "cache.md#cache-size" for a part.
	Ref   string
	Title string
	// Markdown includes the heading and all subsections.
	Markdown string
}

// All returns all pages, sorted by file name.
func All() []Section {
	var pages []Section
	for _, name := range fileNames() {
		pages = append(pages, sections(name)[0])
	}
	return pages
}

func fileNames() []string {
	names, _ := fs.Glob(Pages, "*.md") // only a malformed pattern fails
	return names
}

// Open returns the section with the reference ref. The ".md" is optional.
func Open(ref string) (Section, bool) {
	page, anchor, _ := strings.Cut(strings.TrimPrefix(ref, "docs/"), "#")
	page = strings.TrimSuffix(page, ".md") + ".md"
	for i, s := range sections(page) {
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
func sections(page string) []Section {
	data, err := Pages.ReadFile(page)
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
		s := Section{Ref: page, Title: strings.TrimSpace(lines[i][level:]), Markdown: strings.Join(lines[i:end], "")}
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
