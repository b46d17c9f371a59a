//go:build slow

package integration

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"paas/api"
	"paas/cluster"
	"paas/internal/testutil/heldport"
	"paas/server"
	"paas/server/servertest"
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

func TestAMoveTakesAlongTheVolumesOfGuestsAndWorksForDatabases(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, _, other := servertest.WithTwoNodes(t, "web: ok\n")
		h.Apply(`services:
  web: {image: 'web:1', ports: ['3000'], volumes: ['data:/data', 'own:/own'], mem_limit: 64m}
  worker: {image: 'worker:1', volumes: ['data:/data', 'more:/more'], mem_limit: 64m}
volumes: {data: , more: , own: }
`)
		for _, disk := range []*servertest.StubDisk{h.Agent.Disk, other.Agent.Disk} {
			disk.With(func() { disk.Dump = "empty" })
		}
		if _, err := h.Client.CreateService(t.Context(), api.CreateService{Kind: "valkey", Name: "db"}, nil); err != nil {
			t.Fatal(err)
		}
		for app, count := range map[cluster.AppName]int{"shop-worker": 3, "db": 1} {
			st := h.Server.Store.State()
			sources := st.ColocatedWith(slices.Collect(st.VolumesOf(app))[0])
			from, to, node := h, other, other.Agent.Node.ID
			if sources[0].Node == node {
				from, to, node = other, h, h.Server.Node().ID
			}
			for _, v := range sources {
				from.Agent.Disk.Write(v.ID, string(v.Name))
			}
			var last string
			in := api.CopyVolume{Action: api.CopyMove, Name: "old", Node: string(node)}
			if _, err := h.Client.CopyVolume(t.Context(), app, sources[0].Name, in, func(p api.Progress) { last = p.Text }); err != nil {
				t.Fatal(err)
			}
			if len(sources) != count || !strings.HasPrefix(last, cluster.VolumeList(cluster.VolumeNames(sources))) {
				t.Errorf("the move of %d volumes ends with %q", len(sources), last)
			}
			for _, source := range sources {
				h.Await("all users have volume "+string(source.Name), func() bool {
					st := h.Server.Store.State()
					v, err := st.Volume(source.App, source.Name)
					return err == nil && to.Agent.Disk.Read(v.ID) == string(v.Name) && len(st.Holders(v)) == len(source.Attachments())
				})
			}
		}
	})
}
