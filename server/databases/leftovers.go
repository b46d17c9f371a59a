package databases

import (
	"context"
	"fmt"

	"paas/api/rest"
	"paas/cluster"
)

// mayUseVolume refuses access to a leftover of an earlier app, unless the caller has role in the whole cluster. Such
// a caller had the same access while that app existed.
func mayUseVolume(ctx context.Context, st *cluster.State, role cluster.Role, app cluster.AppName, name cluster.VolumeName) error {
	v, err := st.Volume(app, name)
	if err != nil || !st.IsLeftover(v) || rest.ActorFrom(ctx).May(role, "") {
		return nil
	}
	return cluster.Errorf(cluster.KindForbidden, "volume_exists", "volume %s belongs to a previous app %s", name, app).
		Because("this requires the cluster-wide role %s", role).
		WithHint(fmt.Sprintf("use another name: paas volumes create NAME -a %s\nor ask an owner to attach or destroy that volume", app))
}

// seesVolume reports whether a list for the caller includes v.
func seesVolume(ctx context.Context, st *cluster.State, v *cluster.Volume) bool {
	actor := rest.ActorFrom(ctx)
	return actor.May(cluster.RoleViewer, "") || actor.May(cluster.RoleViewer, v.App) && !st.IsLeftover(v)
}

// hiddenArchive reports whether x is a leftover of an earlier app, and the caller lacks role in the whole cluster.
func hiddenArchive(ctx context.Context, st *cluster.State, role cluster.Role, x *cluster.Archive) bool {
	return !rest.ActorFrom(ctx).May(role, "") && st.IsLeftoverArchive(x)
}
