package integration

import (
	"fmt"
	"strings"
	"testing"

	"paas/api"
	"paas/cluster"
	"paas/server/servertest"
)

// TestNextAppGetsNoDataOfTheFirst gives the name of a destroyed app to a new app, and to a renamed one that is older
// than the data.
func TestNextAppGetsNoDataOfTheFirst(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		for _, renamed := range []bool{false, true} {
			h, ctx := servertest.NewHost(t), t.Context()
			h.CreateApp("shop")
			h.CreateApp("blog")
			h.MustDeploy("blog", servertest.Procfile("web: ok\n"))
			h.GiveVolume("data")
			must := func(_ any, err error) {
				t.Helper()
				if err != nil {
					t.Fatal(err)
				}
			}
			must(h.Client.BackUp(ctx, "blog", "data", api.BackUp{Action: api.BackUpNow}, nil))
			must(nil, h.Client.DestroyApp(ctx, "blog", "blog"))
			if renamed {
				must(h.Client.RenameApp(ctx, "shop", api.RenameApp{Name: "blog"}))
			} else {
				h.CreateApp("blog")
			}
			h.MustDeploy("blog", servertest.Procfile("web: ok\n"))
			own := map[cluster.AppName]cluster.Role{"blog": cluster.RoleOwner}
			maria := h.Invite(api.CreateUser{Name: "maria", Apps: own})
			victor := h.Invite(api.CreateUser{Name: "victor", Role: cluster.RoleViewer, Apps: own})
			for client, want := range map[*api.Client]int{maria: 0, victor: 1, h.Client: 1} {
				volumes, err := client.Volumes(ctx, "blog")
				must(nil, err)
				backups, err := client.Archives(ctx, "blog")
				if err != nil || len(volumes) != want || len(backups) != want {
					t.Errorf("%d volumes and %d backups are listed, want %d; %v", len(volumes), len(backups), want, err)
				}
			}
			refusesLeftover(t, maria)
			refusesLeftover(t, victor)
			must(h.Client.CopyVolume(ctx, "blog", "data", api.CopyVolume{Action: api.CopyRestore, Name: "restored"}, nil))

			must(h.Client.AttachVolume(ctx, "blog", "data", api.AttachVolume{Path: "/data"}))
			h.AwaitVolume("data", "the replica has the kept volume", servertest.InUse)
			must(nil, maria.DetachVolume(ctx, "blog", "data", ""))
			must(maria.AttachVolume(ctx, "blog", "data", api.AttachVolume{Path: "/files"}))
			_, err := maria.CopyVolume(ctx, "blog", "data", api.CopyVolume{Action: api.CopyRestore, Name: "copy"}, func(api.Progress) {})
			if !strings.Contains(fmt.Sprint(err), "has no backups") {
				t.Errorf("the earlier backups came with the volume: %v", err)
			}
		}
	})
}

func refusesLeftover(t *testing.T, c *api.Client) {
	t.Helper()
	ctx, quiet := t.Context(), func(api.Progress) {}
	errs := map[string]error{"destroy": c.DestroyVolume(ctx, "blog", "data", "data")}
	if listed, _ := c.Volumes(ctx, "blog"); len(listed) == 0 {
		_, errs["info"] = c.Volume(ctx, "blog", "data")
	}
	_, errs["attach"] = c.AttachVolume(ctx, "blog", "data", api.AttachVolume{Path: "/data"})
	_, errs["backup"] = c.BackUp(ctx, "blog", "data", api.BackUp{Action: api.BackUpNow}, quiet)
	_, errs["clone"] = c.CopyVolume(ctx, "blog", "data", api.CopyVolume{Action: api.CopyClone, Name: "copy"}, quiet)
	_, errs["move"] = c.CopyVolume(ctx, "blog", "data", api.CopyVolume{Action: api.CopyMove, Name: "copy"}, quiet)
	_, errs["restore"] = c.CopyVolume(ctx, "blog", "data", api.CopyVolume{Action: api.CopyRestore, Name: "copy"}, quiet)
	for what, err := range errs {
		if err == nil || !strings.Contains(err.Error(), "belongs to a previous app") {
			t.Errorf("%s: got %v", what, err)
		}
	}
}
