package scheduler

import (
	"time"

	"paas/cluster"
)

// routerPatience bounds how long a router that says nothing can hold up a
// rollout. Its lease (4 s) and a reconnect fit in it twice.
const routerPatience = 10 * time.Second

// acks is what the live routers said, folded once per pass.
type acks struct {
	live   int    // routers on nodes that are up
	silent int    // … that sent no status yet
	oldest uint64 // lowest acknowledged index of the others
	// inFlight sums the requests of allocations that are out of every table.
	inFlight map[cluster.AllocationID]int
	// streams sums the WebSockets and event streams among them.
	streams map[cluster.AllocationID]int
}

func readAcks(live []cluster.NodeID, statuses map[cluster.NodeID]cluster.RouterStatus) acks {
	k := acks{inFlight: map[cluster.AllocationID]int{}, streams: map[cluster.AllocationID]int{}}
	for _, router := range live {
		k.live++
		st, ok := statuses[router]
		if !ok {
			k.silent++
			continue
		}
		if k.live-k.silent == 1 || st.Index < k.oldest {
			k.oldest = st.Index
		}
		for id, n := range st.InFlight {
			k.inFlight[id] += n
			k.streams[id] += st.Streams[id]
		}
	}
	return k
}

// all reports whether every live router serves a table of at least index.
func (k *acks) all(index uint64) bool { return k.silent == 0 && k.spoken(index) }

// spoken is all without the routers that say nothing.
func (k *acks) spoken(index uint64) bool { return k.live == k.silent || k.oldest >= index }
