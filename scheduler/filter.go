package scheduler

import (
	"fmt"
	"slices"

	"paas/cluster"
	"paas/cluster/format"
)

// filter is one reason why a replica cannot be placed on a host, with its explanation for users.
type filter struct {
	name    string // for a summary of many hosts: "12 short of memory"
	admits  func(h *host, d demand) bool
	explain func(h *host, d demand) string // only after admits said no
}

// filters are applied in this order: causes that an operator made or must repair come before a lack of capacity.
var filters = []filter{
	{"without its volume", func(h *host, d demand) bool { return d.pin == "" || d.pin == h.node.ID }, func(_ *host, d demand) string { return d.pinned }},
	{"without apps", func(h *host, _ demand) bool { return h.node.Apps }, says("runs no apps")},
	{"reserved for builds", admitsReserved, says("is reserved for builds")},
	{refusedDown, func(h *host, _ demand) bool { return h.node.State == cluster.NodeUp }, says("down")},
	{"cordoned", func(h *host, _ demand) bool { return !h.node.Cordoned }, says("cordoned")},
	{"draining", func(h *host, _ demand) bool { return !h.node.Draining }, says("draining")},
	{"too old for jobs", func(h *host, d demand) bool { return h.node.FeatureLevel >= d.level }, says("must be upgraded to run jobs")},
	{"too old for its options", func(h *host, d demand) bool { return h.node.FeatureLevel >= d.options },
		says("must be upgraded for container options, files and command checks")},
	{"of another architecture", admitsArch, func(h *host, d demand) string {
		return fmt.Sprintf("is %s, the image needs %s", h.node.Arch, d.arch)
	}},
	{"outside its constraints", func(h *host, d demand) bool { return d.refusing(h) == nil }, func(h *host, d demand) string {
		return d.refusing(h).Explain(h.node)
	}},
	{"short of memory", admitsMemory, func(h *host, d demand) string {
		return fmt.Sprintf("%s free, needs %s", format.Memory(max(0, h.freeMemory())), format.Memory(d.MemoryBytes))
	}},
	{"short of CPU", admitsCPU, func(h *host, d demand) string {
		return fmt.Sprintf("%dm CPU free, needs %dm", max(0, h.freeCPU()), d.CPUMilli)
	}},
	{"short of disk space", admitsData, explainData},
}

func admitsMemory(h *host, d demand) bool { return d.MemoryBytes <= h.freeMemory() }

func admitsCPU(h *host, d demand) bool { return d.CPUMilli == 0 || d.CPUMilli <= h.freeCPU() }

func admitsData(h *host, d demand) bool {
	return (d.diskBytes == 0 || d.diskBytes <= h.freeDisk || d.compressible && h.compresses) &&
		(d.expendableBytes == 0 || d.expendableBytes <= h.belowFull)
}

func explainData(h *host, d demand) string {
	if d.diskBytes <= h.freeDisk {
		return fmt.Sprintf("would have a full disk with %s more", format.Bytes(d.expendableBytes))
	}
	return fmt.Sprintf("lacks %s of disk space", format.Bytes(d.diskBytes-h.freeDisk))
}

func says(text string) func(*host, demand) string {
	return func(*host, demand) string { return text }
}

// refusing returns the first constraint that h does not meet, or nil.
func (d demand) refusing(h *host) *cluster.Constraint {
	for i := range d.where {
		if !d.where[i].Admits(h.node) {
			return &d.where[i]
		}
	}
	return nil
}

func admitsArch(h *host, d demand) bool {
	return d.arch == "" || h.node.Arch == "" || d.arch == h.node.Arch ||
		slices.ContainsFunc(d.variants, func(v cluster.Image) bool { return v.Arch == h.node.Arch })
}

// refused returns the first filter that rejects h, or nil.
func refused(h *host, d demand) *filter {
	for i := range filters {
		if !filters[i].admits(h, d) {
			return &filters[i]
		}
	}
	return nil
}

// asEmpty returns h as if it were up, schedulable and without reservations. Any remaining refusal is permanent.
func (h *host) asEmpty() host {
	n := *h.node
	n.State, n.Cordoned, n.Draining = cluster.NodeUp, false, false
	return host{node: &n}
}

// neverFits reports whether there are hosts for apps and d is too much for each
// of them. Without any host there is hope: one may join.
func (w *world) neverFits(d demand) bool {
	hosts := 0
	for i := range w.hosts {
		h := &w.hosts[i]
		if !h.node.Apps {
			continue
		}
		hosts++
		if empty := h.asEmpty(); refused(&empty, d) == nil {
			return false
		}
	}
	return hosts > 0
}
