package web

import (
	"slices"
	"testing"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
)

func TestTheMenuCountsAlertsOnce(t *testing.T) {
	for severity, want := range map[cluster.Severity]MenuItem{
		cluster.SeverityCritical: {Problems: 1},
		cluster.SeverityInfo:     {Note: "1 firing"},
	} {
		v := &Visit{Actor: &rest.Actor{Scope: cluster.ScopeAdmin},
			routes: map[string]*rest.Route{"list-alerts": {Role: cluster.RoleViewer}},
			Status: &api.ClusterStatus{Alerts: []cluster.Alert{{Rule: "custom", Severity: severity}}}}
		rail := v.Rail()
		got := rail[slices.IndexFunc(rail, func(m MenuItem) bool { return m.Has("/alerts") })]
		if got.Problems != want.Problems || got.Note != want.Note {
			t.Errorf("%s: got the flag %d and the note %q", severity, got.Problems, got.Note)
		}
	}
}
