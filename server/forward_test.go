package server_test

import (
	"bytes"
	"errors"
	"io"
	"strings"
	"testing"

	"paas/api"
	"paas/server"
	"paas/server/servertest"
)

func TestLargeUploadsPassThroughAFollower(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		first := servertest.MakeHost(t, nil)
		first.RaftTimeout = servertest.SteadyLead
		g, ctx := servertest.GrowGroup(t, first, 3), t.Context()
		first.CreateApp("blog")
		c, files := g[1].Client, strings.Repeat("x", 3*server.ReplayBytes)
		if _, err := c.CreateVolume(ctx, "blog", api.CreateVolume{Name: "data", Node: g[2].Name}); err != nil {
			t.Fatal(err)
		}
		var exported bytes.Buffer
		err := errors.Join(c.ImportVolume(ctx, "blog", "data", strings.NewReader(files), nil), c.DownloadVolume(ctx, "blog", "data", &exported))
		if err != nil || exported.String() != files {
			t.Fatalf("%d bytes have returned; %v", exported.Len(), err)
		}
		disk := g[2].Agent.Disk
		disk.With(func() { disk.Full, disk.Breaks = true, true })
		if err := c.ImportVolume(ctx, "blog", "data", strings.NewReader(files), nil); err == nil || !strings.Contains(err.Error(), "disk is full") {
			t.Errorf("a refusal during the upload arrives as %v", err)
		}
		if c.DownloadVolume(ctx, "blog", "data", io.Discard) == nil {
			t.Error("an export that breaks has ended well")
		}
	})
}
