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

	// The node's agent reports the following fields when its session begins.
	Address       string            `json:"address"` // host:port of the port between hosts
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

// FeatureLevel is this program's: it rises with every version that brings commands
// or fields which older ones do not know, or that applies commands in another way.
const FeatureLevel = 5

// LevelRecovery is the feature level of the commands and fields that protect and recover data: adoption of volumes,
// scheduled backups of the state, and failover settings.
const LevelRecovery = 4

// HostKey is the SSH host key that all servers share.
type HostKey struct {
	// PublicKey is in the format of authorized_keys.
	PublicKey string `json:"public_key"`
	// Seed is the Ed25519 private key of RFC 8032.
	Seed Secret `json:"seed"`
}

// HostKey returns the cluster's SSH host key, or nil before it is first needed.
func (s *State) HostKey() *HostKey { return s.hostKey }

// PutHostKey replaces the SSH host key.
func (d *Draft) PutHostKey(k *HostKey) { d.s.hostKey = k }

// Event is an entry of the audit log. Every command that makes a change visible to users records one.
type Event struct {
	Index  uint64    `json:"index"` // Raft index: the SSE event id
	At     time.Time `json:"at"`
	Actor  string    `json:"actor"`  // user or token name, "scheduler", "agent NAME", "paas"
	Action string    `json:"action"` // "app.created", "release.created", "deployment.failed", "config.set", …
	App    AppName   `json:"app,omitempty"`
	Target string    `json:"target,omitempty"` // "v7", "web.3", "shop.example.com"
	Text   string    `json:"text"`             // one line for users; never a secret
	// Before and After are the old and the new value, if they are short.
	Before string `json:"before,omitempty"`
	After  string `json:"after,omitempty"`
	// Source is the client's address, and Request the ID of its request, as in the response and the log. Both are "" if
	// no request caused the change.
	Source  string `json:"source,omitempty"`
	Request string `json:"request,omitempty"`
}

// File is an entry of the replicated certificate storage.
type File struct {
	Key        string    `json:"key"`
	Value      Secret    `json:"value"`
	ModifiedAt time.Time `json:"modified_at"`
}

// Lock is a lease in the replicated certificate storage.
type Lock struct {
	Name      string    `json:"name"`
	Holder    string    `json:"holder"`
	ExpiresAt time.Time `json:"expires_at"`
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
		if near := Nearest(ref, names); len(near) > 0 {
			e = e.Because("nearest: %s", strings.Join(near, ", "))
		}
		return nil, e.WithHint("list them with: paas nodes")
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
