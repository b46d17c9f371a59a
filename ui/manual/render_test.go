package manual

import (
	"io/fs"
	"regexp"
	"strings"
	"testing"

	"paas/docs"
)

func TestFormerURLsLeadToTheirSections(t *testing.T) {
	jobs, _ := docs.Open("jobs")
	a := articleAt("jobs", jobs)
	for _, want := range []string{`<h1 id="cron-jobs">Cron jobs</h1>`, `<h2 id="schedule-syntax">`} {
		if !strings.Contains(string(a.HTML), want) {
			t.Errorf("/manual/jobs lacks %s", want)
		}
	}
	if a.Page == nil || a.Page.Address != "/manual/processes" {
		t.Errorf("/manual/jobs is a part of %v", a.Page)
	}
	for alias, ref := range docs.Aliases() {
		name, anchor, _ := strings.Cut(alias, ".md#")
		if s, _ := docs.Open(name); s.Ref != ref && articleAt(name, s).Moved[anchor].Address != addressOf(ref) {
			t.Errorf("%s does not lead to %s", addressOf(alias), ref)
		}
	}
}

func TestPagesRenderWithWorkingLinks(t *testing.T) {
	links, code := regexp.MustCompile(`(?:href|src)="([^":]+)"`), regexp.MustCompile(`(?s)<code.*?</code>`)
	markdown := regexp.MustCompile("(?m).*(```|\\]\\(|\\|--|\\*\\*|^#+ |^[*|] ).*")
	rendered := map[string]string{}
	for _, s := range docs.All() {
		rendered[addressOf(s.Ref)] = string(render(s).HTML)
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
