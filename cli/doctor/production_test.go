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
	return []api.ChecklistItem{{State: api.ChecklistDone}, {State: api.ChecklistUnknown},
		{ID: "backup-schedules", State: api.ChecklistOpen, Text: "no backups", Apps: []cluster.AppName{"blog"}}}, f.err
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
		for _, f := range checkProduction(t.Context(), fixedChecklist{c.err}, c.domain, nil) {
			states = append(states, f.State)
		}
		if got := strings.Join(states, " "); got != c.want {
			t.Errorf("%s with error %v: got %q, want %q", c.domain, c.err, got, c.want)
		}
	}
}

func TestAVolumeWithoutBackupsIsReportedOnce(t *testing.T) {
	for _, reason := range []api.SingleCopy{api.NoBackups, api.BackupsOff, ""} {
		volumes := []api.VolumeInfo{{Volume: cluster.Volume{App: "blog", Name: "data"}, SingleCopy: reason}}
		var reports []string
		for _, f := range append(checkCopies(volumes), checkProduction(t.Context(), fixedChecklist{}, "example.com", volumes)...) {
			if strings.Contains(f.Text, "backup") {
				reports = append(reports, f.Text)
			}
		}
		if len(reports) != 1 {
			t.Errorf("with the reason %q: got %q", reason, reports)
		}
	}
}
