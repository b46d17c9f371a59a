package volumes

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/api/mesh"
	"paas/cluster"
	"paas/server/control"
	"paas/server/data/datatest"
	"paas/store/command"
)

// toB returns a request that copies a volume into the volume copy on node b.
func toB(action string) api.CopyVolume {
	return api.CopyVolume{Action: action, Name: "copy", Node: "b"}
}

func copying(app cluster.AppName, volume cluster.VolumeName, in api.CopyVolume) func(*world) error {
	return func(w *world) error {
		return datatest.ErrorOf(w.Services.Backups.CopyVolume(w.Context(), app, volume, in, nil))
	}
}

// results has the volumes after each kind of copy, if data has changed from "old" to "new" since its backup.
func results() map[string][]string {
	return map[string][]string{
		api.CopyMove:    {"data@b=new", "copy@a=new"},
		api.CopyClone:   {"data@a=new", "copy@b=new"},
		api.CopyRestore: {"data@a=new", "copy@b=old"},
	}
}

func (w *world) backUpAndChange() {
	w.BackUp(w.volume("data"))
	w.Write(w.volume("data"), "new")
}

func TestACopyKeepsItsSource(t *testing.T) {
	for action, want := range results() {
		inWorld(t, action, func(w *world) {
			w.backUpAndChange()
			w.mustCopyData(toB(action))
			w.wantVolumes(want...)
		})
	}
}

func TestANewLeaderFinishesACopy(t *testing.T) {
	for action, want := range results() {
		inWorld(t, action, func(w *world) {
			w.backUpAndChange()
			w.B.SetFaults(datatest.Faults{SlowWrites: true})
			request := w.startCopy(toB(action))
			w.changeLeader()
			w.WantError(request.Wait(), cluster.KindUnavailable, "continues in the background")
			w.ClearFaults()
			w.awaitCopies()
			w.wantVolumes(want...)
			w.awaitInUse("data")
		})
	}
}

func TestACopyStartsAgainAfterALostConnection(t *testing.T) {
	for action, want := range results() {
		inWorld(t, action, func(w *world) {
			w.backUpAndChange()
			w.B.SetFaults(datatest.Faults{SlowWrites: true})
			request := w.startCopy(toB(action))
			w.B.Disconnect()
			datatest.Pass(2 * time.Second)
			w.ClearFaults()
			w.B.Connect()
			w.Must(request.Wait())
			w.wantVolumes(want...)
		})
	}
}

