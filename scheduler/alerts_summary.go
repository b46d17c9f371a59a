package scheduler

import (
	"slices"
	"strings"

	"paas/cluster"
)

// fillSummary expands a rule's summary. Built-in summaries use the singular for the value 1; a user's text is kept.
func fillSummary(r cluster.AlertRule, labels map[string]string, value string) string {
	if value == "1" && slices.ContainsFunc(cluster.DefaultAlertRules(), func(d cluster.AlertRule) bool { return d.Summary == r.Summary }) {
		r.Summary = strings.NewReplacer("{{value}} times", "once", "{{value}} minutes", "1 minute", "{{value}} days", "1 day",
			"{{value}} servers are", "1 server is",
			"{{value}} replicas of {{app}}'s {{process}} are", "1 replica of {{app}}'s {{process}} is").Replace(r.Summary)
	}
	return r.Fill(labels, value)
}
