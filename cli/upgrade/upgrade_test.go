package upgrade

import (
	"slices"
	"testing"

	"paas/api"
	"paas/cluster"
)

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
