package server

import (
	"fmt"
	"testing"

	"paas/api"
)

func TestAnUnlinkBringsInTheSharedValueInItsOwnRelease(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h, ctx := newSharingBlog(t), t.Context()
		other, _ := h.printedLogin("copy")
		h.must(h.share("shop", "DATABASE_URL="+other))
		p, err := h.client.Preview(ctx, "blog", api.PreviewRequest{Unlink: "db"})
		h.must(err)
		contains(t, fmt.Sprint(p.Effects.Texts()), "moves DATABASE_URL of blog from database db to database copy")
		h.change(h.client.Unlink(ctx, "blog", "db"))
		h.wantConfig("blog", "DATABASE_URL="+other, "-QUEUE_DATABASE_URL")
	})
}
