package ui

import (
	"fmt"
	"testing"

	"paas/api"
	"paas/cluster"
)

// The browser also matches the labels next to names, so the server must not drop what only a label matches.
func TestPaletteSearchMatchesLabels(t *testing.T) {
	var apps []api.AppSummary
	for i := range paletteSize {
		apps = append(apps, api.AppSummary{Name: cluster.AppName(fmt.Sprint("app-", i))})
	}
	apps = append(apps, api.AppSummary{Name: "store", Service: &cluster.Service{Kind: "postgres"}})
	if got := bestApps(apps, "database")[0].Name; got != "store" {
		t.Errorf("the best match for database is %s", got)
	}
	if got := nodeSearch("Node\tweb-3"); got != "web-3" {
		t.Errorf("nodes are searched for %q", got)
	}
}
