package server

import (
	"context"

	"paas/builder"
	"paas/cluster"
)

// imageForRestore returns the newest image of a service's kind and version that the cluster has, if the job restores
// that service from a backup. A restore must not depend on a registry. It returns nil if the image has to be pulled.
func (d *deployer) imageForRestore(ctx context.Context, j job, app *cluster.App) *builder.Result {
	st := d.store.State()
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
	return &builder.Result{Image: newest.Image, Method: "image", Reason: "the cluster has " + j.image + " already"}
}
