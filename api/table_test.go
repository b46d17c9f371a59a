package api

import (
	"strings"
	"testing"

	"paas/cluster"
)

func TestTableRefusesRoutesWithoutRule(t *testing.T) {
	for name, s := range map[string]spec{
		"no rule":               {method: "GET", path: "/v1/x", name: "x", summary: "x"},
		"zero role":             {method: "GET", path: "/v1/x", name: "x", summary: "x", rule: onCluster(cluster.RoleNone)},
		"public without reason": {method: "GET", path: "/v1/x", name: "x", summary: "x", rule: public("")},
		"app rule, no app":      {method: "GET", path: "/v1/x", name: "x", summary: "x", rule: onApp(cluster.RoleViewer)},
		"app, no app rule":      {method: "GET", path: "/v1/{app}", name: "x", summary: "x", rule: onCluster(cluster.RoleViewer)},
		"no summary":            {method: "GET", path: "/v1/x", name: "x", rule: onCluster(cluster.RoleViewer)},
	} {
		tab := &table{}
		tab.add(s)
		if len(tab.errs) != 1 || len(tab.entries) != 0 {
			t.Errorf("%s: got %v, want one error and no entry", name, tab.errs)
		}
	}
}

func TestEveryKindHasItsOwnStatus(t *testing.T) {
	seen := map[int]cluster.Kind{}
	kinds := 0
	for k := cluster.Kind(0); !strings.HasPrefix(k.String(), "unknown("); k++ {
		kinds++
		status := StatusOf(k)
		if k != cluster.KindInternal && (status < 400 || status == 500) {
			t.Errorf("%s: status %d", k, status)
		}
		if other, ok := seen[status]; ok {
			t.Errorf("%s and %s share status %d", k, other, status)
		}
		seen[status] = k
		if got := kindOf(status); got != k {
			t.Errorf("status %d: got %s, want %s", status, got, k)
		}
	}
	if kinds != len(statuses) {
		t.Errorf("the table has %d kinds, there are %d", len(statuses), kinds)
	}
}
