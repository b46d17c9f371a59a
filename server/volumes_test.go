package server

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"net/netip"
	"reflect"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"paas/api"
	"paas/api/mesh"
	"paas/cluster"
	"paas/cluster/metric"
	"paas/identity"
	"paas/internal/testutil/heldport"
	"paas/internal/wait"
	"paas/server/control"
	"paas/services"
	"paas/store/command"
)

// stubDisk holds the volumes of a stubAgent.
type stubDisk struct {
	mu    sync.Mutex
	held  []cluster.HeldVolume // guarded by mu, as is the rest
	files map[cluster.VolumeID]string
	// hang lets the next write into a volume hang after its first part, and full lets all fail.
	hang, full bool
	// slow keeps the first pass of a move from ending.
	slow bool
	// pace is the time that a read takes for each 32 KiB.
	pace time.Duration
	// unreadable lets the backups of volumes fail, and breaks lets them fail after their data.
	unreadable, breaks bool
	// dump is the backup of a database whose volume has no files. If it is set, the scripts of services succeed.
	dump string
}

func (d *stubDisk) with(f func()) {
	d.mu.Lock()
	defer d.mu.Unlock()
	f()
}

func (d *stubDisk) heartbeat() (says mesh.Heartbeat) {
	d.with(func() { says.Volumes = &mesh.VolumeReport{Held: slices.Clone(d.held)} })
	return says
}

// create makes a fresh volume. The caller holds mu.
func (d *stubDisk) create(app cluster.AppName, m cluster.Mount) {
	if m.Fresh && (cluster.VolumeRef{App: app, Mount: m}).Find(d.held) < 0 {
		d.held = append(d.held, cluster.HeldVolume{ID: m.Volume, App: app, Name: m.Name, Born: m.Born, Content: cluster.ContentData})
	}
}

// follow creates and removes volumes as a set demands.
func (d *stubDisk) follow(set *mesh.AssignmentSet) (gone []cluster.VolumeID) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, a := range set.Assignments {
		for _, m := range a.Mounts {
			d.create(a.App, m)
		}
	}
	for _, ref := range set.DestroyedRefs {
		if i := ref.Find(d.held); i >= 0 {
			d.held = slices.Delete(d.held, i, i+1)
		}
	}
	return set.Destroyed
}

func (d *stubDisk) read(id cluster.VolumeID) (files string) {
	d.with(func() { files = d.files[id] })
	return files
}

func (d *stubDisk) write(id cluster.VolumeID, files string) {
	d.with(func() {
		if d.files == nil {
			d.files = map[cluster.VolumeID]string{}
		}
		d.files[id] = files
	})
}

// copy reads or fills a volume. Like an agent, it fills only an empty one.
func (d *stubDisk) copy(ctx context.Context, in mesh.VolumeRequest, t mesh.Terminal) (int, error) {
	id := in.Volume.Volume
	var unreadable bool
	if d.with(func() { unreadable = d.unreadable }); unreadable {
		return 0, cluster.Conflict("data_backup", "the disk cannot be read")
	}
	if in.Files != nil && in.Files.Action != mesh.FilesImport {
		return 0, d.file(ctx, in, t)
	}
	if !in.Volume.Fresh {
		if in.Move {
			if err := d.precopy(ctx, t); err != nil {
				return 0, err
			}
		}
		var err error
		content := []byte(cmp.Or(d.read(id), "nothing"))
		if in.Increment {
			content, err = asIncrement(mesh.Input(ctx, t), content)
		}
		var pace time.Duration
		d.with(func() { pace = d.pace })
		for part := range slices.Chunk(content, 32<<10) {
			if pace > 0 {
				err = cmp.Or(err, wait.Sleep(ctx, pace))
			}
			err = cmp.Or(err, t.Send(ctx, mesh.Frame{Kind: mesh.FrameStdout, Data: part}))
		}
		if d.with(func() { unreadable = d.breaks }); unreadable {
			err = cluster.Conflict("data_backup", "the disk cannot be read")
		}
		return 0, err
	}
	if d.read(id) != "" {
		return 0, cluster.Conflict("data_backup", "the volume is not empty")
	}
	d.write(id, "a part")
	var hang, full bool
	d.with(func() { d.create(in.App, in.Volume); hang, full, d.hang = d.hang, d.full, false })
	if full {
		return 0, cluster.Conflict("data_backup", "the disk is full")
	}
	files, err := io.ReadAll(mesh.MoveInput(ctx, t, func() error { return nil }))
	if hang {
		<-ctx.Done()
		return 0, cluster.Errorf(cluster.KindUnavailable, "session", "the session ended")
	}
	d.write(id, string(files))
	if err == nil && in.Files != nil {
		err = t.Send(ctx, mesh.Frame{Kind: mesh.FrameStdout, Data: fmt.Appendf(nil, `{"Files": 1, "Bytes": %d}`, len(files))})
	}
	return 0, err
}

