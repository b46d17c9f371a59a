package deploys

import (
	"testing"

	"paas/cluster"
)

func TestRollbackFormListsItsChanges(t *testing.T) {
	sealed := func(s string) cluster.Secret { return cluster.Secret{Key: "k", Box: []byte(s)} }
	old := &cluster.Release{Version: 1, State: cluster.ReleaseSucceeded, Commit: "aaaaaaaaaa",
		Image: cluster.Image{Digest: "1"}, Config: map[string]cluster.Secret{"A": sealed("1"), "B": sealed("1")}}
	now := &cluster.Release{Version: 3, State: cluster.ReleaseSucceeded, Commit: "cccccccccc",
		Image: cluster.Image{Digest: "3"}, Config: map[string]cluster.Secret{"A": sealed("2"), "C": sealed("1")}}
	all := []cluster.Release{*now, {Version: 2, State: cluster.ReleaseFailed, Commit: "bbbbbbbbbb"}, *old}
	got := rollbackChanges(now, old, all)
	if len(got) != 2 || len(got[0].Lines) != 1 || got[0].Lines[0].Name != "ccccccc" {
		t.Fatalf("code: %+v", got)
	}
	signs := ""
	for _, c := range got[1].Lines {
		signs += c.Sign + c.Name
	}
	if signs != "~A+B−C" {
		t.Errorf("config: %s", signs)
	}
}
