package scheduler

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"paas/cluster"
	"paas/cluster/format"
)

// explainKey has all that the summary of explain depends on, besides the hosts.
type explainKey struct {
	cluster.Reservation
	level, options      int
	arch, others, zones string
}

// explain returns the reasons, by host or by zone, why one more replica of g does not fit. It is empty if one fits.
// The caller must not modify the result.
func (w *world) explain(g *group) []string {
	d, s := g.demand, w.spreadFor(g)
	if len(w.hosts) <= maxReasons {
		return explainHosts(w.hosts, d, s)
	}
	if d.pin != "" {
		return w.explainPinned(d, s)
	}
	key, least := explainKey{Reservation: d.Reservation, level: d.level, options: d.options, arch: d.arch}, s.least()
	key.others = fmt.Sprintf("%q", d.where)
	for _, v := range d.variants {
		key.others += " " + v.Arch
	}
	for _, z := range w.zones {
		key.zones += fmt.Sprint(s.refuses(z.name, least))
	}
	reasons, known := w.explained[key]
	if !known {
		reasons = explainHosts(w.hosts, d, s)
		if w.explained == nil {
			w.explained = map[explainKey][]string{}
		}
		w.explained[key] = reasons
	}
	return reasons
}

// explainPinned is explainHosts for many hosts and a demand with a pin. It looks only at that host.
func (w *world) explainPinned(d demand, s *spread) []string {
	sum, elsewhere := zoneSums{}, filters[0].name
	for zone, n := range w.zoneSizes { // the order does not matter
		sum[zone] = &zoneSum{hosts: n, kinds: map[string]int{elsewhere: n}}
	}
	if i, known := w.byID[d.pin]; known {
		h := &w.hosts[i]
		kind := refusalKind(h, d, s)
		if kind == "" {
			return nil
		}
		own := sum[h.node.Zone]
		own.hosts--
		if own.hosts == 0 {
			delete(own.kinds, elsewhere)
		} else {
			own.kinds[elsewhere]--
		}
		sum.add(h, kind)
	}
	return sum.text(d)
}

// summarize returns Unplaced.Summary for the reasons that explain has just given.
func (w *world) summarize(g *group, reasons []string) (summary []string) {
	if len(w.hosts) == 0 || len(w.hosts) > maxReasons {
		return reasons
	}
	uneven := false
	for i := range w.hosts {
		switch refusalKind(&w.hosts[i], g.demand, w.spreadFor(g)) {
		case refusedDown:
		case refusedByZone:
			uneven = true
		default:
			summary = append(summary, explainHosts(w.hosts[i:i+1], g.demand, nil)...)
		}
	}
	slices.SortFunc(summary, cluster.CompareNames)
	if uneven {
		summary = append(summary, "the other nodes would make the zones uneven")
	}
	return summary
}

const (
	refusedDown   = "down"
	refusedByZone = "excluded by zone spreading"
)

// refusalKind names the filter or the rule that keeps d off h, or returns "". s may be nil.
func refusalKind(h *host, d demand, s *spread) string {
	if f := refused(h, d); f != nil {
		return f.name
	}
	if s != nil && s.refuses(h.node.Zone, s.least()) {
		return refusedByZone
	}
	return ""
}

// explainEmpty returns the reason why each host refuses d permanently.
func (w *world) explainEmpty(d demand) []string {
	empty := make([]host, 0, len(w.hosts))
	for i := range w.hosts {
		empty = append(empty, w.hosts[i].asEmpty())
	}
	return explainHosts(empty, d, nil)
}

// maxReasons limits the hosts that are listed individually; more are summarized by zone.
const maxReasons = 8

// explainHosts returns the reason why each host refuses d, including the zone rule of s unless that is nil. The result
// is empty if a host accepts d.
func explainHosts(hosts []host, d demand, s *spread) []string {
	if len(hosts) == 0 {
		return []string{"the cluster has no nodes"}
	}
	var reasons []string
	sum := zoneSums{}
	for i := range hosts {
		h := &hosts[i]
		kind := refusalKind(h, d, s)
		if kind == "" {
			return nil
		}
		if len(hosts) > maxReasons {
			sum.add(h, kind)
			continue
		}
		var why string
		if f := refused(h, d); f != nil {
			why = f.explain(h, d)
		} else {
			why = s.explain(h.node.Zone)
		}
		reasons = append(reasons, fmt.Sprintf("%s%s: %s", h.name(), zoneText(h.node.Zone), why))
	}
	if len(hosts) > maxReasons {
		return sum.text(d)
	}
	slices.SortFunc(reasons, cluster.CompareNames) // each begins with the host's name
	return reasons
}

// name returns the host's display name.
func (h *host) name() string {
	return cmp.Or(h.node.Name, string(h.node.ID))
}

func zoneText(zone string) string {
	if zone == "" {
		return ""
	}
	return " (zone " + zone + ")"
}

// zoneSums counts refusals by zone and kind.
type zoneSums map[string]*zoneSum

type zoneSum struct {
	hosts    int
	kinds    map[string]int
	mostFree int64 // memory, of the hosts that are short of it
}

func (z zoneSums) add(h *host, kind string) {
	s := z[h.node.Zone]
	if s == nil {
		s = &zoneSum{kinds: map[string]int{}}
		z[h.node.Zone] = s
	}
	s.hosts++
	s.kinds[kind]++
	if kind == "short of memory" {
		s.mostFree = max(s.mostFree, h.freeMemory())
	}
}

func (z zoneSums) text(d demand) []string {
	var out []string
	for _, zone := range sortedKeys(z) {
		s := z[zone]
		var parts []string
		for _, kind := range sortedKeys(s.kinds) {
			part := fmt.Sprintf("%d %s", s.kinds[kind], kind)
			if kind == "short of memory" {
				part += fmt.Sprintf(" (at most %s free, needs %s)", format.Memory(s.mostFree), format.Memory(d.MemoryBytes))
			}
			parts = append(parts, part)
		}
		name := "zone " + zone
		if zone == "" {
			name = "no zone"
		}
		out = append(out, fmt.Sprintf("%s, %d nodes: %s", name, s.hosts, strings.Join(parts, ", ")))
	}
	return out
}
