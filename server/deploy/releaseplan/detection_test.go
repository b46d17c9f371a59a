package releaseplan

import (
	"testing"

	"paas/builder/schema"
	"paas/cluster"
)

func TestOnlyANewAppGetsTheLatestDetection(t *testing.T) {
	snapshot := cluster.Snapshot{Settings: cluster.Settings{FeatureLevel: cluster.FeatureLevel}}
	d := snapshot.State().Draft(1)
	for name, origin := range map[cluster.AppName]*cluster.Origin{"oldest": nil, "old": {}, "recent": {Detection: 2}} {
		d.PutApp(cluster.App{Name: name, Current: 1})
		d.PutRelease(cluster.Release{App: name, Version: 1, Origin: origin})
	}
	d.PutApp(cluster.App{Name: "new"})
	d.PutApp(cluster.App{Name: "review", Child: &cluster.Child{Parent: "old"}})
	for name, want := range map[cluster.AppName]int{"oldest": 0, "old": 0, "review": 0, "recent": 2, "new": schema.LatestDetection} {
		if got := Detection(d.State(), d.State().LookupApp(name)); got != want {
			t.Errorf("%s gets version %d, want %d", name, got, want)
		}
	}
	snapshot.Settings.FeatureLevel = cluster.LevelOrigins - 1
	if got := Detection(snapshot.State(), &cluster.App{Name: "new"}); got != 0 {
		t.Errorf("version %d is used although no release can record it", got)
	}
}
