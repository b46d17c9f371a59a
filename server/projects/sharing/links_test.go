package sharing_test

import (
	"strings"
	"testing"

	"paas/api"
	"paas/cluster"
	"paas/server/servertest"
)

func TestSharedVariablesFollowARelink(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, ctx := servertest.NewSharingBlog(t), t.Context()
		whole, parts := h.PrintedLogin("db")
		h.Must(h.Share("shop", append(parts, "DIRECT_URL="+whole, "LEVEL=info")...))
		before := h.LatestOf("blog")
		h.Change(h.Client.Link(ctx, "blog", api.CreateLink{To: "copy", Replace: true}))
		h.WantLoginOf("blog", "copy")
		if h.LatestOf("blog") != before+1 {
			t.Errorf("blog has gone from %s to %s", before, h.LatestOf("blog"))
		}
		h.Must(h.Share("shop", "LEVEL=debug"))
		h.WantConfig("blog", "LEVEL=debug")
		h.WantLoginOf("blog", "copy")
		h.Change(h.Client.Rollback(ctx, "blog", api.Rollback{To: before}))
		h.WantLoginOf("blog", "copy")
	})
}

// applyAndMove applies a file to the service web, and confirms its moves.
func applyAndMove(h *servertest.Host, text string) error {
	file := h.Translate(text)
	file.MoveData = true
	_, err := h.Client.PrepareProject(h.T.Context(), file, nil)
	for _, s := range file.Services {
		if s.Name == "web" && err == nil {
			_, err = h.Client.ApplyService(h.T.Context(), "shop-web",
				api.ApplyService{Project: file.Name, Service: s, IfRelease: h.LatestOf("shop-web"), MoveData: true}, nil)
		}
	}
	return err
}

var toOtherDatabase = strings.NewReplacer("[db]", "[other]", "_DB", "_OTHER")

func TestSharedVariablesFollowAnApplyToAnotherDatabase(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHostWithDatabases(t)
		h.Apply(servertest.SeparateLoginFile)
		whole, _ := h.PrintedLogin("shop-db")
		h.Must(h.Share("shop", "DIRECT_URL="+whole))
		h.Must(applyAndMove(h, toOtherDatabase.Replace(servertest.SeparateLoginFile)))
		h.WantLoginOf("shop-web", "shop-other")
	})
}

func TestARelinkLeavesNoMountedFileBehind(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, ctx := servertest.NewHostWithDatabases(t), t.Context()
		h.Apply(servertest.SeparateLoginFile)
		relink := api.CreateLink{To: "shop-other", Replace: true}
		h.WantError(servertest.ErrorOf(h.Client.Preview(ctx, "shop-web", api.PreviewRequest{Link: &relink})), cluster.KindConflict, "/etc/host")
		h.WantError(servertest.ErrorOf(h.Client.Link(ctx, "shop-web", relink)), cluster.KindConflict, "/etc/host")
		h.Must(applyAndMove(h, strings.Replace(servertest.SeparateLoginFile, "content: $SERVICE_DATABASE_HOST_DB", "content: $SERVICE_DATABASE_HOST_OTHER", 1)))
		h.Change(h.Client.Link(ctx, "shop-web", relink))
		_, parts := h.PrintedLogin("shop-other")
		h.WantConfig("shop-web", parts...)
	})
}
