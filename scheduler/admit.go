package scheduler

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"paas/cluster"
)

// Need is a container, data, or both, that an operation is about to put on one node.
type Need struct {
	// For names it in a refusal, and may be "".
	For string
	// Process is nil for data that starts no container. That needs only disk space, even on a cordoned node.
	Process *cluster.Process
	// Arch is the architecture of its image, or "" for any. Variants are the images for further ones.
	Arch     string
	Variants []cluster.Image
	// DiskBytes is the size of its new data, without any margin; 0 means none or unknown.
	DiskBytes int64
	// Headroom is set for a copy of a database that must not fill the disk. It needs a margin, and cannot count on
	// compression. Other data is refused only if it cannot fit, because a restore may be the only way to get it back.
	Headroom bool
	// Expendable is set for data that is deleted if its disk reaches cluster.SpaceFull, so it must fit below that level.
	Expendable bool
	// On is the only node that counts, and Avoid is a last resort. Both may be "".
	On, Avoid cluster.NodeID
	// Replaces is an app whose containers stop first, or "".
	Replaces cluster.AppName
}

// spaceBytes returns the disk space that n requires. The headroom is for the log that a restore replays.
func (n Need) spaceBytes() int64 {
	if n.Headroom {
		return n.DiskBytes + n.DiskBytes/4 + 256<<20
	}
	return n.DiskBytes
}

// Shortage explains why a Need fits nowhere.
type Shortage struct {
	// Reason has the cause for each node.
	Reason string
	// Disk is set if more disk space alone would help.
	Disk bool
}

// Refuse returns e with the reason, and with the hint for a lack of disk space if that is the cause.
func (s *Shortage) Refuse(e *cluster.Error) *cluster.Error {
	if s.Disk {
		e = e.WithFixes(cluster.FreeSpace())
	}
	return e.Because("%s", s.Reason)
}

// Spaces returns the file systems that a node has reported. A node without any has room for all data.
type Spaces func(cluster.NodeID) []cluster.Space

// growthFactor is the space for each byte of data that makes a node a good choice. A migration may rewrite every table.
const growthFactor = 2

// Admit returns a node for each need such that all fit together, or else a shortage. It reserves nothing. spaces may be nil.
//
// It prefers nodes whose disks stay clear of cluster.SpaceFull, and then the most free memory. If that leaves no room for
// a later need, it packs them tightly instead, the largest first.
func Admit(s *cluster.State, spaces Spaces, needs ...Need) ([]cluster.NodeID, *Shortage) {
	order := make([]int, len(needs))
	for i := range order {
		order[i] = i
	}
	loose := newAdmission(s, spaces, needs)
	nodes, short := loose.place(order, loose.compareRoomy)
	if short == nil {
		return nodes, nil
	}
	tight := newAdmission(s, spaces, needs)
	slices.SortStableFunc(order, func(i, j int) int {
		a, b := tight.demands[i], tight.demands[j]
		return cmp.Or(compareBool(needs[i].On == "", needs[j].On == ""), cmp.Compare(b.MemoryBytes, a.MemoryBytes),
			cmp.Compare(b.diskBytes, a.diskBytes))
	})
	if nodes, still := tight.place(order, func(_ Need, a, b int) int { return tight.compareFree(a, b) }); still == nil {
		return nodes, nil
	}
	return nil, short
}

// admission is one attempt of Admit.
type admission struct {
	*world
	needs     []Need
	demands   []demand // by need
	untilFull []int64  // by host, in bytes
}