// file treats the content of a volume as its only file.
func (d *stubDisk) file(ctx context.Context, in mesh.VolumeRequest, t mesh.Terminal) error {
	out := d.read(in.Volume.Volume)
	switch in.Files.Action {
	case mesh.FilesList:
		out = fmt.Sprintf(`{"files": [{"name": %q, "type": "file", "bytes": %d}]}`, in.Files.Path, len(out))
	case mesh.FilesWrite:
		content, err := io.ReadAll(mesh.Input(ctx, t))
		if err == nil {
			d.write(in.Volume.Volume, string(content))
		}
		return err
	}
	return t.Send(ctx, mesh.Frame{Kind: mesh.FrameStdout, Data: []byte(out)})
}

// script plays any script of a service, if dump is set. Its result is the time.
func (d *stubDisk) script(ctx context.Context, t mesh.Terminal, volume cluster.VolumeID) (played bool) {
	var dump string
	if d.with(func() { dump = d.dump }); dump == "" {
		return false
	}
	_ = t.Send(ctx, mesh.Frame{Kind: mesh.FrameStdout, Data: []byte(cmp.Or(d.read(volume), dump))})
	_ = t.Send(ctx, mesh.Frame{Kind: mesh.FrameStderr, Data: fmt.Appendln(nil, services.ResultMark, time.Now().UnixMilli())})
	return true
}

// giveVolume attaches a new volume to web of blog, and returns it when a replica uses it.
func (h *host) giveVolume(name cluster.VolumeName) *api.VolumeInfo {
	h.t.Helper()
	_, err := h.client.CreateVolume(h.t.Context(), "blog", api.CreateVolume{Name: name, Node: h.name})
	if err == nil {
		_, err = h.client.AttachVolume(h.t.Context(), "blog", name, api.AttachVolume{Path: "/" + string(name)})
	}
	if err != nil {
		h.t.Fatal(err)
	}
	return h.awaitVolume(name, "is used", inUse)
}

func inUse(v *api.VolumeInfo) bool { return v.Written && v.UsedBy != "" && !v.Missing }

func (h *host) awaitVolume(name cluster.VolumeName, what string, cond func(*api.VolumeInfo) bool) (v *api.VolumeInfo) {
	h.t.Helper()
	h.await("volume "+string(name)+" "+what, func() bool {
		var err error
		v, err = h.client.Volume(h.t.Context(), "blog", name)
		return err == nil && cond(v)
	})
	return v
}

func (h *host) awaitOrphans(want ...cluster.VolumeID) {
	h.t.Helper()
	h.await("the orphans are listed", func() bool {
		all, err := h.client.OrphanedVolumes(h.t.Context())
		return err == nil && slices.EqualFunc(all, want, func(o api.OrphanedVolume, id cluster.VolumeID) bool { return o.ID == id })
	})
}

func TestARestoreReattachesVolumesAndListsOrphans(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h, ctx := newHost(t), t.Context()
		h.createApp("blog")
		h.mustDeploy("blog", procfile("web: ok\n"))
		before := h.giveVolume("data")
		backup, _ := h.backup(false)
		later, junk := h.giveVolume("later"), h.giveVolume("junk")

		h.stop()
		h.dir, h.listen = h.dir+"-restored", heldport.Address(t)
		if _, err := Restore(ctx, h.dir, testPassphrase, bytes.NewReader(backup)); err != nil {
			t.Fatal(err)
		}
		h.start()
		if v := h.awaitVolume("data", "is used again", inUse); v.ID != before.ID || v.Node == before.Node {
			t.Errorf("after the restore: %+v", v)
		}
		h.awaitOrphans(later.ID, junk.ID)
		if v, err := h.client.AdoptVolume(ctx, later.ID, api.AdoptVolume{App: "blog"}); err != nil || v.Name != "later" || v.Missing {
			t.Fatalf("adopt: %+v, %v", v, err)
		}
		wantKind(t, h.client.DestroyOrphanedVolume(ctx, later.ID, "", later.ID), cluster.KindNotFound, "volume")
		wantKind(t, h.client.DestroyOrphanedVolume(ctx, junk.ID, "", later.ID), cluster.KindInvalid, "confirm")
		if err := h.client.DestroyOrphanedVolume(ctx, junk.ID, "", junk.ID); err != nil {
			t.Fatal(err)
		}
		h.awaitOrphans()
		if held := h.agent.disk.heartbeat().Volumes.Held; len(held) != 2 {
			t.Errorf("the node has %+v", held)
		}
	})
}

