package server_test

import (
	"bytes"
	"errors"
	"io"
	"net/http"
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

func TestAFollowerKeepsReadingAnUploadAfterTheResponseHasBegun(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		first := servertest.MakeHost(t, nil)
		first.RaftTimeout = servertest.SteadyLead
		follower := servertest.GrowGroup(t, first, 3)[1]
		first.CreateApp("blog")
		if _, err := first.Client.CreateVolume(t.Context(), "blog", api.CreateVolume{Name: "data", Node: first.Name}); err != nil {
			t.Fatal(err)
		}
		body, rest := io.Pipe()
		defer body.Close()
		r, err := http.NewRequestWithContext(t.Context(), http.MethodPut, "https://"+follower.Listen+"/v1/apps/blog/volumes/data/archive", body)
		first.Must(err)
		r.Header.Set("Authorization", "Bearer "+first.Token)
		r.Header.Set("Content-Type", "application/x-tar")
		transport := follower.Transport() // it speaks HTTP/1.1
		defer transport.CloseIdleConnections()
		res, err := transport.RoundTrip(r)
		first.Must(err)
		defer res.Body.Close()
		first.Must(servertest.ErrorOf(io.WriteString(rest, "files")))
		first.Must(rest.Close())
		first.Must(servertest.ErrorOf(io.Copy(io.Discard, res.Body)))
		var exported bytes.Buffer
		if err := first.Client.DownloadVolume(t.Context(), "blog", "data", &exported); err != nil || exported.String() != "files" {
			t.Errorf("the volume has %q, %v", exported.String(), err)
		}
	})
}
