package deploy

import (
	"cmp"
	"context"
	"strings"

	"paas/builder"
	"paas/cluster"
	"paas/identity"
	"paas/scheduler"
	"paas/server/control"
	"paas/services"
	"paas/store/command"
)

// RoomFor refuses a plan that does not fit on the node of the service's data. A rollout would stop the database and
// then wait for room.
func RoomFor(st *cluster.State, name cluster.AppName, service cluster.Service, plan services.Plan) error {
	var node cluster.NodeID
	if volume, err := st.Volume(name, service.Volume()); err == nil {
		node = volume.Node
	}
	if standby, err := st.Volume(name, service.StandbyVolume()); err == nil && standby.Attached() {
		return cmp.Or(RoomOn(st, name, plan, node), RoomOn(st, name, plan, standby.Node))
	}
	return RoomOn(st, name, plan, node)
}

// RoomOn refuses a plan that does not fit on a node, or with "" on any.
func RoomOn(st *cluster.State, name cluster.AppName, plan services.Plan, node cluster.NodeID) error {
	reasons := scheduler.NoRoomFor(st, name, cluster.Process{MemoryBytes: plan.MemoryBytes, CPUMilli: cluster.DefaultCPUMilli}, node)
	if reasons == nil {
		return nil
	}
	return cluster.Errorf(cluster.KindUnplaceable, "unplaceable", "no node has room for plan %s; nothing was changed",
		plan).Because("%s", strings.Join(reasons, "; ")).
		WithHint("choose a smaller one with --plan: " + services.Plans())
}

// roomForRollback calls RoomFor if a rollback gives a service an earlier plan.
func roomForRollback(st *cluster.State, c command.Rollback) error {
	app, _ := st.App(c.App)
	release, _ := c.Target(st) // applying the command reports the error
	if release == nil || app.Service == nil {
		return nil
	}
	return RoomFor(st, c.App, *app.Service, services.PlanOf(*app.Service, release))
}

// AsService gives a release the recipe of its service. The first release stores the replication password; "" generates
// one.
func AsService(
	c *control.Plane, release *command.CreateRelease, app *cluster.App, plan services.Plan, peerPassword cluster.Redacted,
) error {
	recipe, err := services.Find(app.Service.Kind)
	if err != nil {
		return err
	}
	release.Processes, release.Rollout = recipe.Release(*app.Service, plan)
	release.DefaultConfig, err = c.Seal(app.Key(),
		map[string]cluster.Redacted{services.PeerPassword: cmp.Or(peerPassword, identity.NewSecret())})
	return err
}

// imageForRestore returns the newest image of a service's kind and version that the cluster has, if the job restores
// that service from a backup. A restore must not depend on a registry. It returns nil if the image has to be pulled.
func (d *Deployer) imageForRestore(ctx context.Context, j Job, app *cluster.App) *builder.Result {
	st := d.Store.State()
	if app.Service == nil {
		return nil
	}
	v, err := st.Volume(app.Name, app.Service.Volume())
	if err != nil || !v.Incomplete && v.Copy == nil {
		return nil
	}
	node, err := st.Node(v.Node)
	if err != nil {
		return nil
	}
	var newest *cluster.Release
	for other := range st.Apps() {
		r, err := st.Release(other.Name, other.Current)
		if err != nil || other.Service == nil || other.Service.String() != app.Service.String() || r.Image.Arch != node.Arch {
			continue
		}
		if (newest == nil || r.CreatedAt.After(newest.CreatedAt)) && d.images.Ensure(ctx, r.Image) == nil {
			newest = r
		}
	}
	if newest == nil {
		return nil
	}
	return &builder.Result{Image: newest.Image, Method: "image", Reason: "the cluster already has " + j.Image}
}
