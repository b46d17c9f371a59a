package upgrade

import (
	"slices"
	"testing"

	"paas/api"
	"paas/cluster"
)

func TestOnlyLowerNumbersAreDowngrades(t *testing.T) {
	for versions, want := range map[[2]string]bool{
		{"v1.0.0", "v1.0.1"}: true, {"1.9.0", "v1.10.0"}: true, {"v1.0.1", "v1.0.0"}: false,
		{"v1.2.0-4-gabc", "v1.2.0"}: false, {"v1.0.0", "12345678"}: false, {"dev", "v1.0.0"}: false,
	} {
		if got := older(versions[0], versions[1]); got != want {
			t.Errorf("%v: %t", versions, got)
		}
	}
}

func TestProgressShowsEachChangeOnce(t *testing.T) {
	status := func(one, two string) *api.UpgradeStatus {
		return &api.UpgradeStatus{RollingUpgrade: cluster.RollingUpgrade{Phase: cluster.RollingRestarting}, Nodes: []api.NodeUpgrade{
			{ID: "1", Name: "one", Zone: "a", State: one}, {ID: "2", Name: "two", Server: true, Version: "v2", State: two}}}
	}
	before, after := status(api.NodeUpgradePending, api.NodeUpgradeRestarting), status(api.NodeUpgradeRestarting, api.NodeUpgradeDone)
	if got := changes(before, after); !slices.Equal(got, []string{"two runs v2", "restarting agent one in zone a …"}) {
		t.Errorf("%q", got)
	}
	if got := changes(after, after); got != nil {
		t.Errorf("%q", got)
	}
}
