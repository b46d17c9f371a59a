package fleet

import (
	"sync"

	"paas/cluster"
)

// Canaries keep what routers counted of apps with a canary. Routers tell all that they saw
// since it began, so that a new leader knows it a second later.
type Canaries struct {
	mu   sync.Mutex
	apps map[cluster.AppName]map[cluster.NodeID]*counted // guarded by mu
}

// counted holds the counts of one router. One that restarts begins anew: before has the sum until then.
type counted struct{ before, last cluster.Comparison }

func newComparisons() *Canaries {
	return &Canaries{apps: map[cluster.AppName]map[cluster.NodeID]*counted{}}
}

// heard takes what the router of a host tells.
func (c *Canaries) heard(node cluster.NodeID, all []cluster.Comparison) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, x := range all {
		if c.apps[x.App] == nil {
			c.apps[x.App] = map[cluster.NodeID]*counted{}
		}
		n := c.apps[x.App][node]
		if n == nil || n.last.Release != x.Release {
			n = &counted{}
			c.apps[x.App][node] = n
		}
		if x.New.Requests < n.last.New.Requests || x.Old.Requests < n.last.Old.Requests {
			n.before.New.Add(&n.last.New)
			n.before.Old.Add(&n.last.Old)
		}
		n.last = x
	}
}

// Of sums up what was seen of the canaries that st has, and forgets all others.
func (c *Canaries) Of(st *cluster.State) map[cluster.AppName]cluster.Comparison {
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

// forget drops everything: it was told to another leader's term.
func (c *Canaries) forget() {
	c.mu.Lock()
	defer c.mu.Unlock()
	clear(c.apps)
}