func TestARefusedCopyChangesNothing(t *testing.T) {
	unused := func(w *world) { w.create("empty") }
	unmounted := func(w *world) {
		w.Propose(command.CreateApp{By: control.Platform(), Name: "shop"},
			command.CreateVolume{By: control.Platform(), App: "shop", Name: "data", Node: w.A.ID},
			command.AttachVolume{By: control.Platform(), App: "shop", Name: "data", Process: "web", Path: "/data"})
	}
	toDisk := func(disk string) api.CopyVolume {
		return api.CopyVolume{Action: api.CopyMove, Name: "copy", Disk: disk}
	}
	offer := func(o cluster.OfferStatus) func(*world) {
		return func(w *world) { w.A.Report(func(r *mesh.VolumeReport) { r.Offers = []cluster.OfferStatus{o} }) }
	}
	move, clone, conflict := toB(api.CopyMove), toB(api.CopyClone), cluster.KindConflict
	testRefusals(t, map[string]refusal{
		"unknown volume":           {nil, copying("blog", "other", clone), cluster.KindNotFound, "other"},
		"name in use":              {func(w *world) { w.create("copy") }, copying("blog", "data", clone), conflict, "copy"},
		"clone of an unused one":   {unused, copying("blog", "empty", clone), conflict, "paas volumes create NAME -a blog"},
		"move of an unused one":    {unused, copying("blog", "empty", move), conflict, "paas volumes create empty --node b -a blog"},
		"clone before a replica":   {unmounted, copying("shop", "data", clone), conflict, "paas status -a shop"},
		"move before a replica":    {unmounted, copying("shop", "data", move), conflict, "paas status -a shop"},
		"directory never mounted":  {(*world).addDirectory, copying("blog", "music", toDisk(cluster.DefaultDisk)), conflict, "no replica has mounted"},
		"clone of a database":      {func(w *world) { w.addDatabase() }, copying("db", "valkey-8", clone), conflict, "paas databases restore db NEW"},
		"restore without a backup": {nil, copying("blog", "data", toB(api.CopyRestore)), cluster.KindNotFound, "no backups"},
		"move to its own node":     {nil, copying("blog", "data", api.CopyVolume{Action: api.CopyMove, Name: "copy", Node: "a"}), conflict, "already on a"},
		"move to its own disk":     {nil, copying("blog", "data", toDisk(cluster.DefaultDisk)), conflict, "already on"},
		"disk not offered":         {nil, copying("blog", "data", toDisk("/mnt/big")), conflict, "/mnt/big"},
		"disk not mounted": {offer(cluster.OfferStatus{Path: "/mnt/big", Problem: "it is not mounted"}),
			copying("blog", "data", toDisk("/mnt/big")), conflict, "it is not mounted"},
		"disk too small": {offer(cluster.OfferStatus{Path: "/mnt/big", TotalBytes: 10, FreeBytes: 2}),
			copying("blog", "data", toDisk("/mnt/big")), conflict, "the copy needs"},
		"destination not connected": {func(w *world) { w.B.Disconnect() }, copying("blog", "data", clone), cluster.KindUnavailable, "node b"},
		"source not connected":      {func(w *world) { w.A.Disconnect() }, copying("blog", "data", move), cluster.KindUnavailable, "node a"},
	})
}

func TestTheBackupOfAVolumeWithoutDataNamesTheNextStep(t *testing.T) {
	backingUp := func(w *world) error {
		return datatest.ErrorOf(w.Services.Backups.BackUp(w.Context(), "shop", "data", api.BackUp{Action: api.BackUpNow}, nil))
	}
	detached := func(w *world) {
		w.Propose(command.CreateApp{By: control.Platform(), Name: "shop"}, command.CreateVolume{By: control.Platform(), App: "shop", Name: "data"})
	}
	attached := func(w *world) {
		detached(w)
		w.Propose(command.AttachVolume{By: control.Platform(), App: "shop", Name: "data", Process: "web", Path: "/data"})
	}
	testRefusals(t, map[string]refusal{
		"detached": {detached, backingUp, cluster.KindConflict, "paas volumes attach data /data -a shop"},
		"attached": {attached, backingUp, cluster.KindConflict, "paas status -a shop"},
	})
}

func TestACopyThatCannotFinishIsRolledBack(t *testing.T) {
	for name, c := range map[string]struct {
		action       string
		fault        func(*world, *datatest.Request)
		error, event string
	}{
		"interrupted clone": {api.CopyClone, func(_ *world, r *datatest.Request) { r.Interrupt() }, "canceled", "the command was interrupted"},
		"interrupted move":  {api.CopyMove, func(_ *world, r *datatest.Request) { r.Interrupt() }, "canceled", "the command was interrupted"},
		"destination destroyed": {api.CopyMove, func(w *world, _ *datatest.Request) {
			w.Must(w.Volumes.DestroyVolume(w.Context(), "blog", "copy", "copy"))
		}, "another command cancelled it", "the destination volume was destroyed"},
		"replica started": {api.CopyMove, func(w *world, _ *datatest.Request) {
			w.Propose(command.Stop{By: control.Platform(), App: "blog", Start: true})
		}, "web was started", "web was started"},
		"destination lost": {api.CopyMove, func(w *world, _ *datatest.Request) { w.B.Disconnect() }, "was rolled back", "is not connected, after waiting"},
		"disk full": {api.CopyMove, func(w *world, _ *datatest.Request) {
			w.B.SetFaults(datatest.Faults{Full: true})
		}, "the disk is full", "the disk is full"},
	} {
		inWorld(t, name, func(w *world) {
			w.B.SetFaults(datatest.Faults{SlowWrites: true})
			request := w.startCopy(toB(c.action))
			c.fault(w, request)
			w.WantText(fmt.Sprint(request.Wait()), c.error)
			w.AwaitEvent(c.event)
			w.B.Disconnect()
			w.B.Connect()
			w.wantVolumes("data@a=old")
			w.awaitInUse("data")
		})
	}
}

