package gateway

import (
	"slices"
	"sync"
	"time"

	"paas/api/mesh"
	"paas/cluster"
	"paas/cluster/metric"
)

// outageExpiry ends an outage during which the app has stopped trying to connect.
const outageExpiry = 2 * time.Minute

// linkKey identifies a link.
type linkKey struct{ from, to cluster.AppName }

// outage is a series of failed connections with no successful one between them.
type outage struct{ first, last time.Time }

// outages tracks the links whose connections fail. The zero value is ready, and it is safe for concurrent use.
type outages struct {
	mu     sync.Mutex
	byLink map[linkKey]outage
}

// failed records a connection that reached no replica.
func (o *outages) failed(link linkKey, now time.Time) {
	o.mu.Lock()
	defer o.mu.Unlock()
	current, ok := o.byLink[link]
	if !ok || now.Sub(current.last) > outageExpiry {
		current.first = now
	}
	current.last = now
	if o.byLink == nil {
		o.byLink = map[linkKey]outage{}
	}
	o.byLink[link] = current
}

// succeeded ends the outage of a link.
func (o *outages) succeeded(link linkKey) {
	o.mu.Lock()
	defer o.mu.Unlock()
	delete(o.byLink, link)
}

// Samples returns the length of the outage of each link of this host that has one.
func (g *Gateway) Samples() []metric.SampleSet {
	assignments, o := g.config.Assignments(), &g.outages
	o.mu.Lock()
	defer o.mu.Unlock()
	var all []metric.SampleSet
	for link, current := range o.byLink {
		exists := slices.ContainsFunc(assignments, func(a mesh.Assignment) bool {
			return a.App == link.from && slices.ContainsFunc(a.Links, func(l mesh.Link) bool { return l.To == link.to })
		})
		if !exists || time.Since(current.last) > outageExpiry {
			delete(o.byLink, link)
			continue
		}
		r := metric.SampleSet{Labels: []string{"app", string(link.from), "target", string(link.to)}}
		r.Add(metric.LinkOutage, current.last.Sub(current.first).Seconds())
		all = append(all, r)
	}
	return all
}
