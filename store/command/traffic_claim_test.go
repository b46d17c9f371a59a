package command

import (
	"testing"

	"paas/cluster"
)

func TestNamedClientRulesOutliveTheFileThatStatedThemToo(t *testing.T) {
	d := (&cluster.State{}).Draft(1)
	d.PutSettings(cluster.Settings{FeatureLevel: cluster.FeatureLevel})
	file := cluster.TrafficRules{DenyAgents: []string{"FileBot"}, DenyPaths: []string{"/both", "/file"}, LogAddress: cluster.LogNoAddress}
	claim := cluster.TrafficRules{DenyPaths: []string{"/both"}, LogAddress: cluster.LogNoAddress}
	own := SetTraffic{Claim: &claim}.ownRules(d.State(), &cluster.App{OwnTraffic: &cluster.TrafficRules{}}, file, file)
	if !own.Equal(claim) {
		t.Errorf("the command owns %v, want %v", own, claim)
	}
	if next := own.WithFile(&cluster.TrafficRules{LogAddress: cluster.LogShortAddress}); !next.Equal(claim) {
		t.Errorf("a file that logs more gives %v, want %v", next, claim)
	}
}
