package apitest

import (
	"cmp"
	"context"
	"fmt"
	"io"

	"paas/api"
	"paas/api/paging"
	"paas/api/rest"
	"paas/cluster"
	"paas/internal/wait"
)

func (f *Fake) Status(ctx context.Context) (*api.ClusterStatus, error) {
	d, err := f.read(ctx, "Status")
	d.Status.Apps, d.Status.Nodes, d.Status.Alerts = len(d.Apps), len(d.Nodes), d.Alerts.Alerts
	d.Status.NodesUp = len(filter(d.Nodes, func(n api.NodeDetail) bool { return n.State == cluster.NodeUp }))
	return &d.Status, err
}

// Export writes only the index.
func (f *Fake) Export(ctx context.Context, w io.Writer) error {
	_, err := fmt.Fprintf(w, "{\"index\":%d}\n", f.Snapshot().Status.Index)
	return cmp.Or(f.record(ctx, "Export"), err)
}

// Backup writes "backup with" and the passphrase, even if it then returns Err.
func (f *Fake) Backup(ctx context.Context, in api.MakeBackup, w io.Writer) error {
	_, err := io.WriteString(w, "backup with "+in.Passphrase.Reveal())
	return cmp.Or(f.record(ctx, "Backup"), err)
}

// node records a call and returns a node, given by name or ID, with its replicas.
func (f *Fake) node(ctx context.Context, method, node string, args ...any) (*api.NodeDetail, error) {
	d, err := f.read(ctx, append(call{method, node}, args...)...)
	found, missing := find(d.Nodes, func(n api.NodeDetail) bool { return n.Name == node || string(n.ID) == node },
		cluster.NotFound("node", "no node %.60q", node))
	n := *found
	for i := range d.Apps {
		for _, x := range d.Apps[i].Allocations {
			if x.Node == n.ID {
				n.Replicas = append(n.Replicas, api.NodeReplica{AllocationInfo: x})
			}
		}
	}
	if err != nil {
		return &n, err
	}
	return &n, f.refuse(missing)
}

func (f *Fake) Node(ctx context.Context, node string) (*api.NodeDetail, error) {
	return f.node(ctx, "Node", node)
}

func (f *Fake) UpdateNode(ctx context.Context, node string, in api.UpdateNode) (*api.NodeDetail, error) {
	return f.node(ctx, "UpdateNode", node, in.Schedule, in.SetLabels, in.UnsetLabels)
}

func (f *Fake) RemoveNode(ctx context.Context, node string, in api.RemoveNode) (*api.NodeInfo, error) {
	n, err := f.node(ctx, "RemoveNode", node, in.Force)
	return &n.NodeInfo, err
}

// ListEvents selects from App.Events for an app, and Data.Events for the cluster.
func (f *Fake) ListEvents(ctx context.Context, q api.EventQuery) (paging.Page[cluster.Event], error) {
	d, err := f.read(ctx, "Events", q.App)
	if err != nil {
		return paging.Page[cluster.Event]{}, err
	}
	if a, _ := d.App(q.App); q.App != "" {
		d.Events = a.Events
	}
	return q.Select(filter(d.Events, func(e cluster.Event) bool { return rest.ActorFrom(ctx).May(cluster.RoleViewer, e.App) }))
}

func (f *Fake) FollowEvents(ctx context.Context, app cluster.AppName, _ uint64, _ func(cluster.Event) error) error {
	return f.record(ctx, "FollowEvents", app)
}

// FollowChanges reports each update as a change of everything. Without a dataset, it returns after the first report.
func (f *Fake) FollowChanges(ctx context.Context, since uint64, send func(cluster.Changes) error) error {
	if err := f.record(ctx, "FollowChanges", since); err != nil {
		return err
	}
	for {
		changed := f.nextChange() // before the snapshot, so that no update is missed
		index := f.Snapshot().Status.Index
		if err := send(cluster.Changes{Index: index, All: index != since}); err != nil || f.Data == nil {
			return err
		}
		since = index
		if !wait.For(ctx, changed) {
			return ctx.Err()
		}
	}
}

// PlanClusterUpgrade returns a plan without nodes.
func (f *Fake) PlanClusterUpgrade(ctx context.Context, _ api.SignedRelease) (*api.UpgradePlan, error) {
	return &api.UpgradePlan{Version: f.Snapshot().Status.Version}, f.record(ctx, "PlanClusterUpgrade")
}

func (f *Fake) UploadArchive(ctx context.Context, sha256 string, r io.Reader) error {
	_, err := io.Copy(io.Discard, r)
	return cmp.Or(f.record(ctx, "UploadArchive", sha256), err)
}

func (f *Fake) StartClusterUpgrade(ctx context.Context, _ api.SignedRelease) (*api.UpgradeStatus, error) {
	return f.finishedUpgrade(), f.record(ctx, "StartClusterUpgrade")
}

func (f *Fake) ClusterUpgrade(ctx context.Context) (*api.UpgradeStatus, error) {
	return f.finishedUpgrade(), f.record(ctx, "ClusterUpgrade")
}

func (f *Fake) finishedUpgrade() *api.UpgradeStatus {
	return &api.UpgradeStatus{RollingUpgrade: cluster.RollingUpgrade{Version: f.Snapshot().Status.Version, Phase: cluster.RollingDone}}
}
