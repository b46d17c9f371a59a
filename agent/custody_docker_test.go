//go:build docker

package agent

import (
	"slices"
	"strings"
	"testing"

	"github.com/docker/docker/api/types/container"

	"paas/agent/calls"
	"paas/agent/engine"
	"paas/agent/logs"
	"paas/api/mesh"
	"paas/cluster"
	"paas/internal/testutil/await"
)

func (h *host) require(err error) {
	h.t.Helper()
	if err != nil {
		h.t.Fatal(err)
	}
}

// withVolume returns an assignment that runs a script with a volume at /home.
func (h *host) withVolume(id cluster.VolumeID, script string) mesh.Assignment {
	a := h.assignment("a-1", "cd /home; "+script)
	a.Mounts = []cluster.Mount{{Volume: id, Name: "data", Path: "/home", Fresh: true}}
	return a
}

func (h *host) startContainer(a mesh.Assignment) string {
	h.t.Helper()
	id, err := h.d.Create(h.t.Context(), engine.Spec{Cluster: h.cluster, Assignment: a, Image: engine.ImageRef{Image: h.image}})
	h.require(err)
	h.require(h.d.Start(h.t.Context(), id))
	return id
}

// wantOutput runs a container to its end, and removes it.
func (h *host) wantOutput(a mesh.Assignment, want string) {
	h.t.Helper()
	id := h.startContainer(a)
	await.True(h.t, "the script ends", func() bool { return !h.inspect(id).State.Running })
	var lines []string
	for _, e := range logs.ReadTail(h.t.Context(), h.d, id, 20) {
		lines = append(lines, e.Text)
	}
	if got := strings.Join(lines, " "); got != want {
		h.t.Errorf("the output is %q, want %q", got, want)
	}
	h.require(h.d.Remove(h.t.Context(), id))
}

func TestDockerSeedsNeverReplaceWhatAReplicaHasWritten(t *testing.T) {
	h := newHost(t)
	release := func(content, script string, names ...string) mesh.Assignment {
		a := h.withVolume("vol-1", script)
		a.Process.Container = &cluster.Container{User: "1000", SeededMounts: []string{"/home"}}
		for _, name := range names {
			a.Files = append(a.Files, mesh.File{Path: "/home/" + name, Mode: 0o644, Content: []byte(content + "\n")})
		}
		return a
	}
	const show = "grep -r . * | sort"
	h.wantOutput(release("1", "echo app | tee edited sub/own; rm deleted", "deleted", "edited", "sub/same"), "app")
	h.wantOutput(release("2", show, "deleted", "edited", "new", "sub/own", "sub/same"), "edited:app new:2 sub/own:app sub/same:2")
	older := release("1", show, "edited", "sub/same")
	older.Process.Container.SeededMounts = nil
	h.wantOutput(older, "edited:app new:2 sub/own:app sub/same:1")
	reader := release("", "rm -f new 2>&1 | grep -o Read-only; cat new")
	reader.Process.Container.ReadOnlyMounts = []string{"/home"}
	h.wantOutput(reader, "Read-only 2")
}

// The engine is shared, so this test must not prune. Docker spares exactly the volumes of running containers.
func TestDockerOneRunningContainerHoldsIdleVolumes(t *testing.T) {
	h, ctx := newHost(t), t.Context()
	held := func() (counts []int) {
		all, err := h.client.ContainerList(ctx, container.ListOptions{})
		h.require(err)
		for _, c := range all {
			if c.Labels["paas.keeper"] == string(h.cluster) {
				counts = append(counts, len(c.Mounts))
			}
		}
		return counts
	}
	for _, id := range []cluster.VolumeID{"vol-1", "vol-2"} {
		_, err := h.d.VolumeDir(ctx, "blog", h.withVolume(id, "").Mounts[0])
		h.require(err)
		h.require(h.d.ProtectVolumes(ctx))
	}
	both := held()
	h.require(h.d.DestroyVolume(ctx, volumeRef("vol-1")))
	if one := held(); !slices.Equal(both, []int{2}) || !slices.Equal(one, []int{1}) {
		t.Errorf("keepers held %v volumes, and %v after one was destroyed", both, one)
	}
	h.require(purge(ctx, h.cluster))
	if _, err := h.client.ImageInspect(ctx, "paas-volume-keeper:"+string(h.cluster)); err == nil || held() != nil {
		t.Error("a purge leaves the keeper or its image")
	}
}

func TestDockerAVolumeIsAdoptedOnlyFromAClusterThatIsGone(t *testing.T) {
	old, next, ctx := newHost(t), newHost(t), t.Context()
	running := old.startContainer(old.withVolume("vol-1", "echo upload | tee f; exec sleep 1000"))
	old.said(running, "upload")
	old.require(old.d.ProtectVolumes(ctx))
	node := calls.New(calls.Config{Runtime: next.d.Runtime(), Running: claimed, VolumesChanged: func() {}})
	listed := func() []mesh.ForeignVolume {
		all, err := node.ForeignVolumes(ctx)
		next.require(err)
		return slices.DeleteFunc(all, func(v mesh.ForeignVolume) bool { return v.Cluster != old.cluster })
	}
	request := mesh.AdoptRequest{Volume: listed()[0], As: cluster.HeldVolume{ID: "vol-9", App: "blog", Name: "data"}}
	wantRefusal := func(reason string) {
		t.Helper()
		if e, _ := node.AdoptVolume(ctx, request).(*cluster.Error); e == nil || !strings.Contains(e.Reason, reason) {
			t.Fatalf("got %v, want %q", e, reason)
		}
	}
	wantRefusal("still runs")
	old.require(old.d.Stop(ctx, running, 0))
	claim, err := NewClaim(old.cluster, "")
	old.require(err)
	wantRefusal("runs on the same host")
	if len(listed()) > 0 {
		t.Error("the volume of a running cluster is listed")
	}
	claim.Release()
	next.require(node.AdoptVolume(ctx, request))
	wantRefusal("has been adopted")

	old.require(old.d.DestroyVolume(ctx, volumeRef("vol-1"))) // it is no longer the old cluster's to delete
	next.wantOutput(next.withVolume("vol-9", "cat f"), "upload")
	next.require(next.d.DestroyVolume(ctx, volumeRef("vol-9")))
	if left := append(old.volumes(ctx), next.volumes(ctx)...); len(left) > 0 {
		t.Errorf("volumes are left: %v", left)
	}
}
