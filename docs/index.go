package docs

import (
	_ "embed" // for contents
	"strings"
)

//go:embed README.md
var contents string

// Group is a part of the table of contents.
type Group struct {
	Title string
	Pages []Entry
}

// Entry is a page in the table of contents.
type Entry struct {
	Section
	// Questions are those that the page answers, on one line.
	Questions string
}

// Index returns the table of contents in README.md, which has every page once.
func Index() (all []Group) {
	for _, part := range strings.Split(contents, "\n## ")[1:] {
		title, list, _ := strings.Cut(part, "\n")
		group := Group{Title: strings.TrimSpace(title)}
		for line := range strings.Lines(list) {
			_, link, _ := strings.Cut(line, "](")
			file, questions, _ := strings.Cut(link, "):")
			if page, ok := Open(file); ok {
				group.Pages = append(group.Pages, Entry{page, strings.TrimSpace(questions)})
			}
		}
		all = append(all, group)
	}
	return all
}
