//go:build slow

package integration

import (
	"context"
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/server/servertest"
)

// Package volumes tests moves in all of their phases. These tests add real sessions, which can break within the data.

// startFinalPass returns a move of blog's volume that has sent a part of content.
func startFinalPass(t *testing.T, content string) *servertest.PendingCopy {
	t.Helper()
	h, _, other := servertest.WithTwoNodes(t, "web: ok\n")
	ctx, cancel := context.WithCancel(t.Context())
	t.Cleanup(cancel)
	p := &servertest.PendingCopy{Host: h, Other: other, Result: make(chan error, 1), Interrupt: cancel}
	h.Agent.Disk.Write(h.AwaitVolume("data", "is used", servertest.InUse).ID, content)
	h.Agent.Disk.With(func() { h.Agent.Disk.Pace = time.Second })
	client, in := h.Client, api.CopyVolume{Action: api.CopyMove, Name: "data-old", Node: string(other.Agent.Node.ID)}
	go func() { p.Result <- servertest.ErrorOf(client.CopyVolume(ctx, "blog", "data", in, nil)) }()
	p.Target = &h.AwaitVolume("data-old", "is being written", func(v *api.VolumeInfo) bool {
		return v.Copy != nil && v.Copy.Phase == cluster.CopyWriting
	}).Volume
	servertest.PassTime(3 * time.Second)
	return p
}

// wantServedFrom waits until blog uses its volume on a node, and requires the content on that node's disk.
func wantServedFrom(h *servertest.Host, node cluster.NodeID, disk *servertest.StubDisk, content string) {
	h.T.Helper()
	v := h.AwaitVolume("data", "is used on the node", func(v *api.VolumeInfo) bool { return v.Node == node && servertest.InUse(v) })
	if got := disk.Read(v.ID); got != content {
		h.T.Errorf("the volume has %d bytes, want %d", len(got), len(content))
	}
}

func TestASessionThatBreaksInTheFinalPassRollsTheMoveBack(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		content := strings.Repeat("last", 80<<10)
		p := startFinalPass(t, content)
		p.Host.StopAgent()
		if <-p.Result == nil {
			t.Fatal("the move has succeeded with a part of the data")
		}
		p.Host.StartAgent()
		awaitEnd(p, "the move of volume data was rolled back")
		wantServedFrom(p.Host, p.Host.Server.Self, p.Host.Agent.Disk, content)
	})
}

func TestARestartedServerFinishesAMoveFromItsFinalPass(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		content := strings.Repeat("last", 80<<10)
		p := startFinalPass(t, content)
		changeLeader(p)
		wantServedFrom(p.Host, p.Other.Agent.Node.ID, p.Other.Agent.Disk, content)
	})
}
