package integration

import (
	"slices"
	"testing"
	"time"

	"paas/api"
	"paas/server/servertest"
)

func TestThinningKeepsManualBackupsAndThePointsOfDeployments(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, ctx := servertest.NewHostWithDatabases(t), t.Context()
		h.CreateApp("blog")
		h.MustDeploy("blog", servertest.Procfile("web: ok\n"))
		h.Must(servertest.ErrorOf(h.Client.CreateService(ctx, api.CreateService{Name: "db", Kind: "valkey"}, nil)))
		h.Must(servertest.ErrorOf(h.Client.Link(ctx, "blog", api.CreateLink{To: "db"})))
		servertest.PassTime(150 * time.Minute)
		h.MustDeploy("blog", servertest.Procfile("web: ok\nrelease: ok\n"))
		point := slices.Collect(h.Server.Store.State().Deployments("blog"))
		volume := h.Server.Store.State().LookupApp("db").Service.Volume()
		h.Must(servertest.ErrorOf(h.Client.BackUp(ctx, "db", volume, api.BackUp{Action: api.BackUpNow}, nil)))
		before := h.FullBackups("db")
		want := []time.Time{before[0], point[len(point)-1].Data[0].Moment, before[len(before)-1]}

		h.Stop()
		servertest.PassTime(27 * time.Hour)
		h.Start()
		servertest.PassTime(5 * time.Minute)
		after := h.FullBackups("db")
		if len(before) != 4 || !slices.EqualFunc(after[:len(after)-1], want, time.Time.Equal) {
			t.Errorf("thinning of %v leaves %v; want %v and the newest", before, after, want)
		}
	})
}

func TestARestoreInPlaceCreatesTheVolumeUnderItsFinalName(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, data, _ := servertest.WithTwoNodes(t, "web: ok\n")
		h.BackUpFiles(data, "good")
		h.Must(servertest.ErrorOf(h.Client.CopyVolume(t.Context(), "blog", "data", api.CopyVolume{Action: api.CopyRestore, InPlace: true}, nil)))
		h.Must(h.Client.DestroyVolume(t.Context(), "blog", "data-old", "data-old"))
		if held := h.Agent.Disk.Heartbeat().Volumes.Held; len(held) != 1 || held[0].ID == data.ID || held[0].Name != "data" {
			t.Errorf("the node has %+v", held)
		}
	})
}
