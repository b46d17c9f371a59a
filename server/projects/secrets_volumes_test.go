package projects

import (
	"testing"
	"time"

	"paas/cluster"
)

func TestAServiceOwnsItsVolumeAlthoughItIsDatedLater(t *testing.T) {
	now := time.Now()
	app := &cluster.App{ID: "new", CreatedAt: now.Add(time.Nanosecond)}
	for owner, want := range map[cluster.AppID]bool{"new": false, "destroyed": true, "": true} {
		if got := isOfEarlierApp(&cluster.Volume{Owner: owner, CreatedAt: now}, app); got != want {
			t.Errorf("with the owner %q: got %t", owner, got)
		}
	}
}
