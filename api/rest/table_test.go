package rest

import (
	"testing"

	"paas/cluster"
)

func TestTableRefusesRoutesWithoutRule(t *testing.T) {
	for name, s := range map[string]Spec{
		"no rule":               {Method: "GET", Path: "/v1/x", Name: "x", Summary: "x"},
		"zero role":             {Method: "GET", Path: "/v1/x", Name: "x", Summary: "x", Rule: OnCluster(cluster.RoleNone)},
		"public without reason": {Method: "GET", Path: "/v1/x", Name: "x", Summary: "x", Rule: Public("")},
		"app rule, no app":      {Method: "GET", Path: "/v1/x", Name: "x", Summary: "x", Rule: OnApp(cluster.RoleViewer)},
		"app, no app rule":      {Method: "GET", Path: "/v1/{app}", Name: "x", Summary: "x", Rule: OnCluster(cluster.RoleViewer)},
		"no summary":            {Method: "GET", Path: "/v1/x", Name: "x", Rule: OnCluster(cluster.RoleViewer)},
	} {
		tab := &Table{}
		tab.Add(s)
		if len(tab.errs) != 1 || len(tab.entries) != 0 {
			t.Errorf("%s: got %v, want one error and no entry", name, tab.errs)
		}
	}
}
