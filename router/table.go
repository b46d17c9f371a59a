package router

import (
	"errors"
	"slices"
	"strings"
	"time"

	"paas/cluster"
	"paas/cluster/radix"
	"paas/cluster/routeset"
	"paas/router/access"
	"paas/router/hostmap"
	"paas/router/upstream"
)

// table is one route table, ready for look-ups. It is never changed: a new one
// replaces it.
type table struct {
	source    routeset.Set
	routes    *hostmap.Map[route]       // by lower-case host, wildcards as they are written
	wildcards radix.Tree[string, route] // by the suffix after "*."
	apps      radix.Tree[cluster.AppName, []*route]
	replaced  chan struct{} // closed when a newer table is served
}

// route is one host of a table, or one of its paths.
type route struct {
	cluster.Route
	paths *pathRoutes // see newPathEntry
	pool  upstream.Pool
	// replicas are those that the route has listed in the router's upstream.Set.
	replicas []*upstream.Replica
	load     *appLoad // shared by all hosts of the app
	// rules are the app's, shared likewise; nil passes all requests on.
	rules  *access.Rules
	policy *policy
	sticky map[string]*upstream.Replica // by badge
	// editions are those whose cached responses may be served.
	editions editions
	canary   *canary // nil without one
	page     string  // of the app's own, for visitors during maintenance; "" is the router's
	// growing is the time at which Grows first came with this many upstreams; zero without Grows.
	growing time.Time
}

// growTime limits how long requests wait for a starting replica. One that takes longer may never serve.
const growTime = time.Minute

// grown is the growing of a route that follows on old (nil: on none) at now.
func (rt *route) grown(old *route, now time.Time) time.Time {
	switch {
	case !rt.Grows:
		return time.Time{}
	case old != nil && old.Grows && len(old.Upstreams) == len(rt.Upstreams):
		return old.growing
	}
	return now
}

// routesOf returns the routes of an app.
func (t *table) routesOf(app cluster.AppName) []*route {
	if all, ok := radix.Get(t.apps, app); ok {
		return *all
	}
	return nil
}

// route returns the entry of a lower-case host name, or else that of its wildcard, or else nil. For the route of a
// request, use match or routeOf.
func (t *table) route(host string) *route {
	if rt := t.routes.Get(host); rt != nil || radix.Len(t.wildcards) == 0 {
		return rt
	}
	_, parent, _ := strings.Cut(host, ".")
	rt, _ := radix.Get(t.wildcards, parent)
	return rt
}

func (t *table) Source() routeset.Set             { return t.source }
func (t *table) Exact(host string) *cluster.Route { return t.routes.Get(host).spec() }
func (t *table) Match(host string) *cluster.Route { return t.route(host).spec() }

// spec returns the route as the control plane sent it, or nil if rt is nil.
func (rt *route) spec() *cluster.Route {
	if rt == nil {
		return nil
	}
	return &rt.Route
}

var (
	errNoHost    = errors.New("no app for this domain")
	errNoReplica = errors.New("no healthy replica")
	errIdleApp   = errors.New("the app is scaled to 0")
	errAsleep    = errors.New("no replica has started yet")
	errFull      = errors.New("no replica has a free slot yet")
)

// any returns a replica that is not in skip, or an error with the reason why there is none.
func (rt *route) any(skip []*upstream.Replica, now time.Time) (*upstream.Replica, error) {
	u := rt.pick(skip, now)
	switch {
	case u != nil:
		return u, nil
	case rt.Wakes && (len(skip) == 0 || rt.pool.Empty()): // the skipped replicas are gone, and the next one is starting
		return nil, errAsleep
	case rt.Idle:
		return nil, errIdleApp
	}
	return nil, errNoReplica
}

// free is like any, but skips full replicas while more are starting. A request would otherwise queue there, although
// the next replica could serve it.
func (rt *route) free(skip []*upstream.Replica, now time.Time) (*upstream.Replica, error) {
	u, err := rt.any(skip, now)
	if !rt.Grows || err != nil || now.Sub(rt.growing) >= growTime || u.Unavailable(now) || !u.Full() {
		return u, err
	}
	u = rt.pool.Best(func(u *upstream.Replica) bool { return !u.Unavailable(now) && !u.Full() && !slices.Contains(skip, u) })
	if u == nil {
		return nil, errFull
	}
	return u, nil
}

// choose holds the replica for ex that pick returns. The caller releases it.
func (r *Router) choose(ex *exchange, skip []*upstream.Replica, pick func(*route, []*upstream.Replica, time.Time) (*upstream.Replica, error)) (*upstream.Replica, error) {
	for {
		rt := r.table.Load().routeOf(ex)
		if rt == nil {
			return nil, errNoHost
		}
		u, err := pick(rt, skip, time.Now())
		if err != nil {
			return nil, err
		}
		if u.Hold() {
			return u, nil
		}
		// u left the table after we read it, so a newer one is there already.
	}
}

// Table returns a copy of the current route table, which is empty until the first SetRoutes.
func (r *Router) Table() *cluster.RouteTable { return r.table.Load().source.Table() }

// Status tells the control plane when it can stop a replica: if Index is at least that of a table without the replica,
// and InFlight does not list it, this router will never send it another request. Silent lists the replicas that accept
// requests but do not respond.
func (r *Router) Status() cluster.RouterStatus {
	r.mu.Lock()
	defer r.mu.Unlock()
	t := r.table.Load()
	s := cluster.RouterStatus{Node: r.config.Node, Index: t.source.Index, Unbound: r.ports.Unbound(), UnboundUDP: r.udpPorts.Unbound()}
	now := time.Now()
	for u := range r.replicas.RetiredOrSilent() {
		if since, mute := u.Silent(now); mute {
			if s.Silent == nil {
				s.Silent = map[cluster.AllocationID]time.Time{}
			}
			s.Silent[u.Allocation] = since
			if u.Hung() {
				s.Hung = append(s.Hung, u.Allocation)
			}
		}
		n := u.InFlight()
		if n == 0 || r.usage.allocations[u.Allocation] > 0 {
			continue
		}
		if s.InFlight == nil {
			s.InFlight = map[cluster.AllocationID]int{}
		}
		s.InFlight[u.Allocation] += int(n)
		if streams := min(n, u.Streams()); streams > 0 {
			if s.Streams == nil {
				s.Streams = map[cluster.AllocationID]int{}
			}
			s.Streams[u.Allocation] += int(streams)
		}
	}
	slices.Sort(s.Hung)
	r.replicas.Prune()
	s.Waiting = r.waitingLocked()
	return s
}

// Changed gets a value when Status has changed. Capacity 1, one reader.
func (r *Router) Changed() <-chan struct{} { return r.changed }
