package volumes

import (
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/server/data/datatest"
)

func inPlace(from cluster.VolumeName) api.CopyVolume {
	return api.CopyVolume{Action: api.CopyRestore, InPlace: true, From: from}
}

func TestARestoreInPlaceKeepsTheOldDataAndCanBeUndone(t *testing.T) {
	withWorld(t, func(w *world) {
		w.backUpAndChange()
		w.WantText(w.mustCopyData(inPlace("")), "paas volumes restore data --in-place --from data-old -a blog")
		if !serves(w.Store.State(), "blog", "data") {
			w.T.Error("the restore has ended before the replica serves")
		}
		w.wantVolumes("data@a=old", "data-old@a=new")
		w.mustCopyData(inPlace("data-old"))
		w.wantVolumes("data@a=new", "data-old@a=new", "data-old-2@a=old")
	})
}

func TestAFailedRestoreInPlaceRestartsTheAppWithItsData(t *testing.T) {
	withWorld(t, func(w *world) {
		w.backUpAndChange()
		w.A.SetFaults(datatest.Faults{Full: true})
		w.WantError(datatest.ErrorOf(w.copyData(inPlace(""))), cluster.KindConflict, "the disk is full")
		w.awaitInUse("data")
		w.wantVolumes("data@a=new")
	})
}

func TestARestoreInPlaceWritesOnlyAfterTheReplicaHasStopped(t *testing.T) {
	withWorld(t, func(w *world) {
		w.backUpAndChange()
		w.A.SetFaults(datatest.Faults{NoStop: true})
		request := w.startCopy(inPlace(""))
		w.wantVolumes("data@a=new", "data-old@a=")
		w.ClearFaults()
		w.Must(request.Wait())
		w.wantVolumes("data@a=old", "data-old@a=new")
	})
}

func TestARestoreInPlaceNamesTheOldDataIfTheAppDoesNotStart(t *testing.T) {
	withWorld(t, func(w *world) {
		w.backUpAndChange()
		w.A.SetFaults(datatest.Faults{NoStart: true})
		w.WantError(datatest.ErrorOf(w.copyData(inPlace(""))), cluster.KindRolloutFailed, "--in-place --from data-old")
		w.wantVolumes("data@a=old", "data-old@a=new")
	})
}

func TestARestoreInPlaceNamesTheOtherLostVolumeInsteadOfWaiting(t *testing.T) {
	withWorld(t, func(w *world) {
		m := prepareMove(w)
		for _, v := range m.sources {
			w.BackUp(v)
		}
		w.removeNode(w.A)
		const advice = "paas volumes restore more --in-place -a blog"
		output := w.mustCopyData(inPlace(""))
		w.WantText(output, advice)
		w.WantText(output, "remains on the disk of the removed node")
		var last datatest.Output
		w.Must(datatest.ErrorOf(w.Services.Backups.CopyVolume(w.Context(), "blog", "more", inPlace(""), last.Add)))
		if strings.Contains(last.String(), advice) {
			w.T.Errorf("the last restore names itself:\n%s", &last)
		}
		m.wantServing("blog", w.B, "first")
	})
}

func TestARefusedRestoreInPlaceChangesNothing(t *testing.T) {
	with := func(edit func(*api.CopyVolume)) func(*world) error {
		in := inPlace("")
		edit(&in)
		return copying("blog", "data", in)
	}
	from := func(name cluster.VolumeName) func(*world) error { return copying("blog", "data", inPlace(name)) }
	backUp, invalid, conflict := (*world).backUpAndChange, cluster.KindInvalid, cluster.KindConflict
	testRefusals(t, map[string]refusal{
		"a new name":          {backUp, with(func(in *api.CopyVolume) { in.Name = "copy" }), invalid, "takes no new name"},
		"a time and a volume": {backUp, with(func(in *api.CopyVolume) { in.From, in.To = "more", time.Now() }), invalid, "either a time or a volume"},
		"a reset of an app":   {backUp, with(func(in *api.CopyVolume) { in.Empty = true }), conflict, "not a database"},
		"no backup":           {nil, from(""), cluster.KindNotFound, "no backups"},
		"from itself":         {nil, from("data"), conflict, "is the one to replace"},
		"from an empty one":   {func(w *world) { w.create("empty") }, from("empty"), conflict, "is empty"},
		"a directory":         {(*world).addDirectory, copying("blog", "music", inPlace("data")), conflict, "/mnt/big/music"},
		"a database that never ran": {func(w *world) { w.addDatabase() },
			copying("db", "valkey-8", inPlace("")), conflict, "does not run on volume"},
		"its node may still write": {func(w *world) {
			backUp(w)
			w.Lose(w.A)
		}, with(func(in *api.CopyVolume) { in.Node = "b" }), conflict, "may still use the data"},
		"away from its neighbor": {func(w *world) {
			backUp(w)
			w.addVolume("more")
		}, with(func(in *api.CopyVolume) { in.Node = "b" }), conflict, "must be on the same node as volume more"},
	})
}
