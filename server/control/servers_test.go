package control

import (
	"testing"

	"paas/cluster"
)

// Of what a majority holds, this server included if it votes, a copy is left whichever
// minority is lost, and no copy more is waited for than that takes.
func TestVotersWantTheLeastMajority(t *testing.T) {
	for others := range 6 {
		for self := range 2 {
			v := Voters{Others: make([]cluster.NodeID, others), Self: self}
			held := v.Needed() + self
			if v.Count() > 0 && (2*held <= v.Count() || 2*(held-1) > v.Count()) {
				t.Errorf("%d others, %d here: %d of %d hold it", others, self, held, v.Count())
			}
		}
	}
}
