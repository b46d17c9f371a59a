package disk

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"paas/api"
	"paas/cluster"
)

func TestAMeasurementLastsUntilItIsOldOrLacksAVolume(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d, h := new(cluster.State).Draft(1), &history{}
		d.PutNode(cluster.Node{ID: "n1", Name: "h1", State: cluster.NodeUp})
		d.PutApp(cluster.App{ID: "first", Name: "blog"})
		d.PutVolume(cluster.Volume{ID: "vol-1", App: "blog", Name: "data", Node: "n1"})
		measure := func() {
			h.add(d.State(), "n1", &api.DiskUsage{Apps: []api.AppDiskUse{{App: "blog", VolumeBytes: 5, LogBytes: 2}},
				Volumes: map[cluster.VolumeID]int64{"vol-1": 5}})
		}
		want := func(when string, due int) {
			t.Helper()
			if got := h.due(d.State()); len(got) != due {
				t.Errorf("%s: %v are due", when, got)
			}
		}
		want("at first", 1)
		measure()
		h.add(d.State(), "n1", &api.DiskUsage{Problem: "Docker does not respond"})
		want("after a measurement", 0)
		const app, volume = "{[app blog node h1] [paas_app_disk_bytes] [7] 0}", "{[app blog volume data] [paas_volume_size_bytes] [5] 0}"
		if got := fmt.Sprint(h.samples(d.State())); got != "["+app+" "+volume+"]" {
			t.Errorf("got %s", got)
		}
		d.PutApp(cluster.App{ID: "second", Name: "blog"})
		if got := fmt.Sprint(h.samples(d.State())); got != "["+volume+"]" {
			t.Errorf("another app has the name, and got %s", got)
		}
		time.Sleep(time.Minute)
		d.PutVolume(cluster.Volume{ID: "vol-2", App: "blog", Name: "more", Node: "n1", CreatedAt: time.Now()})
		want("with a new volume", 1)
		measure()
		time.Sleep(measureInterval)
		want("later", 1)
	})
}
