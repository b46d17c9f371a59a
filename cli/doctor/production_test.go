package doctor

import (
	"context"
	"strings"
	"testing"

	"paas/api"
	"paas/cluster"
)

type fixedChecklist struct{ err error }

func (f fixedChecklist) Checklist(context.Context) ([]api.ChecklistItem, error) {
	return []api.ChecklistItem{{State: api.ChecklistDone}, {State: api.ChecklistOpen}, {State: api.ChecklistUnknown}}, f.err
}

func TestProductionChecklistNeverFails(t *testing.T) {
	for _, c := range []struct {
		domain cluster.Hostname
		err    error
		want   string
	}{
		{"apps.example.com", nil, "ok warning warning"},
		{"localhost", nil, ""},
		{"apps.example.com", cluster.Errorf(cluster.KindForbidden, "role", "not an owner"), ""},
		{"apps.example.com", cluster.Errorf(cluster.KindNotFound, "route", "an older server"), ""},
		{"apps.example.com", cluster.Errorf(cluster.KindUnavailable, "leader", "no leader"), "warning"},
	} {
		var states []string
		for _, f := range checkProduction(t.Context(), fixedChecklist{c.err}, c.domain) {
			states = append(states, f.State)
		}
		if got := strings.Join(states, " "); got != c.want {
			t.Errorf("%s with error %v: got %q, want %q", c.domain, c.err, got, c.want)
		}
	}
}
