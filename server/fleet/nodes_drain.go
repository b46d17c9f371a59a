package fleet

import (
	"context"
	"slices"
	"strings"

	"paas/api"
	"paas/cluster"
	"paas/cluster/format"
	"paas/server/control"
)

// WatchDrain reports the progress of a drain until all replicas have moved, or the rest cannot move.
func (s *nodeService) WatchDrain(ctx context.Context, ref string, send func(api.Progress)) error {
	_, n, err := s.find(ctx, ref)
	if err != nil {
		return err
	}
	w := &drainWatch{nodeService: s, r: control.NewReport(send), id: n.ID, told: map[cluster.AllocationID]api.InstanceNews{}}
	return w.run(ctx)
}

// drainWatch reports the progress of a drain to one client.
type drainWatch struct {
	*nodeService
	r    *control.Report
	id   cluster.NodeID
	told map[cluster.AllocationID]api.InstanceNews
}

func (w *drainWatch) run(ctx context.Context) error {
	for {
		st := w.Store.State()
		_, changed := w.fleet.unplaced.Of("")
		n, err := st.Node(w.id)
		if err != nil {
			w.r.Done("The node was removed", nil)
			return nil
		}
		if !n.Draining {
			return cluster.Conflict("not_draining", "node %s is not draining", n.Name).WithFix("start", "paas nodes drain %s", n.Name)
		}
		d := w.detail(st, n)
		w.tell(st, d)
		d.Replicas = slices.DeleteFunc(d.Replicas, func(r api.NodeReplica) bool { return StopUnconfirmed(st, &r.Allocation) })
		if len(d.Replicas) == 0 {
			w.end(st, n)
			return nil
		}
		if w.fleet.unplaced.Index() == st.Index() && stuck(st, d) {
			return unmoved(st, d)
		}
		select {
		case <-w.Store.Changed(st.Index()):
		case <-changed:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// tell reports the replicas that changed or stopped since the last call.
func (w *drainWatch) tell(st *cluster.State, d *api.NodeDetail) {
	left := map[cluster.AllocationID]bool{}
	for i := range d.Replicas {
		a := &d.Replicas[i].Allocation
		left[a.ID] = true
		news := control.ReplicaStatus(st, a)
		if was, known := w.told[a.ID]; known && was.Word() == news.Word() && was.Reason == news.Reason {
			continue
		}
		w.told[a.ID] = news
		w.r.Send(api.Progress{Kind: api.ProgressInstance, Instance: &news, Text: string(a.App) + " " + control.ReplicaText(news)})
	}
	for id, news := range w.told {
		if !left[id] {
			news.State = cluster.AllocationStopped
			w.r.Send(api.Progress{Kind: api.ProgressInstance, Instance: &news, Text: control.ReplicaText(news)})
			delete(w.told, id)
		}
	}
}

func (w *drainWatch) end(st *cluster.State, n *cluster.Node) {
	if c := w.fleet.oneOffs.on(n.ID); c > 0 {
		w.r.Warn(format.Count(c, "one-off job") + " still running there will be interrupted when the node stops")
	}
	if WarnUnconfirmedStops(st, w.r, st.AllocationsOn(n.ID)) {
		w.r.Done("Node "+n.Name+" is drained", nil)
		return
	}
	w.r.Done("Node "+n.Name+" is empty", nil)
}

// stuck reports whether a drain cannot progress: no remaining replica fits elsewhere, and no replica of their process
// types is starting or stopping.
func stuck(st *cluster.State, d *api.NodeDetail) bool {
	return !slices.ContainsFunc(d.Replicas, func(r api.NodeReplica) bool {
		if len(r.Stays) == 0 {
			return true
		}
		for a := range st.AllocationsOf(r.App) {
			if a.Type != r.Type || !a.Live() || st.NodeLost(a.Node) {
				continue
			}
			if a.Desired != cluster.DesiredRun || a.Observed.State < cluster.AllocationHealthy {
				return true
			}
		}
		return false
	})
}

// unmoved returns an error that explains why each remaining replica cannot move.
func unmoved(st *cluster.State, d *api.NodeDetail) error {
	hint, pinned := "they keep running, and move as soon as there is room", "they keep running on this node"
	if d.State == cluster.NodeDown {
		hint, pinned = "they start elsewhere as soon as there is room", "they are unavailable while the node is down"
	}
	var held []string
	for i := range d.Replicas {
		if a := &d.Replicas[i].Allocation; len(a.Mounts) > 0 {
			held = append(held, st.EvacuationAdvice(st.MountedVolume(a)))
		}
	}
	switch {
	case len(held) == len(d.Replicas):
		hint = pinned
		fallthrough
	case len(held) > 0:
		hint += "; to move those with a volume:\n" + strings.Join(held, "\n")
	}
	return cluster.Errorf(cluster.KindUnplaceable, "drain", "%s of node %s cannot be moved", format.Count(len(d.Replicas), "replica"), d.Name).
		Because("%s", whyEach(d.Replicas)).
		WithFixes(cluster.Fix{Text: hint},
			cluster.NewFix("to cancel the drain", "paas nodes uncordon %s", d.Name))
}
