package observe

import (
	"testing"

	"paas/cluster"
	"paas/cluster/logline"
)

// A token named like an internal component still appears in the audit trail.
func TestAuditTrailHasAllRequests(t *testing.T) {
	for name, c := range map[string]struct {
		event cluster.Event
		want  bool
	}{
		"a person":                        {cluster.Event{Actor: "maria", Request: "r-1"}, true},
		"a person, in an old event":       {cluster.Event{Actor: "maria"}, true},
		"a token named like the platform": {cluster.Event{Actor: "paas", Request: "r-1"}, true},
		"a token named like an agent":     {cluster.Event{Actor: "agent x", Request: "r-1"}, true},
		"the platform":                    {cluster.Event{Actor: "paas"}, false},
		"the scheduler":                   {cluster.Event{Actor: "scheduler"}, false},
		"an agent":                        {cluster.Event{Actor: "agent host-1"}, false},
	} {
		lines := eventLines(&c.event)
		audited := isIn(lines, cluster.LogSourceAudit)
		if audited != c.want || !isIn(lines, cluster.LogSourcePlatform) {
			t.Errorf("%s: in the audit trail %v, want %v, in %+v", name, audited, c.want, lines)
		}
	}
}

func isIn(lines []logline.Stream, source cluster.LogSource) bool {
	for _, s := range lines {
		for i := 0; i+1 < len(s.Labels); i += 2 {
			if s.Labels[i] == "source" && s.Labels[i+1] == string(source) {
				return true
			}
		}
	}
	return false
}
