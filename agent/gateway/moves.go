package gateway

import (
	"maps"

	"paas/api/mesh"
	"paas/cluster"
)

// primaries holds the host on which each linked database took writes last.
type primaries map[cluster.AppName]cluster.NodeID

// take learns of failovers, and returns the routes that lead to former primaries. Their hosts may
// be dead, and clients would wait there for an answer.
func (p primaries) take(all []mesh.Assignment) (stale []string) {
	linked := map[cluster.AppName]bool{}
	for _, a := range all {
		for _, l := range a.Links {
			linked[l.To] = true
			if !l.Service || len(l.Hosts) == 0 {
				continue
			}
			if was := p[l.To]; was != "" && was != l.Hosts[0].Node {
				stale = append(stale, route(l.To, was))
			}
			p[l.To] = l.Hosts[0].Node
		}
	}
	maps.DeleteFunc(p, func(db cluster.AppName, _ cluster.NodeID) bool { return !linked[db] })
	return stale
}

// route names the connections to an app on one host.
func route(app cluster.AppName, host cluster.NodeID) string { return string(app) + "@" + string(host) }
