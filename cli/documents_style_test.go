package cli

import (
	"regexp"
	"testing"

	"paas/docs"
)

func TestManualStyle(t *testing.T) {
	question := regexp.MustCompile(`(?m)^#+ (What|Who|Which|Where|When)\b.*`)
	testReport := regexp.MustCompile(`make (bench|faults)\S*|\bTest[A-Z]\w+`)
	for _, page := range docs.All() {
		if found := question.FindString(page.Markdown); found != "" {
			t.Errorf("%s: %q: name the feature in the heading", page.Ref, found)
		}
		if found := testReport.FindString(page.Markdown); found != "" && page.Ref != "benchmarks.md" && page.Ref != "testing.md" {
			t.Errorf("%s names %q: measurements belong in benchmarks.md", page.Ref, found)
		}
	}
}
