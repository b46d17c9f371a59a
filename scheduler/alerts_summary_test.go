package scheduler

import (
	"regexp"
	"testing"

	"paas/cluster"
)

func TestOnlyBuiltInSummariesUseTheSingular(t *testing.T) {
	plural := regexp.MustCompile(`\b1 \w+s\b`)
	for _, r := range cluster.DefaultAlertRules() {
		if found := plural.FindString(fillSummary(r, nil, "1")); found != "" && found != "1 series" {
			t.Errorf("the summary of %s contains %q", r.Name, found)
		}
	}
	if got := fillSummary(cluster.AlertRule{Summary: "{{value}} times"}, nil, "1"); got != "1 times" {
		t.Errorf("a user's summary became %q", got)
	}
}
