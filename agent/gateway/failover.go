package gateway

import (
	"maps"

	"paas/api/mesh"
	"paas/cluster"
)

// primaries holds the last known primary host of each linked database.
type primaries map[cluster.AppName]cluster.NodeID

// update detects failovers, and returns the routes to former primaries. Their hosts may be dead, and clients would wait
// there for a response.
func (p primaries) update(all []mesh.Assignment) (stale []string) {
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
