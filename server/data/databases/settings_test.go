package databases

import (
	"strings"
	"testing"

	"paas/cluster"
	"paas/services"
)

func TestPostgresRefusesAlterSystemOnlyWhenNoServerNeedsIt(t *testing.T) {
	recipe, err := services.Find("postgres")
	if err != nil {
		t.Fatal(err)
	}
	for level, want := range map[int]bool{cluster.LevelDatabaseSettings - 1: false, cluster.LevelDatabaseSettings: true} {
		d := new(cluster.State).Draft(1)
		d.PutSettings(cluster.Settings{FeatureLevel: level})
		if got := locksSettings(d.State(), recipe); got != want {
			t.Errorf("level %d: got %t", level, got)
		}
	}
	for name, script := range recipe.Scripts {
		if strings.Contains(strings.ToLower(script), "alter system") {
			t.Errorf("the script %s runs ALTER SYSTEM", name)
		}
	}
}
