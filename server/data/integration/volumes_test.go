//go:build slow

package integration

import (
	"bytes"
	"reflect"
	"slices"
	"testing"

	"paas/api"
	"paas/cluster"
	"paas/cluster/metric"
	"paas/internal/testutil/heldport"
	"paas/server"
	"paas/server/control"
	"paas/server/servertest"
	"paas/store/command"
)

func awaitOrphans(h *servertest.Host, want ...cluster.VolumeID) {
	h.T.Helper()
	h.Await("the orphans are listed", func() bool {
		all, err := h.Client.OrphanedVolumes(h.T.Context())
		return err == nil && slices.EqualFunc(all, want, func(o api.OrphanedVolume, id cluster.VolumeID) bool { return o.ID == id })
	})
}

func TestARestoreReattachesVolumesAndListsOrphans(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, ctx := servertest.NewHost(t), t.Context()
		h.CreateApp("blog")
		h.MustDeploy("blog", servertest.Procfile("web: ok\n"))
		before := h.GiveVolume("data")
		backup, _ := h.Backup(false)
		later, junk := h.GiveVolume("later"), h.GiveVolume("junk")

		h.Stop()
		h.Dir, h.Listen = h.Dir+"-restored", heldport.Address(t)
		if _, err := server.Restore(ctx, h.Dir, servertest.Passphrase, bytes.NewReader(backup)); err != nil {
			t.Fatal(err)
		}
		h.Start()
		if v := h.AwaitVolume("data", "is used again", servertest.InUse); v.ID != before.ID || v.Node == before.Node {
			t.Errorf("after the restore: %+v", v)
		}
		awaitOrphans(h, later.ID, junk.ID)
		if v, err := h.Client.AdoptVolume(ctx, later.ID, api.AdoptVolume{App: "blog"}); err != nil || v.Name != "later" || v.Missing {
			t.Fatalf("adopt: %+v, %v", v, err)
		}
		servertest.WantKind(t, h.Client.DestroyOrphanedVolume(ctx, later.ID, "", later.ID), cluster.KindNotFound, "volume")
		servertest.WantKind(t, h.Client.DestroyOrphanedVolume(ctx, junk.ID, "", later.ID), cluster.KindInvalid, "confirm")
		if err := h.Client.DestroyOrphanedVolume(ctx, junk.ID, "", junk.ID); err != nil {
			t.Fatal(err)
		}
		awaitOrphans(h)
		if held := h.Agent.Disk.Heartbeat().Volumes.Held; len(held) != 2 {
			t.Errorf("the node has %+v", held)
		}
	})
}

func TestOnlyAMissingVolumeIsReplaced(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, ctx := servertest.NewHost(t), t.Context()
		h.CreateApp("blog")
		h.MustDeploy("blog", servertest.Procfile("web: ok\n"))
		lost := h.GiveVolume("data")
		_, err := h.Client.AcceptVolumeLoss(ctx, "blog", "data", api.AcceptVolumeLoss{Confirm: "data"})
		servertest.WantKind(t, err, cluster.KindConflict, "volume_used")

		h.Agent.Disk.With(func() { h.Agent.Disk.Held[0].Content = cluster.ContentLost })
		h.AwaitVolume("data", "is missing", func(v *api.VolumeInfo) bool { return v.Missing })
		want := metric.SampleSet{Labels: []string{"app", "blog", "volume", "data"}}
		want.Add(metric.VolumeMissing, 1)
		if got := h.Server.Components().Fleet.Part().Metrics(h.Server.Store.State()); !reflect.DeepEqual(got, []metric.SampleSet{want}) {
			t.Errorf("readings: %+v", got)
		}
		id := cluster.VolumeName(lost.ID)
		if _, err := h.Client.AcceptVolumeLoss(ctx, "blog", id, api.AcceptVolumeLoss{Confirm: id}); err != nil {
			t.Fatal(err)
		}
		h.AwaitVolume("data", "starts empty", servertest.InUse)
		awaitOrphans(h, lost.ID)
	})
}

func TestAMoveRestartsTheAppOnTheOtherNode(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, before, other := servertest.WithTwoNodes(t, "web: ok\n")
		wish := api.CopyVolume{Action: api.CopyMove, Name: "data-old", Node: string(other.Agent.Node.ID)}
		if _, err := h.Client.CopyVolume(t.Context(), "blog", "data", wish, func(api.Progress) {}); err != nil {
			t.Fatal(err)
		}
		h.AwaitVolume("data", "is used on the other node", func(v *api.VolumeInfo) bool {
			return servertest.InUse(v) && v.Node == other.Agent.Node.ID
		})
		h.AwaitVolume("data-old", "stays", func(v *api.VolumeInfo) bool { return v.ID == before.ID })
	})
}

// The state has no record of a copy that an older server began, or of a recovery from the bucket, which restarts.
func TestANewLeaderRollsBackAnUnrecordedCopy(t *testing.T) {
	for phase, process := range map[string]string{"stopping": "web: linger gate\n", "copying": "web: ok\n", "cloning": "web: ok\n"} {
		servertest.RunInBubble(t, phase, func(t *testing.T) {
			h, before, other := servertest.WithTwoNodes(t, process)
			var begin command.Command = command.BeginMove{By: control.Platform(), App: "blog", Name: "data", To: "copy",
				Node: other.Agent.Node.ID}
			if phase == "cloning" {
				begin = command.BeginVolume{By: control.Platform(), App: "blog", Name: "copy", Node: other.Agent.Node.ID}
			}
			h.Server.Components().Volumes.Filling("blog", "copy") // of a request that never ends
			h.Propose(begin)
			h.AwaitVolume("data", "is in that phase", func(v *api.VolumeInfo) bool { return (v.UsedBy == "") == (phase == "copying") })
			other.StopAgent()
			h.Restart()
			h.Agent.OpenGate("gate")
			h.Await("the copy is rolled back", func() bool {
				st := h.Server.Store.State()
				app, _ := st.App("blog")
				_, gone := st.Volume("blog", "copy")
				return app != nil && gone != nil && !app.Stops("web") && st.Member("blog", "web") != nil
			})
			if v := h.AwaitVolume("data", "is used again", servertest.InUse); v.ID != before.ID {
				t.Errorf("after the rollback: %+v", v)
			}
		})
	}
}
