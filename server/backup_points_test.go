package server

import (
	"slices"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
)

// fullBackups returns the times of the full backups of an app that has one archive.
func (h *host) fullBackups(app cluster.AppName) []time.Time {
	h.t.Helper()
	all, err := h.client.Archives(h.t.Context(), app)
	if h.must(err); len(all) != 1 {
		h.t.Fatalf("%s has the archives %+v", app, all)
	}
	return all[0].Full
}

func TestThinningKeepsManualBackupsAndThePointsOfDeployments(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h, ctx := newHostWithDatabases(t), t.Context()
		h.createApp("blog")
		h.mustDeploy("blog", procfile("web: ok\n"))
		h.must(errorOf(h.client.CreateService(ctx, api.CreateService{Name: "db", Kind: "valkey"}, nil)))
		h.must(errorOf(h.client.Link(ctx, "blog", api.CreateLink{To: "db"})))
		passTime(150 * time.Minute)
		h.mustDeploy("blog", procfile("web: ok\nrelease: ok\n"))
		point := slices.Collect(h.server.Store.State().Deployments("blog"))
		volume := h.server.Store.State().LookupApp("db").Service.Volume()
		h.must(errorOf(h.client.BackUp(ctx, "db", volume, api.BackUp{Action: api.BackUpNow}, nil)))
		before := h.fullBackups("db")
		want := []time.Time{before[0], point[len(point)-1].Data[0].Moment, before[len(before)-1]}

		h.stop()
		passTime(27 * time.Hour)
		h.start()
		passTime(5 * time.Minute)
		after := h.fullBackups("db")
		if len(before) != 4 || !slices.EqualFunc(after[:len(after)-1], want, time.Time.Equal) {
			t.Errorf("thinning of %v leaves %v; want %v and the newest", before, after, want)
		}
	})
}

func TestARestoreInPlaceCreatesTheVolumeUnderItsFinalName(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h, data, _ := withTwoNodes(t, "web: ok\n")
		h.backUpFiles(data, "good")
		h.must(errorOf(h.client.CopyVolume(t.Context(), "blog", "data", api.CopyVolume{Action: api.CopyRestore, InPlace: true}, nil)))
		h.must(h.client.DestroyVolume(t.Context(), "blog", "data-old", "data-old"))
		if held := h.agent.disk.heartbeat().Volumes.Held; len(held) != 1 || held[0].ID == data.ID || held[0].Name != "data" {
			t.Errorf("the node has %+v", held)
		}
	})
}
