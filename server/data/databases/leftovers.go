package databases

import (
	"context"

	"paas/api/rest"
	"paas/cluster"
)

// seesVolume reports whether a list for the caller includes v.
func seesVolume(ctx context.Context, st *cluster.State, v *cluster.Volume) bool {
	actor := rest.ActorFrom(ctx)
	return actor.May(cluster.RoleViewer, "") || actor.May(cluster.RoleViewer, v.App) && !st.IsLeftover(v)
}

// hiddenArchive reports whether x is a leftover of an earlier app, and the caller lacks role in the whole cluster.
func hiddenArchive(ctx context.Context, st *cluster.State, role cluster.Role, x *cluster.Archive) bool {
	return !rest.ActorFrom(ctx).May(role, "") && st.IsLeftoverArchive(x)
}
