package volumes

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"paas/cluster"
	"paas/server/control"
	"paas/server/data/datatest"
	"paas/store/command"
)

func (w *world) importData(content string) error {
	return w.VolumeFiles.ImportVolume(w.Context(), "blog", "data", strings.NewReader(content), nil)
}

// startImport is importData in the background. It returns when the import can get no further.
func (w *world) startImport(content string) *datatest.Request {
	files := w.VolumeFiles
	r := w.Start(func(ctx context.Context) error {
		return files.ImportVolume(ctx, "blog", "data", strings.NewReader(content), nil)
	})
	datatest.Pass(3 * time.Second)
	return r
}

func TestAnImportReplacesAVolumeInEveryState(t *testing.T) {
	for name, c := range map[string]struct {
		prepare command.Command
		serves  bool
	}{
		"running":     {command.Scale{App: "blog", Quantities: map[cluster.ProcessType]int{"web": 1}, By: control.Platform()}, true},
		"no replicas": {command.Scale{App: "blog", Quantities: map[cluster.ProcessType]int{"web": 0}, By: control.Platform()}, false},
		"detached":    {command.DetachVolume{App: "blog", Name: "data", By: control.Platform()}, false},
	} {
		inWorld(t, name, func(w *world) {
			w.Propose(c.prepare)
			w.Must(w.importData("new"))
			if got := serves(w.Store.State(), "blog", "data"); got != c.serves {
				w.T.Errorf("a replica serves with the volume at the end of the import: %t", got)
			}
			w.wantVolumes("data@a=new", "data-old@a=old")
			w.AwaitEvent("volume data imported; its old data is")
		})
	}
}

func TestEachImportKeepsTheDataBeforeIt(t *testing.T) {
	withWorld(t, func(w *world) {
		w.Must(w.importData("second"))
		w.Must(w.importData("third"))
		w.wantVolumes("data@a=third", "data-old@a=old", "data-old-2@a=second")
		if got := w.volume("data").Path; got != "/data" {
			w.T.Errorf("the volume is mounted at %q", got)
		}
	})
}

func TestAnImportBeforeTheFirstReleaseLeavesNoEmptyVolume(t *testing.T) {
	withWorld(t, func(w *world) {
		w.Propose(command.CreateApp{By: control.Platform(), Name: "shop"},
			command.CreateVolume{By: control.Platform(), App: "shop", Name: "data"},
			command.AttachVolume{By: control.Platform(), App: "shop", Name: "data", Process: "web", Path: "/data"})
		w.Must(w.VolumeFiles.ImportVolume(w.Context(), "shop", "data", strings.NewReader("new"), nil))
		w.Deploy("shop")
		if got := w.Read(w.VolumeOf("shop", "data")); got != "new" {
			w.T.Errorf("the volume has %q", got)
		}
		if all := slices.Collect(w.Store.State().VolumesOf("shop")); len(all) != 1 {
			w.T.Errorf("shop has the volumes %v", cluster.VolumeNames(all))
		}
	})
}

func TestAnImportIntoAFullDiskIsRolledBack(t *testing.T) {
	withWorld(t, func(w *world) {
		w.A.SetFaults(datatest.Faults{Full: true})
		w.WantError(w.importData("new"), cluster.KindConflict, "the disk is full")
		w.wantVolumes("data@a=old")
		w.AwaitEvent("the import into volume data was rolled back")
	})
}

func TestANewLeaderFinishesAnImportThatWasUploaded(t *testing.T) {
	withWorld(t, func(w *world) {
		w.A.SetFaults(datatest.Faults{NoStop: true})
		request := w.startImport("new")
		w.changeLeader()
		w.WantError(request.Wait(), cluster.KindUnavailable, "continues in the background")
		w.ClearFaults()
		w.awaitCopies()
		w.awaitInUse("data")
		w.wantVolumes("data@a=new", "data-old@a=old")
	})
}

func TestAnImportWaitsForADeploymentThatBeganDuringItsUpload(t *testing.T) {
	withWorld(t, func(w *world) {
		w.A.SetFaults(datatest.Faults{SlowWrites: true})
		request := w.startImport("new")
		w.Release("blog")
		w.A.SetFaults(datatest.Faults{NoStart: true})
		w.wantVolumes("data@a=old", "data-old@a=new")
		w.ClearFaults()
		w.Must(request.Wait())
		w.wantVolumes("data@a=new", "data-old@a=old")
	})
}
