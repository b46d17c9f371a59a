package host

import (
	"regexp"
	"testing"

	"paas/api"
	"paas/cluster"
)

func TestLabelsThatLeaveNoBuildNodeGetAWarning(t *testing.T) {
	for _, c := range []struct {
		leader, agent, arch string
		cordoned            bool
		want                string
	}{
		{"", "off", "amd64", false, "^$"},
		{"off", "", "amd64", false, "^$"},
		{"off", "off", "amd64", false, "^no node may build.*: paas nodes label h2 builds=on$"},
		{"off", "on", "amd64", true, "^no node may build.*: paas nodes label h1 builds=on$"},
		{"", "off", "arm64", false, "^no arm64 node may build.*: paas nodes label h2 builds=on$"},
		{"", "off", "arm64", true, "^no arm64 node may build.*: paas nodes$"},
	} {
		nodes := []api.NodeInfo{
			{Leader: true, Node: cluster.Node{ID: "1", Name: "h1", Arch: "amd64", Labels: map[string]string{"builds": c.leader}}},
			{Node: cluster.Node{ID: "2", Name: "h2", Arch: c.arch, Apps: true, Cordoned: c.cordoned,
				FeatureLevel: cluster.FeatureLevel, Labels: map[string]string{"builds": c.agent}}},
		}
		if got := noBuildNodeWarning(nodes, &nodes[1].Node); !regexp.MustCompile(c.want).MatchString(got) {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}
