package server

import (
	"strings"
	"testing"

	"paas/api"
	"paas/cluster"
)

// newSharingBlog is newLinkedBlog with blog in the project shop.
func newSharingBlog(t *testing.T) *host {
	h := newLinkedBlog(t)
	h.must(errorOf(h.client.CreateProject(t.Context(), api.CreateProject{Name: "shop", Adopt: []cluster.AppName{"blog"}})))
	return h
}

func TestSharedVariablesFollowARelink(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h, ctx := newSharingBlog(t), t.Context()
		whole, parts := h.printedLogin("db")
		h.must(h.share("shop", append(parts, "DIRECT_URL="+whole, "LEVEL=info")...))
		before := h.latestOf("blog")
		h.change(h.client.Link(ctx, "blog", api.CreateLink{To: "copy", Replace: true}))
		if h.wantLoginOf("blog", "copy"); h.latestOf("blog") != before+1 {
			t.Errorf("blog has gone from %s to %s", before, h.latestOf("blog"))
		}
		h.must(h.share("shop", "LEVEL=debug"))
		h.wantConfig("blog", "LEVEL=debug")
		h.wantLoginOf("blog", "copy")
		h.change(h.client.Rollback(ctx, "blog", api.Rollback{To: before}))
		h.wantLoginOf("blog", "copy")
	})
}

// applyAndMove applies a file to the service web, and confirms its moves.
func (h *host) applyAndMove(text string) error {
	file := h.translate(text)
	file.MoveData = true
	_, err := h.client.PrepareProject(h.t.Context(), file, nil)
	for _, s := range file.Services {
		if s.Name == "web" && err == nil {
			_, err = h.client.ApplyService(h.t.Context(), "shop-web",
				api.ApplyService{Project: file.Name, Service: s, IfRelease: h.latestOf("shop-web"), MoveData: true}, nil)
		}
	}
	return err
}

var toOtherDatabase = strings.NewReplacer("[db]", "[other]", "_DB", "_OTHER")

func TestSharedVariablesFollowAnApplyToAnotherDatabase(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHostWithDatabases(t)
		h.apply(separateLoginFile)
		whole, _ := h.printedLogin("shop-db")
		h.must(h.share("shop", "DIRECT_URL="+whole))
		h.must(h.applyAndMove(toOtherDatabase.Replace(separateLoginFile)))
		h.wantLoginOf("shop-web", "shop-other")
	})
}

func TestARelinkLeavesNoMountedFileBehind(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h, ctx := newHostWithDatabases(t), t.Context()
		h.apply(separateLoginFile)
		relink := api.CreateLink{To: "shop-other", Replace: true}
		h.wantError(errorOf(h.client.Preview(ctx, "shop-web", api.PreviewRequest{Link: &relink})), cluster.KindConflict, "/etc/host")
		h.wantError(errorOf(h.client.Link(ctx, "shop-web", relink)), cluster.KindConflict, "/etc/host")
		h.must(h.applyAndMove(strings.Replace(separateLoginFile, "content: $SERVICE_DATABASE_HOST_DB", "content: $SERVICE_DATABASE_HOST_OTHER", 1)))
		h.change(h.client.Link(ctx, "shop-web", relink))
		_, parts := h.printedLogin("shop-other")
		h.wantConfig("shop-web", parts...)
	})
}
