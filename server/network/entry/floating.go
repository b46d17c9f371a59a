package entry

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"paas/cluster"
	"paas/cluster/format"
	"paas/cluster/metric"
	"paas/cluster/setting"
)

// checkTime limits CheckFloating.
const checkTime = 5 * time.Second

// CheckFloating refuses a list of floating addresses if each router that responds knows that it cannot hold them. The
// previous address would otherwise be lost for a typing error.
func (m *Manager) CheckFloating(ctx context.Context, st *cluster.State, addresses string) error {
	ctx, cancel := context.WithTimeout(ctx, checkTime)
	defer cancel()
	candidates := st.Roster().FloatingCandidates()
	reasons, responded := make([]string, len(candidates)), make([]bool, len(candidates))
	var asking sync.WaitGroup
	for i, id := range candidates {
		asking.Go(func() {
			reason, err := m.config.CheckFloating(ctx, id, addresses)
			reasons[i], responded[i] = format.Excerpt(reason, 300), err == nil
		})
	}
	asking.Wait()
	var all []string
	for i, reason := range reasons {
		if responded[i] && reason == "" {
			return nil
		}
		if responded[i] && !slices.Contains(all, reason) {
			all = append(all, reason)
		}
	}
	if all == nil { // the status will tell
		return nil
	}
	return cluster.Conflict("failover_address", "no router can hold %s; nothing was changed", addresses).
		Because("%s", strings.Join(all, "; ")).WithDetails("", "paas help failover-address")
}

// samples returns the metric of the alert about a floating address without a holder.
func (m *Manager) samples(st *cluster.State) []metric.SampleSet {
	if setting.Floating(st) == "" {
		return nil
	}
	e := m.Describe(st)
	if e == nil {
		return nil
	}
	var set metric.SampleSet
	set.Add(metric.FloatingHeld, metric.BoolValue(e.Holder != ""))
	return []metric.SampleSet{set}
}
