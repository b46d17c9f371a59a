package scheduler

import (
	"slices"
	"time"
)

// destinations indexes the hosts of one zone that have fewer than movesPerNode moves. When a zone returns, every
// process type searches it, and would otherwise pass all hosts that are still settling or that earlier types have taken.
type destinations struct {
	settled  zone  // those that have been up for settleTime
	settling []int // the others, by the time at which they settle
}

// destinationsIn returns the index for z. After the first call, only startMove may change reservations in this pass.
func (p *pass) destinationsIn(z *zone) *destinations {
	if d := p.destinations[z]; d != nil {
		return d
	}
	d := &destinations{settled: zone{name: z.name}}
	for _, i := range z.hosts {
		switch {
		case p.moving[i] >= movesPerNode:
		case p.world.settlesAt(i).After(p.now):
			d.settling = append(d.settling, i)
		default:
			d.settled.hosts = append(d.settled.hosts, i)
		}
	}
	slices.SortFunc(d.settling, func(a, b int) int { return p.world.settlesAt(a).Compare(p.world.settlesAt(b)) })
	p.destinations[z] = d
	return d
}

// settlesAt returns the time from which replicas may move to host i.
func (w *world) settlesAt(i int) time.Time { return w.hosts[i].node.StateAt.Add(settleTime) }

// startMove reserves a settled host for one replica of g.
func (p *pass) startMove(g *group, host int) {
	z := &p.destinationsIn(p.world.hosts[host].zone).settled
	at, _ := slices.BinarySearchFunc(z.hosts, host, p.world.compareFree)
	z.hosts = slices.Delete(z.hosts, at, at+1)
	p.world.take(g, host)
	p.moving[host]++
	if p.moving[host] < movesPerNode {
		at, _ = slices.BinarySearchFunc(z.hosts, host, p.world.compareFree)
		z.hosts = slices.Insert(z.hosts, at, host)
	}
}

// awaitSettling asks for another pass when the first suitable host of z with room for a replica of g has settled.
func (p *pass) awaitSettling(z *zone, g *group, suits func(host int) bool) {
	for _, i := range p.destinationsIn(z).settling {
		if suits(i) && refused(&p.world.hosts[i], g.demand) == nil {
			p.wake(p.world.settlesAt(i))
			return
		}
	}
}
