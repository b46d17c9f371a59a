package routeset

import (
	"fmt"
	"slices"

	"paas/cluster"
)

// Delta turns one Set into another. It is the form in which routes are sent.
type Delta struct {
	Index   uint64
	Domain  cluster.Hostname
	Put     []packedApp       `cbor:",omitempty"`
	Removed []cluster.AppName `cbor:",omitempty"`
}

// packedApp holds the routes of an app with each list of upstreams only once, however many host names the app has.
type packedApp struct {
	App       cluster.AppRoutes // its routes have no upstreams
	Upstreams [][]cluster.Upstream
	Lists     []int // for each route, an index in Upstreams
}

// DeltaFrom returns the Delta that turns old into s.
func (s Set) DeltaFrom(old Set) *Delta {
	d := &Delta{Index: s.Index, Domain: s.Domain}
	for was, now := range s.Since(old) {
		if now == nil {
			d.Removed = append(d.Removed, was.App)
		} else {
			d.Put = append(d.Put, pack(now))
		}
	}
	return d
}

func pack(r *cluster.AppRoutes) packedApp {
	p := packedApp{App: *r}
	p.App.Routes = slices.Clone(r.Routes)
	for i, rt := range r.Routes {
		list := slices.IndexFunc(p.Upstreams, func(u []cluster.Upstream) bool { return slices.Equal(u, rt.Upstreams) })
		if list < 0 {
			list, p.Upstreams = len(p.Upstreams), append(p.Upstreams, rt.Upstreams)
		}
		p.App.Routes[i].Upstreams, p.Lists = nil, append(p.Lists, list)
	}
	return p
}

// Apply returns s with the changes of d. It fails if d is malformed.
func (s Set) Apply(d *Delta) (Set, error) {
	s.Index, s.Domain = d.Index, d.Domain
	for _, app := range d.Removed {
		s = s.With(app, nil)
	}
	for _, p := range d.Put {
		r := p.App
		r.Routes = slices.Clone(r.Routes)
		for i := range r.Routes {
			if i >= len(p.Lists) || p.Lists[i] < 0 || p.Lists[i] >= len(p.Upstreams) {
				return Set{}, fmt.Errorf("route %s has no list of upstreams", r.Routes[i].Host)
			}
			r.Routes[i].Upstreams = p.Upstreams[p.Lists[i]]
		}
		s = s.With(r.App, &r)
	}
	return s, nil
}
