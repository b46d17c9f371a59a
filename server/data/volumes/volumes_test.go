package volumes

import (
	"context"
	"reflect"
	"slices"
	"testing"
	"time"

	"paas/api"
	"paas/api/mesh"
	"paas/cluster"
	"paas/cluster/metric"
	"paas/server/control"
	"paas/server/data/datatest"
	"paas/store/command"
)

func (w *world) loseData() {
	w.A.Report(func(r *mesh.VolumeReport) {
		for i := range r.Held {
			r.Held[i].Content = cluster.ContentLost
		}
	})
}

func acceptingLoss(name, confirm cluster.VolumeName) func(*world) error {
	return func(w *world) error {
		return datatest.ErrorOf(w.Volumes.AcceptVolumeLoss(w.Context(), "blog", name, api.AcceptVolumeLoss{Confirm: confirm}))
	}
}

func (w *world) wantOrphans(want ...cluster.VolumeID) {
	w.T.Helper()
	datatest.Pass(3 * time.Second)
	all, err := w.Volumes.OrphanedVolumes(w.Context())
	w.Must(err)
	if !slices.EqualFunc(all, want, func(o api.OrphanedVolume, id cluster.VolumeID) bool { return o.ID == id }) {
		w.T.Errorf("the orphans are %+v, want %v", all, want)
	}
}

const orphanID = "vol-9000"

// addOrphan gives a node a volume that the state does not know.
func addOrphan(n *datatest.Node) {
	n.Write(orphanID, "found")
	n.Report(func(r *mesh.VolumeReport) {
		r.Held = append(r.Held, cluster.HeldVolume{ID: orphanID, App: "blog", Name: "found", Born: 1, Content: cluster.ContentData})
	})
}

func TestARefusedChangeOfAVolumeChangesNothing(t *testing.T) {
	destroying := func(confirm cluster.VolumeName) func(*world) error {
		return func(w *world) error { return w.Volumes.DestroyVolume(w.Context(), "blog", "data", confirm) }
	}
	destroyingOrphan := func(id, confirm cluster.VolumeID) func(*world) error {
		return func(w *world) error { return w.Volumes.DestroyOrphanedVolume(w.Context(), id, "", confirm) }
	}
	creating := func(in api.CreateVolume) func(*world) error {
		return func(w *world) error { return datatest.ErrorOf(w.Volumes.CreateVolume(w.Context(), "blog", in)) }
	}
	invalid, conflict := cluster.KindInvalid, cluster.KindConflict
	testRefusals(t, map[string]refusal{
		"create on an unknown node": {nil, creating(api.CreateVolume{Name: "new", Node: "c"}), cluster.KindNotFound, "c"},
		"create in a missing directory": {func(w *world) { w.A.Offer("/mnt/big") },
			creating(api.CreateVolume{Name: "new", Location: cluster.VolumeLocation{Directory: "/mnt/big/missing"}}), conflict, "does not exist"},
		"destroy with another name":    {nil, destroying("date"), invalid, "does not match"},
		"destroy in use":               {nil, destroying("data"), conflict, "detach"},
		"accept a loss of intact data": {nil, acceptingLoss("data", "data"), conflict, "no node reports"},
		"accept a loss with a typo":    {(*world).loseData, acceptingLoss("data", "date"), invalid, "does not match"},
		"accept a loss on a down node": {func(w *world) { w.Lose(w.A) }, acceptingLoss("data", "data"), conflict, "may still have the data"},
		"accept a loss of a directory": {func(w *world) {
			w.addDirectory()
			w.attach("music")
			w.awaitInUse("music")
			w.loseData()
		}, acceptingLoss("music", "music"), conflict, "never replaces"},
		"destroy an unknown orphan":     {nil, destroyingOrphan(orphanID, orphanID), cluster.KindNotFound, "no orphaned volume"},
		"destroy an orphan with a typo": {func(w *world) { addOrphan(w.A) }, destroyingOrphan(orphanID, "vol-9"), invalid, "does not match"},
		"destroy an orphan of two nodes": {func(w *world) {
			addOrphan(w.A)
			addOrphan(w.B)
		}, destroyingOrphan(orphanID, orphanID), conflict, "more than one node"},
		"destroy an orphan on a share under its volume": {func(w *world) {
			var held cluster.HeldVolume
			w.A.Report(func(r *mesh.VolumeReport) { held = r.Held[0] })
			held.DockerName, held.Location.Disk = "record", "/mnt/nas"
			w.B.Report(func(r *mesh.VolumeReport) { r.Held = append(r.Held, held) })
		}, func(w *world) error {
			id := w.volume("data").ID
			return destroyingOrphan(id, id)(w)
		}, conflict, "may be the only ones"},
	})
}

