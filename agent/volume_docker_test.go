//go:build docker

package agent

import (
	"context"
	"errors"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/docker/docker/api/types/filters"
	"github.com/docker/docker/api/types/volume"

	"paas/agent/engine"
	"paas/agent/engine/enginetest"
	"paas/agent/logs"
	"paas/api/mesh"
	"paas/cluster"
	"paas/internal/testutil/await"
	"paas/internal/testutil/fixture"
)

// keeper is a replica that counts its starts in its volume, and says how often.
func (h *host) keeper(id cluster.AllocationID, fresh string) mesh.Assignment {
	a := h.assignment(id, "echo up >> /data/starts; echo started $(wc -l < /data/starts) times; trap 'exit 0' TERM; while :; do sleep 0.1; done")
	a.Process.Check, a.Process.Port = cluster.Check{}, 0
	a.Mounts = []cluster.Mount{{Volume: "vol-1", Name: "data", Path: "/data", Fresh: fresh == "fresh"}}
	return a
}

// said waits for a line of a replica's output.
func (h *host) said(container, line string) {
	h.t.Helper()
	await.True(h.t, container+" says "+line, func() bool {
		return slices.ContainsFunc(logs.ReadTail(h.t.Context(), h.d, container, 20), func(e engine.Entry) bool { return e.Text == line })
	})
}

func (h *host) volumes(ctx context.Context) []string {
	h.t.Helper()
	all, err := h.client.VolumeList(ctx, volume.ListOptions{Filters: filters.NewArgs(filters.Arg("label", "paas.cluster="+string(h.cluster)))})
	if err != nil {
		h.t.Fatal(err)
	}
	var out []string
	for _, v := range all.Volumes {
		out = append(out, v.Labels["paas.volume"])
	}
	return out
}

// TestDockerDataOutlivesEverythingButItsDestruction: the crash of a replica, the
// restart of the agent, the next release, a rollback, a purge of the host.
func TestDockerDataOutlivesEverythingButItsDestruction(t *testing.T) {
	h := newHost(t)
	first := h.keeper("a-1", "fresh")
	h.begin(enginetest.SetOf(first))
	one := h.await("a-1", cluster.AllocationHealthy).Observation.ContainerID
	h.said(one, "started 1 times")

	h.stop() // the agent
	h.begin(enginetest.SetOf(first))
	if err := h.client.ContainerKill(t.Context(), one, "KILL"); err != nil {
		t.Fatal(err)
	}
	two := h.awaitWhere("a-1", "runs again", func(o cluster.Observation) bool {
		return o.State == cluster.AllocationHealthy && o.ContainerID != one
	}).Observation.ContainerID
	h.said(two, "started 2 times")

	first.Desired = cluster.DesiredStop
	h.m.Assign(enginetest.SetOf(first))
	h.await("a-1", cluster.AllocationStopped)
	next := h.keeper("a-2", "")
	next.Release, next.Env = 2, map[string]cluster.Redacted{"LEVEL": "debug"}
	h.m.Assign(enginetest.SetOf(next))
	h.said(h.await("a-2", cluster.AllocationHealthy).Observation.ContainerID, "started 3 times")
	back := h.keeper("a-3", "")
	back.Release, back.App = 3, "renamed"
	h.m.Assign(enginetest.SetOf(back)) // a-2 ends first: its volume is a-3's
	h.said(h.await("a-3", cluster.AllocationHealthy).Observation.ContainerID, "started 4 times")
	in := h.inspect(h.await("a-3", cluster.AllocationHealthy).Observation.ContainerID)
	if len(in.Mounts) != 1 || in.Mounts[0].Name != "paas-"+string(h.cluster[:8])+"-blog-data-vol-1" || in.Mounts[0].Destination != "/data" || !in.Mounts[0].RW {
		t.Errorf("mounts: %+v", in.Mounts)
	}

	h.stop()
	if err := purge(t.Context(), h.cluster); err != nil {
		t.Fatal(err)
	}
	if got := h.volumes(t.Context()); !slices.Equal(got, []string{"vol-1"}) {
		t.Fatalf("a purge leaves the volumes %v", got)
	}
	h.begin(enginetest.SetOf(h.keeper("a-4", "")))
	h.said(h.await("a-4", cluster.AllocationHealthy).Observation.ContainerID, "started 5 times")

	gone := enginetest.SetOf()
	gone.Destroyed = []cluster.VolumeID{"vol-1", "vol-77"}
	h.m.Assign(gone)
	await.True(t, "the volume is destroyed", func() bool { return len(h.volumes(t.Context())) == 0 })
	await.True(t, "both are told", func() bool { return len(h.board.TakeGone())+len(h.volumes(t.Context())) > 0 })
}

