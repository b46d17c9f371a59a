package server

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
)

// leaveFree makes the server believe that each node has this much free disk space.
func (h *host) leaveFree(freeBytes int64) {
	for n := range h.server.Store.State().Nodes() {
		h.server.Components().Fleet.Spaces().Record(n.ID, []cluster.Space{{Path: "/", TotalBytes: 2 * freeBytes, FreeBytes: freeBytes}})
	}
}

func TestAMoveNeedsDiskSpaceForAllItsVolumes(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		p := withTwoVolumes(t)
		p.write(strings.Repeat("x", 1000))
		p.proceed()
		p.h.leaveFree(1500)
		in := api.CopyVolume{Action: api.CopyMove, Name: "old", Node: string(p.other.agent.node.ID)}
		_, err := p.h.client.CopyVolume(t.Context(), "blog", "data", in, nil)
		if !strings.Contains(fmt.Sprint(err), "of disk space for volumes data and more") {
			t.Fatal(err)
		}
		p.h.leaveFree(2100)
		p.h.must(errorOf(p.h.client.CopyVolume(t.Context(), "blog", "data", in, nil)))
	})
}

func TestAMoveNeedsMemoryForAllItsReplicas(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h, _, other := withTwoNodes(t, "web: ok\n")
		resize := func(memoryBytes int64) {
			other.stopAgent()
			other.agent.memoryBytes = memoryBytes
			other.startAgent()
			t.Cleanup(other.stopAgent)
			passTime(5 * time.Second)
		}
		resize(32 << 20)
		h.apply(`services:
  web: {image: 'web:1', ports: ['3000'], volumes: ['data:/data', 'own:/own'], mem_limit: 64m}
  worker: {image: 'worker:1', volumes: ['data:/data'], mem_limit: 64m}
volumes: {data: , own: }
`)
		resize(100 << 20)
		in := api.CopyVolume{Action: api.CopyMove, Name: "old", Node: string(other.agent.node.ID)}
		_, err := h.client.CopyVolume(t.Context(), "shop-web", "own", in, nil)
		if !strings.Contains(fmt.Sprint(err), "2 replicas do not fit together") {
			t.Fatal(err)
		}
		resize(130 << 20)
		h.must(errorOf(h.client.CopyVolume(t.Context(), "shop-web", "own", in, nil)))
	})
}

func TestADataRollbackAndItsUndoNeedDiskSpaceForTheirCopies(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		m := newVolumeShop(t)
		preview := func(freeBytes int, in api.DataRollback) error {
			m.leader().leaveFree(int64(freeBytes))
			defer m.leader().leaveFree(1 << 40)
			_, _, err := m.confirmData("shop-web", in)
			return err
		}
		older, _ := m.updateTo(2)
		one, both := api.DataRollback{Volumes: []string{"data"}}, api.DataRollback{Volumes: []string{"data", "files"}}
		m.must(preview(len(older["data"])*3/2, one))
		m.wantError(preview(len(older["data"])*3/2, both), "of disk space")
		undo := m.swap(one, 0)
		m.must(preview(1, undo)) // it only swaps

		v, err := m.state().Volume("shop-web", "data")
		m.must(err)
		nodes := slices.DeleteFunc(slices.Collect(m.state().Nodes()), func(n *cluster.Node) bool { return n.ID == v.Node })
		move := api.CopyVolume{Action: api.CopyMove, Name: "moved", Node: string(nodes[0].ID)}
		m.must(errorOf(m.client().CopyVolume(m.ctx(), v.App, v.Name, move, nil)))
		m.wantError(preview(1, undo), "of disk space")
	})
}