func TestANewCopyIsNotMissingFromAnOlderReport(t *testing.T) {
	withWorld(t, func(w *world) {
		w.mustCopyData(toB(api.CopyClone))
		w.B.Report(func(r *mesh.VolumeReport) { r.Held = nil })
		if w.info("copy").Missing {
			w.T.Error("the copy counts as missing")
		}
	})
}

func TestACopyWithOlderServersIsCompleteOrGone(t *testing.T) {
	withWorld(t, func(w *world) {
		clone := command.BeginCopy{App: "blog", Name: "copy", Node: w.B.ID,
			Copy: cluster.VolumeCopy{Kind: cluster.CopyClone, From: "data", Source: w.volume("data").ID}}
		run := func() error {
			return datatest.ErrorOf(w.manager.copyInRequest(w.Context(), control.NewReport(nil), clone, nil))
		}
		w.B.SetFaults(datatest.Faults{Full: true})
		w.WantError(run(), cluster.KindConflict, "the disk is full")
		w.wantVolumes("data@a=old")
		w.ClearFaults()
		w.Must(run())
		w.wantVolumes("data@a=old", "copy@b=old")
		if !w.volume("copy").Written {
			w.T.Error("the copy does not count as written")
		}
	})
}

// The state has no record of a copy that an older server began, or of a recovery from the bucket, which restarts.
func TestOnlyANewLeaderRollsBackAnUnrecordedCopy(t *testing.T) {
	move := func(to cluster.NodeID) command.Command {
		return command.BeginMove{By: control.Platform(), App: "blog", Name: "data", To: "copy", Node: to}
	}
	for name, c := range map[string]struct {
		begin  func(cluster.NodeID) command.Command
		faults datatest.Faults
	}{
		"stopping": {move, datatest.Faults{NoStop: true}},
		"copying":  {move, datatest.Faults{}},
		"cloning": {func(to cluster.NodeID) command.Command {
			return command.BeginVolume{By: control.Platform(), App: "blog", Name: "copy", Node: to}
		}, datatest.Faults{}},
	} {
		inWorld(t, name, func(w *world) {
			w.A.SetFaults(c.faults)
			w.manager.Filling("blog", "copy") // of a request that never ends
			w.Propose(c.begin(w.B.ID))
			w.wantVolumes("data@a=old", "copy@b=")
			w.B.Disconnect()
			w.changeLeader()
			w.awaitCopies()
			w.ClearFaults()
			w.awaitInUse("data")
			w.B.Connect()
			w.wantVolumes("data@a=old")
		})
	}
}

func TestACopyLocksTheVolumesThatItUses(t *testing.T) {
	withWorld(t, func(w *world) {
		w.addVolume("more")
		for name, c := range map[string]struct {
			in   api.CopyVolume
			want string
		}{
			"clone":    {toB(api.CopyClone), "copy, data (shared)"},
			"restore":  {toB(api.CopyRestore), "copy"},
			"move":     {toB(api.CopyMove), "copy, data, more"},
			"in place": {api.CopyVolume{Action: api.CopyRestore, InPlace: true}, "data"},
			"undo":     {api.CopyVolume{Action: api.CopyRestore, InPlace: true, From: "kept"}, "data, kept (shared)"},
		} {
			var got []string
			for _, l := range copyLocks(w.Store.State(), control.Step{TaskStep: api.TaskStep{App: "blog", Volume: "data", Copy: &c.in}}) {
				got = append(got, string(l.Volume)+map[bool]string{true: " (shared)"}[l.Shared])
			}
			slices.Sort(got)
			if text := strings.Join(slices.Compact(got), ", "); text != c.want {
				w.T.Errorf("%s locks %s, want %s", name, text, c.want)
			}
		}
	})
}
