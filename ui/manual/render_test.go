package manual

import (
	"io/fs"
	"regexp"
	"strings"
	"testing"

	"paas/docs"
)

func TestPagesRenderWithWorkingLinks(t *testing.T) {
	links, code := regexp.MustCompile(`(?:href|src)="([^":]+)"`), regexp.MustCompile(`(?s)<code.*?</code>`)
	markdown := regexp.MustCompile("(?m).*(```|\\]\\(|\\|--|\\*\\*|^#+ |^[*|] ).*")
	rendered := map[string]string{}
	for _, s := range docs.All() {
		rendered[addressOf(s.Ref)] = string(render(s.Markdown).HTML)
	}
	for address, page := range rendered {
		if left := markdown.FindString(code.ReplaceAllString(page, "code")); left != "" {
			t.Errorf("%s still has Markdown: %s", address, left)
		}
		for _, m := range links.FindAllStringSubmatch(page, -1) {
			to, anchor, _ := strings.Cut(m[1], "#")
			if _, err := fs.Stat(docs.Pages, strings.TrimPrefix(to, "/manual/files/")); err == nil {
				continue
			} else if to == "" {
				to = address
			}
			if rendered[to] == "" || anchor != "" && !strings.Contains(rendered[to], `id="`+anchor+`"`) {
				t.Errorf("%s has the broken link %s", address, m[1])
			}
		}
	}
}
