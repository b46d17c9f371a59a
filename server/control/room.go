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
	"paas/scheduler"
)

const (
	// maxRoomFixes limits the fixes for each resource.
	maxRoomFixes = 3
	// minUnusedBytes is the least unused reservation of a process type that is worth a fix.
	minUnusedBytes = 64 << 20
)

// footprint is what the replicas of a process type take of their nodes. Its memory counts only the measured ones.
type footprint struct {
	app       cluster.AppName
	typ       cluster.ProcessType
	reserved  cluster.Reservation
	usedBytes int64
}

func (f *footprint) unusedBytes() int64 { return f.reserved.MemoryBytes - f.usedBytes }

// RoomFixes names the process types that could give up most of what is lacking, of the apps that the caller may see. It
// omits databases, which need their spare memory for the page cache.
func RoomFixes(ctx context.Context, st *cluster.State, lack scheduler.Lack) (fixes cluster.Fixes) {
	actor := rest.ActorFrom(ctx)
	if actor.Platform || lack.Oversized { // the platform's errors are stored, and others read them
		return nil
	}
	if lack.Memory {
		fixes = memoryFixes(footprints(actor, st))
	}
	if lack.CPU {
		fixes = fixes.Or(cpuFixes(footprints(actor, st))...)
	}
	return fixes
}

// footprints returns those of the apps that an actor may see, by name.
func footprints(actor rest.Actor, st *cluster.State) []*footprint {
	all := map[footprint]*footprint{}
	for a := range st.Allocations() {
		app, key := st.LookupApp(a.App), footprint{app: a.App, typ: a.Type}
		if !a.Live() || app == nil || app.Service != nil || a.Release != app.Current || !actor.May(cluster.RoleViewer, a.App) {
			continue
		}
		if all[key] == nil {
			all[key] = new(key)
		}
		f, claim := all[key], st.ClaimOf(a)
		if a.Run == nil {
			f.reserved.CPUMilli += claim.CPUMilli
		}
		if a.Observed.UsedBytes > 0 {
			f.reserved.MemoryBytes += claim.MemoryBytes
			f.usedBytes += a.Observed.UsedBytes
		}
	}
	return slices.SortedFunc(maps.Values(all), func(a, b *footprint) int {
		return cmp.Or(cmp.Compare(a.app, b.app), cmp.Compare(a.typ, b.typ))
	})
}

func memoryFixes(all []*footprint) (fixes cluster.Fixes) {
	slices.SortStableFunc(all, func(a, b *footprint) int { return cmp.Compare(b.unusedBytes(), a.unusedBytes()) })
	for _, f := range all {
		if len(fixes) < maxRoomFixes && f.unusedBytes() >= max(minUnusedBytes, f.usedBytes) {
			text := fmt.Sprintf("shrink %s, which reserves %s and uses %s", f.app, format.Memory(f.reserved.MemoryBytes),
				format.Memory(f.usedBytes))
			fixes = fixes.Or(cluster.NewFix(text, "paas ps resize %s --suggested -a %s", f.typ, f.app))
		}
	}
	return fixes
}

// cpuFixes goes by the reservations alone, because the state does not have the use of CPU.
func cpuFixes(all []*footprint) (fixes cluster.Fixes) {
	slices.SortStableFunc(all, func(a, b *footprint) int { return cmp.Compare(b.reserved.CPUMilli, a.reserved.CPUMilli) })
	for _, f := range all {
		if len(fixes) < maxRoomFixes && f.reserved.CPUMilli > 0 {
			text := fmt.Sprintf("reserve less CPU for %s, whose replicas reserve %dm", f.app, f.reserved.CPUMilli)
			fixes = fixes.Or(cluster.NewFix(text, "paas ps resize %s --cpu CORES -a %s", f.typ, f.app))
		}
	}
	return fixes
}

// WithRoomFixes adds RoomFixes to a refusal for lack of room. It returns any other error unchanged.
func WithRoomFixes(ctx context.Context, st *cluster.State, lack scheduler.Lack, err error) error {
	e, ok := err.(*cluster.Error)
	if !ok || e.Code != "unplaceable" {
		return err
	}
	return e.WithFixes(e.AllFixes().Or(RoomFixes(ctx, st, lack)...)...)
}
