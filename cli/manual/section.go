package manual

import (
	"io/fs"
	"slices"
	"strings"
	"unicode"

	"paas/docs"
)

// Section is a page of the manual, or a part of one.
type Section struct {
	// Ref is "cache.md" for a page, and "cache.md#cache-size" for a part.
	Ref   string
	Title string
	// Markdown includes the heading and all subsections.
	Markdown string
}

// Pages returns all pages, sorted by file name.
func Pages() []Section {
	var pages []Section
	for _, name := range fileNames() {
		pages = append(pages, sections(name)[0])
	}
	return pages
}

func fileNames() []string {
	names, _ := fs.Glob(docs.Pages, "*.md") // only a malformed pattern fails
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

// Search returns the sections whose heading contains all words of query. Case, punctuation and a plural s are ignored.
// If a page's title matches, its sections are not listed. Headings with exactly these words come first.
func Search(query string) []Section {
	want := stems(query)
	if len(want) == 0 {
		return nil
	}
	var found []Section
	for _, name := range fileNames() {
		if name == "commands.md" { // "paas help COMMAND" covers it
			continue
		}
		for i, s := range sections(name) {
			have := stems(s.Title)
			if slices.ContainsFunc(want, func(w string) bool { return !slices.Contains(have, w) }) {
				continue
			}
			if found = append(found, s); i == 0 {
				break
			}
		}
	}
	inexact := func(s Section) int { return min(1, len(stems(s.Title))-len(want)) }
	slices.SortStableFunc(found, func(a, b Section) int { return inexact(a) - inexact(b) })
	return found
}

func stems(text string) []string {
	words := strings.FieldsFunc(strings.ToLower(text), func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
	words = slices.DeleteFunc(words, func(w string) bool { return slices.Contains([]string{"a", "an", "the", "and", "to"}, w) })
	for i, w := range words {
		if len(w) > 3 {
			words[i] = strings.TrimSuffix(w, "s")
		}
	}
	return words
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
	data, err := docs.Pages.ReadFile(page)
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
