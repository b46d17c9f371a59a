package command

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"paas/cluster"
)

func TestEventsKeepTheReleasedWordingBelowLevel4(t *testing.T) {
	for _, c := range []struct{ action, current, released string }{
		{"deployment.succeeded", "v1 is live", "v1 serves"},
		{"link.removed", "blog unlinked from db", "blog is not linked to db any more"},
		{"canary.started", "v2 gets 10% of requests until 12:00:00 UTC", "v2 gets 10 % of the requests until 12:00:00 UTC"},
		{"deployment.failed", "v2 crashed after going live: exit 3; rolled back to v1", "v2 did not stay up: exit 3; v1 serves again"},
		{"deployment.failed", "v2 failed: exit 3", "v2 failed: exit 3"},
		{"app.created", "app blog removed", "app blog removed"},
	} {
		for level, want := range map[int]string{3: c.released, cluster.FeatureLevel: c.current} {
			d := new(cluster.State).Draft(1)
			d.PutSettings(cluster.Settings{FeatureLevel: level})
			if got := releasedText(d.State(), c.action, c.current); got != want {
				t.Errorf("level %d: got %q, want %q", level, got, want)
			}
		}
	}
}

// A phrase that is reworded again no longer matches its row, and old logs would then replay with other text.
func TestRewordingsMatchTheSource(t *testing.T) {
	files, _ := filepath.Glob("*.go")
	source, lineBreak := "", regexp.MustCompile(`" \+\n\t+"`)
	for _, file := range append(files, "../../cluster/rollout.go") {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		if !strings.HasSuffix(file, "_test.go") && file != "audit.go" {
			source += lineBreak.ReplaceAllString(string(text), "")
		}
	}
	for _, r := range rewordings {
		if strings.Count(r.current, "*") != strings.Count(r.released, "*") || strings.HasPrefix(r.current, "*") {
			t.Errorf("%q and %q need the same wildcards, and the first cannot begin with one", r.current, r.released)
		}
		for part := range strings.SplitSeq(r.current, "*") {
			if !strings.Contains(source, strings.Trim(part, " :")) {
				t.Errorf("%s: no event has %q any more", r.action, part)
			}
		}
	}
}
