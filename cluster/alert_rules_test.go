package cluster

import "testing"

// Commands depend on the default rules, so a released feature level keeps its own.
func TestReleasedLevelsKeepTheirAlertRules(t *testing.T) {
	for level, want := range map[int]int{3: 19, FeatureLevel: len(defaultAlertRules)} {
		if got := len((&Snapshot{Settings: Settings{FeatureLevel: level}}).State().AlertRules()); got != want {
			t.Errorf("level %d has %d rules, want %d", level, got, want)
		}
	}
}
