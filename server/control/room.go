package control

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"paas/api/rest"
	"paas/cluster"
	"paas/cluster/format"
)

const (
	maxRoomFixes = 3
	// minUnusedBytes is the least unused reservation of a process type that is worth a fix.
	minUnusedBytes = 64 << 20
)

// RoomFixes names the process types that reserve most memory beyond their use, of the apps that the caller may see. It
// omits databases, which need the rest for the page cache.
func RoomFixes(ctx context.Context, st *cluster.State) (fixes cluster.Fixes) {
	type process struct {
		app cluster.AppName
		typ cluster.ProcessType
	}
	actor, reserved, used := rest.ActorFrom(ctx), map[process]int64{}, map[process]int64{}
	if actor.Platform { // its errors are stored, and others read them
		return nil
	}
	for a := range st.Allocations() {
		app := st.LookupApp(a.App)
		if a.Live() && a.Observed.UsedBytes > 0 && app != nil && app.Service == nil && a.Release == app.Current &&
			actor.May(cluster.RoleViewer, a.App) {
			reserved[process{a.App, a.Type}] += st.ClaimOf(a).MemoryBytes
			used[process{a.App, a.Type}] += a.Observed.UsedBytes
		}
	}
	for _, p := range slices.SortedFunc(maps.Keys(used), func(a, b process) int {
		return cmp.Or(cmp.Compare(reserved[b]-used[b], reserved[a]-used[a]), cmp.Compare(a.app, b.app), cmp.Compare(a.typ, b.typ))
	}) {
		if len(fixes) < maxRoomFixes && reserved[p]-used[p] >= max(minUnusedBytes, used[p]) {
			text := fmt.Sprintf("shrink %s, which reserves %s and uses %s", p.app, format.Memory(reserved[p]), format.Memory(used[p]))
			fixes = fixes.Or(cluster.NewFix(text, "paas ps resize %s --suggested -a %s", p.typ, p.app))
		}
	}
	return fixes
}

// WithRoomFixes adds RoomFixes to a refusal for lack of room. It returns any other error unchanged.
func WithRoomFixes(ctx context.Context, st *cluster.State, err error) error {
	e, ok := err.(*cluster.Error)
	if !ok || e.Code != "unplaceable" {
		return err
	}
	return e.WithFixes(e.AllFixes().Or(RoomFixes(ctx, st)...)...)
}
