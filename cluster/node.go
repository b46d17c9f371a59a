package cluster

import (
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	"paas/cluster/radix"
)

// Node is one host.
type Node struct {
	ID        NodeID    `json:"id"`
	Name      string    `json:"name"` // host name, for display
	Zone      string    `json:"zone"`
	CreatedAt time.Time `json:"created_at"`

	// Server, Router and Apps are the node's roles. Apps is false with --no-apps.
	Server bool `json:"server,omitempty"`
	Router bool `json:"router,omitempty"`
	Apps   bool `json:"apps"`

	// Cordoned prevents new allocations, and Draining also moves existing ones. Operators write both, and
	// OperatorLabels, which override Labels of the same key.
	Cordoned       bool              `json:"cordoned,omitempty"`
	Draining       bool              `json:"draining,omitempty"`
	OperatorLabels map[string]string `json:"operator_labels,omitempty"`

	// State is the leader's judgement; StateAt is when it last changed.
	State   NodeState `json:"state"`
	StateAt time.Time `json:"state_at"`

	// Restart is set during a planned restart of paas on the node.
	Restart *PlannedRestart `json:"restart,omitempty"`
	// Offers are the directories that root on the node has offered for volumes, sorted.
	Offers []string `json:"offers,omitempty"`

	// The node's agent reports the following fields when its session begins.
	Address       string            `json:"address"`              // host:port of the port between hosts
	PublicIPs     []string          `json:"public_ips,omitempty"` // see VisitorIPs
	Labels        map[string]string `json:"labels,omitempty"`
	Arch          string            `json:"arch"` // GOARCH
	Version       string            `json:"version"`
	FeatureLevel  int               `json:"feature_level,omitempty"` // of its program, see the constant
	DockerVersion string            `json:"docker_version,omitempty"`
	MemoryBytes   int64             `json:"memory_bytes"` // capacity for allocations
	CPUMilli      int64             `json:"cpu_milli"`
}

// Schedule returns the scheduling mode of n.
func (n *Node) Schedule() NodeSchedule {
	switch {
	case n.Draining:
		return ScheduleDraining
	case n.Cordoned:
		return ScheduleCordoned
	}
	return ScheduleOpen
}

// Schedulable reports whether new allocations may go to n.
func (n *Node) Schedulable() bool {
	return n.Apps && n.State == NodeUp && !n.Cordoned && !n.Draining
}

// ParseAddress checks that s is IP:port or host:port with a port in range.
func ParseAddress(field, s string) (netip.AddrPort, error) {
	ap, err := netip.ParseAddrPort(s)
	if err != nil {
		return netip.AddrPort{}, Invalid(field, "%s %s is not a valid address", field, Quote(s)).WithHint("an address looks like 127.0.0.1:8080")
	}
	return ap, nil
}

// NodeLost reports whether a node is down or removed. Its allocations keep their last reported state, possibly forever.
func (s *State) NodeLost(id NodeID) bool {
	n, ok := radix.Get(s.nodes, id)
	return !ok || n.State == NodeDown
}

// MinNodePrefix is the minimum length of a unique ID prefix that identifies a node.
const MinNodePrefix = 4

// FindNode returns a node by its ID, its name, or a prefix of its ID. The error for an ambiguous name or prefix lists
// the candidates.
func (s *State) FindNode(ref string) (*Node, error) {
	if n, ok := radix.Get(s.nodes, NodeID(ref)); ok {
		return n, nil
	}
	var named, begun []*Node
	var names []string
	for n := range radix.Values(s.nodes) {
		names = append(names, n.Name)
		if n.Name == ref {
			named = append(named, n)
		}
		if len(ref) >= MinNodePrefix && strings.HasPrefix(string(n.ID), ref) {
			begun = append(begun, n)
		}
	}
	found := named
	if len(found) == 0 {
		found = begun
	}
	switch len(found) {
	case 1:
		return found[0], nil
	case 0:
		e := NotFound("node", "no node %s", Quote(ref))
		return nil, e.WithNearest(ref, names).WithFix("list them", "paas nodes")
	}
	var which []string
	for _, n := range found {
		which = append(which, n.Name+" is "+string(n.ID))
	}
	slices.Sort(which)
	return nil, Conflict("node_ambiguous", "node name %s matches %d nodes", Quote(ref), len(found)).
		Because("%s", strings.Join(which, ", ")).WithHint("use the node's ID instead")
}

// MaxLabels limits the labels that operators set on one node.
const MaxLabels = 64

// Label returns a node's value for key. Built-in keys take precedence over operators' labels, and these over the
// agent's.
func (n *Node) Label(key string) (value string, ok bool) {
	switch key {
	case keyZone:
		return n.Zone, n.Zone != ""
	case keyName:
		return n.Name, n.Name != ""
	case keyArch:
		return n.Arch, n.Arch != ""
	}
	if v, ok := n.OperatorLabels[key]; ok {
		return v, true
	}
	v, ok := n.Labels[key]
	return v, ok
}

// AllLabels returns a copy of n's labels as constraints see them, without those
// that every node has.
func (n *Node) AllLabels() map[string]string {
	all := CloneConfig(n.Labels)
	maps.Copy(all, n.OperatorLabels)
	return all
}

// ValidateLabels reports why m cannot be labels.
func ValidateLabels(m map[string]string) error {
	for _, k := range slices.Sorted(maps.Keys(m)) {
		if err := ValidateLabelKey(k); err != nil {
			return err
		}
		if err := ValidateLabel("label value", m[k]); err != nil {
			return err
		}
	}
	if len(m) > MaxLabels {
		return Invalid("label", "a node cannot have %d labels", len(m)).Because("the limit is %d", MaxLabels)
	}
	return nil
}

// ValidateLabelKey reports why k cannot be a label's key.
func ValidateLabelKey(k string) error {
	if k == keyZone || k == keyName || k == keyArch {
		return Invalid("label", "label name %s is reserved", k).Because("every node reports its own %s", k)
	}
	return ValidateLabel("label", k)
}

// SameReport reports whether a and b agree in the fields that an agent reports.
func SameReport(a, b *Node) bool {
	return a.Name == b.Name && a.Zone == b.Zone && a.Server == b.Server && a.Router == b.Router && a.Apps == b.Apps &&
		a.Address == b.Address && a.Arch == b.Arch && a.Version == b.Version && a.DockerVersion == b.DockerVersion &&
		a.MemoryBytes == b.MemoryBytes && a.CPUMilli == b.CPUMilli && a.FeatureLevel == b.FeatureLevel &&
		maps.Equal(a.Labels, b.Labels) && slices.Equal(a.PublicIPs, b.PublicIPs)
}
