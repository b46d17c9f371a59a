package scheduler

import (
	"cmp"
	"slices"
	"sort"

	"paas/cluster"
)

// zone holds the schedulable hosts of one zone in the order of bin packing, so that a placement looks at a few of them.
type zone struct {
	name  string
	hosts []int // indexes in world.hosts, sorted by compareFree
	// hint is the position in hosts at which withMemory last found room. It only affects the cost of searches.
	hint int
}

// indexZones sorts the schedulable hosts into zones.
func (w *world) indexZones() {
	byName := map[string]*zone{}
	w.zones, w.zoneSizes = nil, map[string]int{}
	for i := range w.hosts {
		h := &w.hosts[i]
		w.zoneSizes[h.node.Zone]++
		if !h.node.Schedulable() {
			continue
		}
		if h.zone = byName[h.node.Zone]; h.zone == nil {
			h.zone = &zone{name: h.node.Zone}
			byName[h.node.Zone] = h.zone
		}
		h.zone.hosts = append(h.zone.hosts, i)
	}
	for _, name := range sortedKeys(byName) {
		slices.SortFunc(byName[name].hosts, w.compareFree)
		w.zones = append(w.zones, byName[name])
	}
}

// compareFree orders hosts by free memory, then free CPU, then node ID.
func (w *world) compareFree(a, b int) int {
	x, y := &w.hosts[a], &w.hosts[b]
	return cmp.Or(cmp.Compare(x.freeMemory(), y.freeMemory()), cmp.Compare(x.freeCPU(), y.freeCPU()), a-b)
}

// setReserved replaces the reservations of host i, and keeps its zone sorted.
func (w *world) setReserved(i int, r cluster.Reservation) {
	h := &w.hosts[i]
	if h.reserved == r {
		return
	}
	w.explained = nil
	if h.zone == nil {
		h.reserved = r
		return
	}
	hosts := h.zone.hosts
	notBefore := func(other int) bool { return w.compareFree(other, i) >= 0 }
	from := searchNear(hosts, h.zone.hint, notBefore)
	h.reserved = r
	// Only the hosts between the old and the new position move, and a placement passes few of them.
	to := from
	if from > 0 && w.compareFree(i, hosts[from-1]) < 0 {
		to = searchNear(hosts[:from], from, notBefore)
		copy(hosts[to+1:], hosts[to:from])
	} else if from+1 < len(hosts) && w.compareFree(i, hosts[from+1]) > 0 {
		passed := searchNear(hosts[from+1:], 0, notBefore)
		to += copy(hosts[from:], hosts[from+1:][:passed])
	}
	hosts[to] = i
}

// candidates returns the hosts of z that d is not pinned away from.
func (w *world) candidates(z *zone, d demand) []int {
	if d.pin == "" {
		return z.hosts
	}
	if i, known := w.byID[d.pin]; known && w.hosts[i].zone == z {
		return []int{i}
	}
	return nil
}

// withMemory returns the candidates that have enough free memory for d.
func (w *world) withMemory(z *zone, d demand) []int {
	hosts := w.candidates(z, d)
	z.hint = searchNear(hosts, z.hint, func(i int) bool { return w.hosts[i].freeMemory() >= d.MemoryBytes })
	return hosts[z.hint:]
}

// searchNear returns the first position in hosts for which match is true, or len(hosts). match must be true for all
// later positions. It is an exponential search: its cost depends on the distance from start, not on the zone's size.
func searchNear(hosts []int, start int, match func(host int) bool) int {
	low := min(start, len(hosts))
	high := low
	for step := 1; low > 0 && match(hosts[low-1]); step *= 2 {
		low, high = max(0, low-step), low-1
	}
	for step := 1; high < len(hosts) && !match(hosts[high]); step *= 2 {
		low, high = high+1, min(len(hosts), high+step)
	}
	return low + sort.Search(high-low, func(i int) bool { return match(hosts[low+i]) })
}

// bestHost returns the best host for one more replica of g. It considers best, which is -1 for none, and the hosts of z
// that pass the filters and that admit accepts.
func (w *world) bestHost(z *zone, g *group, best int, admit func(host int) bool) int {
	for _, i := range w.withMemory(z, g.demand) {
		if refused(&w.hosts[i], g.demand) != nil || !admit(i) {
			continue
		}
		if best < 0 || w.better(g, i, best) {
			best = i
		}
		if id := w.hosts[i].node.ID; !g.hostsGuests && !g.balking[id] && !w.busy[id] && g.spread.onHost[i] == 0 {
			break // only free capacity could make another host of z better, and the following ones have more
		}
	}
	return best
}

// fitsIfEmpty reports whether host i would pass the filters for d without its reservations.
func (w *world) fitsIfEmpty(i int, d demand) bool {
	return refused(&host{node: w.hosts[i].node}, d) == nil
}
