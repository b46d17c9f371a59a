package command

import (
	"slices"
	"testing"

	"paas/cluster"
)

func TestAResetOutlastsItsEvent(t *testing.T) {
	for name, r := range map[string]*replica{"current": withApp(t), "upgraded": withOlderApp(t)} {
		check := func() {
			t.Helper()
			if got := r.state.VolumeResets()["blog"]; len(got) != 1 || !got["data"].Equal(by(2).At) {
				t.Errorf("%s: the resets are %v", name, got)
			}
		}
		r.must(Audit{By: by(2), Action: cluster.ActionVolumeReset, App: "blog", Target: "data"})
		check()
		if name == "upgraded" {
			if r.app("blog").VolumeResets != nil {
				t.Error("an older server would not store the reset")
			}
			r.must(RaiseFeatureLevel{By: by(3), Level: cluster.LevelStoredFacts})
		}
		for slices.Contains(r.actions(0), cluster.ActionVolumeReset) {
			r.must(slices.Repeat([]Command{Audit{By: by(4), Action: "config.revealed", App: "blog"}}, 100)...)
		}
		check()
	}
}