func TestADetachedVolumeKeepsItsDataUntilItIsDestroyed(t *testing.T) {
	withWorld(t, func(w *world) {
		id := w.volume("data").ID
		w.Must(w.Volumes.DetachVolume(w.Context(), "blog", "data", ""))
		w.Await("no replica has the volume", func(*cluster.State) bool { return w.info("data").UsedBy == "" })
		w.wantVolumes("data@a=old")
		w.Must(w.Volumes.DestroyVolume(w.Context(), "blog", "data", "data"))
		if got := w.A.Read(id); got != "" {
			w.T.Errorf("the node still has %q when the request ends", got)
		}
		w.wantVolumes()
	})
}

func TestAnAcceptedLossGivesAnEmptyVolumeAndDeletesNothing(t *testing.T) {
	withWorld(t, func(w *world) {
		lost := w.volume("data")
		w.loseData()
		if !w.info("data").Missing {
			w.T.Error("the volume does not count as missing")
		}
		want := metric.SampleSet{Labels: []string{"app", "blog", "volume", "data"}}
		want.Add(metric.VolumeMissing, 1)
		if got := w.Fleet.Part().Metrics(w.Store.State()); !reflect.DeepEqual(got, []metric.SampleSet{want}) {
			w.T.Errorf("the metrics are %+v", got)
		}
		byID := cluster.VolumeName(lost.ID)
		w.Must(acceptingLoss(byID, byID)(w))
		w.awaitInUse("data")
		w.wantVolumes("data@a=")
		w.wantOrphans(lost.ID)
	})
}

func TestAnOrphanIsAdoptedWithItsData(t *testing.T) {
	withWorld(t, func(w *world) {
		addOrphan(w.B)
		w.wantOrphans(orphanID)
		w.Must(datatest.ErrorOf(w.Volumes.AdoptVolume(w.Context(), orphanID, api.AdoptVolume{App: "blog"})))
		w.wantVolumes("data@a=old", "found@b=found")
		w.wantOrphans()
	})
}

func TestAnOrphanIsDestroyedOnlyOnTheNamedNode(t *testing.T) {
	withWorld(t, func(w *world) {
		addOrphan(w.A)
		addOrphan(w.B)
		w.Must(w.Volumes.DestroyOrphanedVolume(w.Context(), orphanID, "b", orphanID))
		for n, want := range map[*datatest.Node]string{w.A: "found", w.B: ""} {
			if got := n.Read(orphanID); got != want {
				w.T.Errorf("node %s has %q, want %q", n.Name, got, want)
			}
		}
	})
}

func TestAVolumeOfARemovedNodeFollowsItsDisk(t *testing.T) {
	withWorld(t, func(w *world) {
		var held []cluster.HeldVolume
		w.A.Report(func(r *mesh.VolumeReport) { held = slices.Clone(r.Held) })
		w.removeNode(w.A)
		w.B.Write(held[0].ID, "old")
		w.B.Report(func(r *mesh.VolumeReport) { r.Held = held })
		w.awaitInUse("data")
		w.wantVolumes("data@b=old")
	})
}

func TestListsHaveOnlyTheVolumesThatTheCallerMaySee(t *testing.T) {
	withWorld(t, func(w *world) {
		w.Propose(command.CreateApp{By: control.Platform(), Name: "shop"}, command.CreateVolume{By: control.Platform(), App: "shop", Name: "cart"})
		for name, c := range map[string]struct {
			ctx  context.Context
			want []cluster.VolumeName
		}{
			"owner":     {w.Context(), []cluster.VolumeName{"data", "cart"}},
			"developer": {control.AsDeveloperOf(w.T.Context(), w.App("shop")), []cluster.VolumeName{"cart"}},
		} {
			all, err := w.Volumes.Volumes(c.ctx, "")
			w.Must(err)
			page, err := w.Volumes.ListVolumes(c.ctx, api.VolumeQuery{})
			w.Must(err)
			for list, got := range map[string][]api.VolumeInfo{"list": all, "page": page.Items} {
				if !slices.EqualFunc(got, c.want, func(v api.VolumeInfo, want cluster.VolumeName) bool { return v.Name == want }) {
					w.T.Errorf("the %s for the %s has %+v, want %v", list, name, got, c.want)
				}
			}
		}
	})
}