func TestOnlyAMissingVolumeIsReplaced(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h, ctx := newHost(t), t.Context()
		h.createApp("blog")
		h.mustDeploy("blog", procfile("web: ok\n"))
		lost := h.giveVolume("data")
		_, err := h.client.AcceptVolumeLoss(ctx, "blog", "data", api.AcceptVolumeLoss{Confirm: "data"})
		wantKind(t, err, cluster.KindConflict, "volume_used")

		h.agent.disk.with(func() { h.agent.disk.held[0].Content = cluster.ContentLost })
		h.awaitVolume("data", "is missing", func(v *api.VolumeInfo) bool { return v.Missing })
		want := metric.SampleSet{Labels: []string{"app", "blog", "volume", "data"}}
		want.Add(metric.VolumeMissing, 1)
		if got := h.server.Components().Fleet.Part().Metrics(h.server.Store.State()); !reflect.DeepEqual(got, []metric.SampleSet{want}) {
			t.Errorf("readings: %+v", got)
		}
		id := cluster.VolumeName(lost.ID)
		if _, err := h.client.AcceptVolumeLoss(ctx, "blog", id, api.AcceptVolumeLoss{Confirm: id}); err != nil {
			t.Fatal(err)
		}
		h.awaitVolume("data", "starts empty", inUse)
		h.awaitOrphans(lost.ID)
	})
}

// withTwoNodes returns a server whose node runs blog with the volume data, and another node.
func withTwoNodes(t *testing.T, process string) (h *host, data *api.VolumeInfo, other *host) {
	t.Helper()
	h = newHost(t)
	h.createApp("blog")
	by := command.By{Actor: "ann", At: time.Now()}
	for _, c := range []command.Command{command.CreateVolume{By: by, App: "blog", Name: "data"},
		command.AttachVolume{By: by, App: "blog", Name: "data", Process: "web", Path: "/data"}} {
		h.propose(c)
	}
	h.mustDeploy("blog", procfile(process))
	node, _, err := api.JoinCluster(t.Context(), dial, h.joinString(identity.RoleAgent), newKey(t),
		api.JoinRequest{Role: identity.RoleAgent, Name: "other", Zone: "a",
			Address: "10.9.8.7:7443", Apps: true, IPs: []netip.Addr{netip.MustParseAddr("10.9.8.7")}})
	if err != nil {
		t.Fatal(err)
	}
	other = &host{t: t, server: h.server, agent: newStubAgent(t)}
	other.agent.node, other.agent.zone = node, "a"
	other.startAgent()
	t.Cleanup(other.stopAgent)
	h.await("the other node is up", func() bool {
		st := h.server.Store.State()
		n, err := st.Node(node.ID)
		return err == nil && n.State == cluster.NodeUp && st.Settings().FeatureLevel >= cluster.LevelRecovery
	})
	synctest.Wait() // a node is up just before its session accepts calls
	return h, h.awaitVolume("data", "is used", inUse), other
}

func TestAMoveRestartsTheAppOnTheOtherNode(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h, before, other := withTwoNodes(t, "web: ok\n")
		wish := api.CopyVolume{Action: api.CopyMove, Name: "data-old", Node: string(other.agent.node.ID)}
		if _, err := h.client.CopyVolume(t.Context(), "blog", "data", wish, func(api.Progress) {}); err != nil {
			t.Fatal(err)
		}
		h.awaitVolume("data", "is used on the other node", func(v *api.VolumeInfo) bool {
			return inUse(v) && v.Node == other.agent.node.ID
		})
		h.awaitVolume("data-old", "stays", func(v *api.VolumeInfo) bool { return v.ID == before.ID })
	})
}

// The state has no record of a copy that an older server began, or of a recovery from the bucket, which restarts.
func TestANewLeaderRollsBackAnUnrecordedCopy(t *testing.T) {
	for phase, process := range map[string]string{"stopping": "web: linger gate\n", "copying": "web: ok\n", "cloning": "web: ok\n"} {
		runInBubble(t, phase, func(t *testing.T) {
			h, before, other := withTwoNodes(t, process)
			var begin command.Command = command.BeginMove{By: control.Platform(), App: "blog", Name: "data", To: "copy",
				Node: other.agent.node.ID}
			if phase == "cloning" {
				begin = command.BeginVolume{By: control.Platform(), App: "blog", Name: "copy", Node: other.agent.node.ID}
			}
			h.server.Components().Volumes.Filling("blog", "copy") // of a request that never ends
			h.propose(begin)
			h.awaitVolume("data", "is in that phase", func(v *api.VolumeInfo) bool { return (v.UsedBy == "") == (phase == "copying") })
			other.stopAgent()
			h.restart()
			h.agent.release("gate")
			h.await("the copy is rolled back", func() bool {
				st := h.server.Store.State()
				app, _ := st.App("blog")
				_, gone := st.Volume("blog", "copy")
				return app != nil && gone != nil && !app.Stops("web") && st.Member("blog", "web") != nil
			})
			if v := h.awaitVolume("data", "is used again", inUse); v.ID != before.ID {
				t.Errorf("after the rollback: %+v", v)
			}
		})
	}
}
