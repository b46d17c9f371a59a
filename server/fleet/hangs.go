package fleet

import "paas/cluster"

// HungReplicas returns the replicas that a live router reports as hung. The channel gets a value after a further report,
// and must have only one reader.
func (f *Fleet) HungReplicas(st *cluster.State) (map[cluster.AllocationID]bool, <-chan struct{}) {
	f.mu.Lock()
	defer f.mu.Unlock()
	all := map[cluster.AllocationID]bool{}
	for node, r := range f.routers {
		for _, id := range r.Hung {
			if !st.NodeLost(node) {
				all[id] = true
			}
		}
	}
	return all, f.hung
}
