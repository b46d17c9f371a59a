package docs

import (
	_ "embed" // for aliasTable
	"strings"
)

//go:embed aliases.txt
var aliasTable string

// Aliases maps other names of pages and sections, such as "cache.md", to their references. Bookmarks, and the hints of
// older servers, still have those names.
func Aliases() map[string]string {
	all := map[string]string{}
	for line := range strings.Lines(aliasTable) {
		if fields := strings.Fields(line); len(fields) == 2 && fields[0] != "#" {
			all[fields[0]] = fields[1]
		}
	}
	return all
}

// resolve returns the present place of a page, or of one of its headings if anchor is not empty.
func resolve(page, anchor string) (toPage, toAnchor string) {
	aliases := Aliases()
	if to, ok := aliases[strings.TrimSuffix(page+"#"+anchor, "#")]; ok {
		page, anchor, _ = strings.Cut(to, "#")
	} else if to, ok := aliases[page]; ok {
		page, _, _ = strings.Cut(to, "#")
	}
	return page, anchor
}