func newAdmission(s *cluster.State, spaces Spaces, needs []Need) *admission {
	a := &admission{world: newWorld(s), needs: needs}
	for i := range a.hosts {
		var reported []cluster.Space
		if spaces != nil {
			reported = spaces(a.hosts[i].node.ID)
		}
		a.hosts[i].freeDisk = cluster.FreeForVolumes(reported)
		a.hosts[i].belowFull = belowFull(reported)
		a.untilFull = append(a.untilFull, a.hosts[i].freeDisk)
		for _, space := range reported {
			a.untilFull[i] = min(a.untilFull[i], space.BytesUntilFull())
			a.hosts[i].compresses = a.hosts[i].compresses || space.VolumesCompress
		}
	}
	stopped := map[cluster.AppName]bool{"": true}
	for _, n := range needs {
		d := a.demandOfProcess(*cmp.Or(n.Process, &cluster.Process{}), n.Arch)
		d.variants, d.diskBytes, d.compressible = n.Variants, n.spaceBytes(), !n.Headroom
		if n.Expendable {
			d.expendableBytes = n.DiskBytes
		}
		a.demands = append(a.demands, d)
		if !stopped[n.Replaces] {
			stopped[n.Replaces] = true
			a.releaseApp(n.Replaces)
		}
	}
	return a
}

// belowFull returns how much data a node can take without reaching cluster.SpaceFull. Which of its file systems gets
// the data is unknown, so the roomiest one counts.
func belowFull(reported []cluster.Space) (bytes int64) {
	if len(reported) == 0 {
		return math.MaxInt64
	}
	for _, space := range reported {
		bytes = max(bytes, space.BytesUntilFull())
	}
	return bytes
}

func (w *world) releaseApp(app cluster.AppName) {
	for a := range w.state.AllocationsOf(app) {
		if i, known := w.byID[a.Node]; known && a.Live() {
			w.release(i, demand{Reservation: w.state.ClaimOf(a)})
		}
	}
}

// place gives each need, in an order, the first host by compare that admits it.
func (a *admission) place(order []int, compare func(n Need, a, b int) int) ([]cluster.NodeID, *Shortage) {
	nodes := make([]cluster.NodeID, len(order))
	for _, at := range order {
		n, d, best := a.needs[at], a.demands[at], -1
		if n.Process == nil && n.On != "" && a.node(n.On) == nil { // nothing is known of its disk
			nodes[at] = n.On
			continue
		}
		for i := range a.hosts {
			if n.fits(&a.hosts[i], d) && (best < 0 || compare(n, i, best) < 0) {
				best = i
			}
		}
		if best < 0 {
			return nil, a.shortage(n, d)
		}
		a.reserve(best, d)
		a.hosts[best].freeDisk -= d.diskBytes
		a.hosts[best].belowFull -= n.DiskBytes
		a.untilFull[best] -= growthFactor * d.diskBytes
		nodes[at] = a.hosts[best].node.ID
	}
	return nodes, nil
}

func (n Need) allows(h *host) bool { return n.On == "" || n.On == h.node.ID }

func (n Need) fits(h *host, d demand) bool {
	return n.allows(h) && (n.Process == nil && admitsData(h, d) || refused(h, d) == nil)
}

func (a *admission) compareRoomy(n Need, i, j int) int {
	x, y, wanted := &a.hosts[i], &a.hosts[j], growthFactor*n.spaceBytes()
	return cmp.Or(compareBool(a.untilFull[i] < wanted, a.untilFull[j] < wanted),
		compareBool(x.freeDisk < n.DiskBytes, y.freeDisk < n.DiskBytes),
		compareBool(x.node.ID == n.Avoid, y.node.ID == n.Avoid), cmp.Compare(y.freeMemory(), x.freeMemory()))
}

func (a *admission) shortage(n Need, d demand) *Shortage {
	hosts := slices.DeleteFunc(slices.Clone(a.hosts), func(h host) bool { return !n.allows(&h) })
	s := &Shortage{Reason: strings.Join(explainHosts(hosts, d, nil), "; ")}
	if n.Process == nil && len(hosts) == 1 {
		s.Reason = "node " + hosts[0].name() + " " + explainData(&hosts[0], d)
		if n.For != "" {
			s.Reason += " for " + n.For
		}
	} else if n.For != "" {
		s.Reason = n.For + " does not fit: " + s.Reason
	}
	d.diskBytes, d.expendableBytes = 0, 0
	s.Disk = slices.ContainsFunc(hosts, func(h host) bool { return n.fits(&h, d) })
	return s
}
