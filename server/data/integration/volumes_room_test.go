package integration

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/server/servertest"
)

func TestAMoveNeedsMemoryForAllItsReplicas(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, _, other := servertest.WithTwoNodes(t, "web: ok\n")
		resize := func(memoryBytes int64) {
			other.StopAgent()
			other.Agent.MemoryBytes = memoryBytes
			other.StartAgent()
			t.Cleanup(other.StopAgent)
			servertest.PassTime(5 * time.Second)
		}
		resize(32 << 20)
		h.Apply(`services:
  web: {image: 'web:1', ports: ['3000'], volumes: ['data:/data', 'own:/own'], mem_limit: 64m}
  worker: {image: 'worker:1', volumes: ['data:/data'], mem_limit: 64m}
volumes: {data: , own: }
`)
		resize(100 << 20)
		in := api.CopyVolume{Action: api.CopyMove, Name: "old", Node: string(other.Agent.Node.ID)}
		_, err := h.Client.CopyVolume(t.Context(), "shop-web", "own", in, nil)
		if !strings.Contains(fmt.Sprint(err), "2 replicas do not fit together") {
			t.Fatal(err)
		}
		resize(130 << 20)
		h.Must(servertest.ErrorOf(h.Client.CopyVolume(t.Context(), "shop-web", "own", in, nil)))
	})
}

func TestARestoreNeedsDiskSpaceForItsBackup(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, ctx := servertest.NewHostWithDatabases(t), t.Context()
		h.Agent.Disk.With(func() { h.Agent.Disk.Dump = strings.Repeat("x", 1000) })
		h.Must(servertest.ErrorOf(h.Client.CreateService(ctx, api.CreateService{Kind: "valkey", Name: "db", Plan: "tiny"}, nil)))
		h.CreateApp("blog")
		h.MustDeploy("blog", servertest.Procfile("web: ok\n"))
		h.Agent.Disk.Write(h.GiveVolume("data").ID, strings.Repeat("x", 1000))
		h.Must(servertest.ErrorOf(h.Client.BackUp(ctx, "blog", "data", api.BackUp{Action: api.BackUpNow}, nil)))
		restoreAll := func() []error {
			return []error{
				servertest.ErrorOf(h.Client.CopyVolume(ctx, "blog", "data", api.CopyVolume{Action: api.CopyRestore, Name: "new"}, nil)),
				servertest.ErrorOf(h.Client.CopyVolume(ctx, "blog", "data", api.CopyVolume{Action: api.CopyRestore, InPlace: true}, nil)),
				servertest.ErrorOf(h.Client.CreateService(ctx, api.CreateService{Name: "new", From: "db"}, nil)),
			}
		}
		h.LeaveFree(900)
		for _, err := range restoreAll() {
			h.WantError(err, cluster.KindConflict, "of disk space")
		}
		h.LeaveFree(5000)
		h.Must(errors.Join(restoreAll()...))
	})
}
