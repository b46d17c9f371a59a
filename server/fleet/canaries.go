package fleet

import (
	"sync"

	"paas/cluster"
)

// Canaries holds the routers' request counts for apps with a canary release. Routers report totals since the canary
// began, so a new leader has the full counts within a second.
type Canaries struct {
	mu   sync.Mutex
	apps map[cluster.AppName]map[cluster.NodeID]*routerCounts // guarded by mu
}

// routerCounts holds the counts of one router. A restart resets them; before is the sum up to the last restart.
type routerCounts struct{ before, last cluster.Comparison }

func newCanaries() *Canaries {
	return &Canaries{apps: map[cluster.AppName]map[cluster.NodeID]*routerCounts{}}
}

// record stores a router's report.
func (c *Canaries) record(node cluster.NodeID, all []cluster.Comparison) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, x := range all {
		if c.apps[x.App] == nil {
			c.apps[x.App] = map[cluster.NodeID]*routerCounts{}
		}
		n := c.apps[x.App][node]
		if n == nil || n.last.Release != x.Release {
			n = &routerCounts{}
			c.apps[x.App][node] = n
		}
		if x.New.Requests < n.last.New.Requests || x.Old.Requests < n.last.Old.Requests {
			n.before.New.Add(&n.last.New)
			n.before.Old.Add(&n.last.Old)
		}
		n.last = x
	}
}

// Totals returns the counts of each canary in st, summed over all routers. It drops the counts of other apps.
func (c *Canaries) Totals(st *cluster.State) map[cluster.AppName]cluster.Comparison {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.apps) == 0 {
		return nil
	}
	all := map[cluster.AppName]cluster.Comparison{}
	for name, routers := range c.apps {
		app, err := st.App(name)
		if err != nil || app.Canary == nil {
			delete(c.apps, name)
			continue
		}
		sum := cluster.Comparison{App: name, Release: app.Canary.Release}
		for _, n := range routers {
			if n.last.Release == sum.Release {
				for _, part := range []*cluster.Comparison{&n.before, &n.last} {
					sum.New.Add(&part.New)
					sum.Old.Add(&part.Old)
				}
			}
		}
		all[name] = sum
	}
	return all
}

// forget drops the counts of an earlier leader term.
func (c *Canaries) forget() {
	c.mu.Lock()
	defer c.mu.Unlock()
	clear(c.apps)
}
