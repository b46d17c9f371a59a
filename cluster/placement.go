package cluster

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Built-in keys of every node. Labels may not use these names.
const (
	keyZone = "zone"
	keyName = "name"
	keyArch = "arch"
)

// MaxConstraints limits the constraints of one process type, because each is evaluated for every node.
const MaxConstraints = 16

// Constraint restricts the nodes on which a process type may run. As text: "disk=ssd", "zone!=c".
type Constraint struct {
	// Key is a label's, or zone, name or arch.
	Key string `json:"key"`
	// Not negates the constraint: only nodes with the value are refused.
	Not   bool   `json:"not,omitempty"`
	Value string `json:"value"`
}

// ParseConstraint reads a constraint's text.
func ParseConstraint(s string) (Constraint, error) {
	key, value, found := strings.Cut(s, "=")
	c := Constraint{Key: strings.TrimSpace(key), Value: strings.TrimSpace(value)}
	if bare, not := strings.CutSuffix(c.Key, "!"); not {
		c.Key, c.Not = strings.TrimSpace(bare), true
	}
	if !found {
		return Constraint{}, Invalid("constraint", "constraint %s is not valid", quote(s)).WithHint("write it as disk=ssd or zone!=c")
	}
	return c, c.Validate()
}

// Validate checks c's key and value.
func (c Constraint) Validate() error {
	if err := ValidateLabel("label", c.Key); err != nil {
		return err
	}
	if c.Key == keyName {
		return ValidateLine("node name", c.Value)
	}
	return ValidateLabel("label value", c.Value)
}

// Admits reports whether n satisfies c. A node without the label has no value.
func (c Constraint) Admits(n *Node) bool {
	v, ok := n.Label(c.Key)
	return (ok && v == c.Value) != c.Not
}

func (c Constraint) String() string {
	op := "="
	if c.Not {
		op = "!="
	}
	return c.Key + op + c.Value
}

func (c Constraint) MarshalText() ([]byte, error) { return []byte(c.String()), nil }
func (c *Constraint) UnmarshalText(b []byte) (err error) {
	*c, err = ParseConstraint(string(b))
	return err
}

// Explain describes why n does not satisfy c.
func (c Constraint) Explain(n *Node) string {
	v, ok := n.Label(c.Key)
	if !ok {
		return fmt.Sprintf("has no label %s, needs %s", c.Key, c)
	}
	return fmt.Sprintf("is %s=%s, needs %s", c.Key, v, c)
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

// Reservation is the capacity that a node sets aside for one replica. The sum of a node's reservations never exceeds
// its capacity.
type Reservation struct {
	MemoryBytes int64
	CPUMilli    int64
}

// Add returns the sum of r and o.
func (r Reservation) Add(o Reservation) Reservation {
	return Reservation{MemoryBytes: r.MemoryBytes + o.MemoryBytes, CPUMilli: r.CPUMilli + o.CPUMilli}
}

// Sub returns r minus o.
func (r Reservation) Sub(o Reservation) Reservation {
	return Reservation{MemoryBytes: r.MemoryBytes - o.MemoryBytes, CPUMilli: r.CPUMilli - o.CPUMilli}
}

// LevelReservations is the feature level from which CPU is reserved only for processes that request it. Below it every
// process reserves its weight, because servers of the first version do so when they check a plan.
const LevelReservations = 3

// Reserves returns the reservation for one replica of p.
func (s *Settings) Reserves(p Process) Reservation {
	r := Reservation{MemoryBytes: p.MemoryBytes, CPUMilli: p.CPUMilli}
	if s.FeatureLevel < LevelReservations {
		return r
	}
	if !p.requestsCPU() {
		r.CPUMilli = 0
	}
	if p.ReservedBytes > 0 {
		r.MemoryBytes = p.ReservedBytes
	}
	return r
}

// requestsCPU reports whether p's cpu setting was given explicitly. Releases of the first version do not record that, so
// any value but the default is taken as explicit.
func (p *Process) requestsCPU() bool { return p.CPUReserved || p.CPUMilli != DefaultCPUMilli }

// ReservedOn returns the sum of the reservations of a node's live allocations.
func (s *State) ReservedOn(node NodeID) (sum Reservation) {
	for a := range s.allocationsByNode.prefix(string(node) + "/") {
		if r, ok := s.releases.get(releaseKey(a.App, a.Release)); ok && a.Live() {
			sum = sum.Add(s.settings.Reserves(r.Processes[a.Type]))
		}
	}
	return sum
}
