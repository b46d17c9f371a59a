package volumes

import (
	"context"

	"paas/api"
	"paas/api/paging"
	"paas/api/rest"
	"paas/cluster"
	"paas/server/control"
)

func (s *volumeService) ListVolumes(ctx context.Context, q api.VolumeQuery) (p paging.Page[api.VolumeInfo], err error) {
	st, err := s.ReadState(ctx)
	if err != nil {
		return p, err
	}
	living := map[cluster.AppName]bool{}
	if q.AppGone {
		for app := range st.Apps() {
			living[app.Name] = !app.Destroying
		}
	}
	filter, seesAll := q.Filter(), rest.ActorFrom(ctx).May(cluster.RoleViewer, "")
	volumes, err := paging.Select("volumes", q.Query, func(yield func(paging.Key, *cluster.Volume) bool) {
		var brief api.VolumeInfo
		for v := range st.Volumes() {
			brief = api.VolumeInfo{Volume: *v, AppGone: !living[v.App]}
			if q.Node != "" && v.Node != "" {
				brief.NodeName = control.NodeName(st, v.Node)
			}
			if key, ok := filter(&brief); ok && !v.Destroyed && (seesAll || seesVolume(ctx, st, v)) && !yield(key, v) {
				return
			}
		}
	})
	return paging.Map(volumes, func(v *cluster.Volume) api.VolumeInfo { return *s.info(st, v) }), err
}

// seesVolume reports whether a list for the caller includes v.
func seesVolume(ctx context.Context, st *cluster.State, v *cluster.Volume) bool {
	actor := rest.ActorFrom(ctx)
	return actor.May(cluster.RoleViewer, "") || actor.May(cluster.RoleViewer, v.App) && !st.IsLeftover(v)
}