// A stranger's volume of the name, or one of another cluster, is neither used nor
// removed.
func TestDockerVolumesOfOthersAreLetBe(t *testing.T) {
	h := newHost(t)
	s := engine.Spec{Cluster: h.cluster, Assignment: h.keeper("a-1", "fresh"), Image: engine.ImageRef{Image: h.image}}
	name := "paas-" + string(h.cluster[:8]) + "-blog-data-vol-1"
	if _, err := h.client.VolumeCreate(t.Context(), volume.CreateOptions{Name: name, Labels: map[string]string{"paas.cluster": "another", "paas.volume": "vol-1"}}); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = h.client.VolumeRemove(context.Background(), name, false) })
	if _, err := h.d.Create(t.Context(), s); err == nil || !strings.Contains(err.Error(), "belongs to another owner") {
		t.Errorf("create: %v", err)
	}
	if err := h.d.DestroyVolume(t.Context(), volumeRef("vol-1")); err != nil {
		t.Errorf("destroy: %v", err)
	}
	if _, err := h.client.VolumeInspect(t.Context(), name); err != nil {
		t.Errorf("the other's volume: %v", err)
	}
	if err := h.d.DestroyVolume(t.Context(), volumeRef("")); err == nil {
		t.Error("every volume was destroyed")
	}
}

// TestDockerAContainerWithTheVolumeEndsFirst: what an agent of before left running.
func TestDockerAContainerWithTheVolumeEndsFirst(t *testing.T) {
	h := newHost(t)
	s := engine.Spec{Cluster: h.cluster, Assignment: h.keeper("a-1", "fresh"), Image: engine.ImageRef{Image: h.image}}
	id, err := h.d.Create(t.Context(), s)
	if err == nil {
		err = h.d.Start(t.Context(), id)
	}
	if err != nil {
		t.Fatal(err)
	}
	h.said(id, "started 1 times")
	begun := time.Now()
	h.begin(enginetest.SetOf(h.keeper("a-2", "")))
	o := h.await("a-2", cluster.AllocationHealthy).Observation
	h.said(o.ContainerID, "started 2 times")
	if c, err := h.d.Inspect(t.Context(), id); err == nil && c.FinishedAt.After(o.StartedAt) {
		t.Errorf("both ran, %s after the beginning", time.Since(begun))
	}
}

// TestDockerAVolumeWithARepeatedIDIsAnotherOne plays what an older version's restore left: two apps with one ID.
func TestDockerAVolumeWithARepeatedIDIsAnotherOne(t *testing.T) {
	h := newHost(t)
	payroll, notes := h.keeper("a-1", "fresh"), h.keeper("a-2", "fresh")
	notes.App, notes.Mounts[0].Born = "notes", 7
	for _, a := range []mesh.Assignment{payroll, notes} {
		h.begin(enginetest.SetOf(a))
		h.said(h.await(a.ID, cluster.AllocationHealthy).Observation.ContainerID, "started 1 times")
		h.stop()
	}
	gone := enginetest.SetOf()
	gone.Destroyed, gone.DestroyedRefs = []cluster.VolumeID{"vol-1"}, []cluster.VolumeRef{{App: "notes", Mount: notes.Mounts[0]}}
	h.begin(gone)
	await.True(t, "the volume of notes is destroyed", func() bool { return len(h.board.TakeGone()) > 0 })
	if err := h.d.DestroyVolume(t.Context(), gone.DestroyedRefs[0]); err != nil { // a new leader asks again
		t.Fatal(err)
	}
	if left, err := h.d.ListVolumes(t.Context()); err != nil || len(left) != 1 || left[0].App != payroll.App {
		t.Errorf("left: %+v, %v", left, err)
	}
}

// TestDockerAnEmptyVolumeIsUsedOnlyIfItsAppEmptiedIt needs access to Docker's data directory.
func TestDockerAnEmptyVolumeIsUsedOnlyIfItsAppEmptiedIt(t *testing.T) {
	if os.Geteuid() != 0 {
		fixture.Missing(t, "only root sees the directories of volumes")
	}
	h, ctx := newHost(t), t.Context()
	a := h.keeper("a-1", "fresh")
	run := func(script string) error {
		a.Process.Command = []string{"sh", "-c", script}
		id, err := h.d.Create(ctx, engine.Spec{Cluster: h.cluster, Assignment: a, Image: engine.ImageRef{Image: h.image}})
		if err != nil {
			return err
		}
		a.Mounts[0].Fresh, err = false, h.d.Start(ctx, id)
		await.True(t, "it ends", func() bool { return !h.inspect(id).State.Running })
		return errors.Join(err, h.d.Remove(ctx, id))
	}
	if err := errors.Join(run("true"), run("touch /data/file"), run("rm /data/file"), run("true")); err != nil {
		t.Fatalf("an app that leaves its volume empty: %v", err)
	}
	database := a.Mounts[0]
	database.Database = true
	if _, err := h.d.VolumeDir(ctx, a.App, database); !errors.Is(err, engine.ErrNoVolume) {
		t.Errorf("an emptied database: %v", err)
	}
	dir, err := h.d.VolumeDir(ctx, a.App, a.Mounts[0])
	if err := errors.Join(err, run("touch /data/file"), os.Remove(dir+"/file")); err != nil {
		t.Fatal(err)
	}
	_, copying := h.d.VolumeDir(ctx, a.App, a.Mounts[0])
	if starting := run("true"); !errors.Is(starting, engine.ErrNoVolume) || !errors.Is(copying, engine.ErrNoVolume) {
		t.Errorf("emptied from outside: start: %v; copy: %v", starting, copying)
	}
}
