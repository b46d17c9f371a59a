package command

import "paas/cluster"

// routed is a command whose effect older routers would ignore.
type routed interface {
	// routerLevel returns the feature level that all routers and servers need, or 0.
	routerLevel() int
}

func (c SetTraffic) routerLevel() int { return c.Rules.RouterLevel() }

func (c CreateRelease) routerLevel() int {
	return c.Processes[cluster.ProcessWeb].Traffic.RouterLevel()
}

func routerLevelOf(c Command) int {
	if r, ok := c.(routed); ok {
		return r.routerLevel()
	}
	return 0
}

// checkRouters returns a KindConflict error if a router does not support c. One that is down counts, because it returns.
func checkRouters(s *cluster.State, c Command) error {
	needed := routerLevelOf(c)
	if needed == 0 {
		return nil
	}
	for n := range s.Nodes() {
		if n.Router && n.FeatureLevel < needed {
			return cluster.Conflict("upgrade", "the change cannot be made yet").
				Because("the router on %s runs version %s, which does not support it", n.Name, n.Version).
				WithFix("upgrade it", "paas cluster upgrade")
		}
	}
	return nil
}
