package cluster

import (
	"cmp"
	"iter"
	"slices"
	"time"

	"paas/cluster/radix"
)

// Join is the right of one host to join the cluster, once: what the state keeps of
// a join string.
type Join struct {
	ID   TokenID `json:"id"`
	Hash []byte  `json:"-" cbor:"hash"` // SHA-256 of the secret half, which has 256 random bits
	// Server says that the host becomes a server; otherwise it becomes an agent.
	Server    bool      `json:"server"`
	CreatedAt time.Time `json:"created_at"`
	CreatedBy string    `json:"created_by"`
	ExpiresAt time.Time `json:"expires_at"`
	// Issuer is set from LevelOrigins on.
	Issuer Issuer `json:"-" cbor:"issuer,omitzero"`

	// Key is the SHA-256 of the public key of the host that joined; empty until one
	// did. The same host may ask again, for the answer may not have reached it.
	Key    []byte    `json:"-" cbor:"key,omitempty"`
	UsedAt time.Time `json:"used_at,omitzero"`
	Node   NodeID    `json:"node,omitempty"` // who the host became
}

// Used reports whether a host joined with j.
func (j *Join) Used() bool { return j.Node != "" }

// Validate reports why j cannot be kept.
func (j *Join) Validate() error {
	if err := j.ID.Validate(); err != nil {
		return err
	}
	if len(j.Hash) != 32 {
		return Invalid("join", "join token %s has no hash", j.ID)
	}
	return nil
}

// Removed remembers a node that was removed, so that its certificate is good for
// nothing as long as it lives.
type Removed struct {
	Node NodeID    `json:"node"`
	Name string    `json:"name"`
	At   time.Time `json:"at"`
	// Until is when no certificate of the node can be valid any more; zero is never.
	Until time.Time `json:"until,omitzero"`
}

// Join returns a join string's record by its public half, or an Error of KindNotFound.
func (s *State) Join(id TokenID) (*Join, error) {
	if j, ok := radix.Get(s.joins, id); ok {
		return j, nil
	}
	return nil, NotFound("join", "no join token %s", Quote(string(id))).WithFix("list them", "paas join list")
}

// Joins yields the join strings by ID: those that are good, and for a while those
// that were used or have expired.
func (s *State) Joins() iter.Seq[*Join] { return radix.Values(s.joins) }

// Removed yields the removed nodes whose certificates may still be valid, by ID.
func (s *State) Removed() iter.Seq[*Removed] { return radix.Values(s.removed) }

// WasRemoved reports whether the node of that ID was removed.
func (s *State) WasRemoved(id NodeID) bool {
	_, ok := radix.Get(s.removed, id)
	return ok
}

// PutJoin stores j, new or changed.
func (d *Draft) PutJoin(j Join) { radix.Set(&d.s.joins, j.ID, &j) }

// RemoveJoin drops a join string's record.
func (d *Draft) RemoveJoin(id TokenID) { radix.Delete(&d.s.joins, id) }

// PutRemoved remembers a removed node.
func (d *Draft) PutRemoved(r Removed) { radix.Set(&d.s.removed, r.Node, &r) }

// ForgetRemoved drops what is remembered of a removed node.
func (d *Draft) ForgetRemoved(id NodeID) { radix.Delete(&d.s.removed, id) }

// Roster is who belongs to the cluster and where its hosts are: what a host has to
// know of the others to reach them, and to refuse who does not belong. The zero
// Roster knows nobody.
type Roster struct {
	Index uint64 `json:"index"`
	// Members are the cluster's nodes, sorted by ID.
	Members []Member `json:"members"`
	// Removed are nodes whose certificates may still be valid and are refused all the
	// same, sorted.
	Removed []NodeID `json:"removed,omitempty"`
}

// Member is one host as the others know it.
type Member struct {
	ID   NodeID `json:"id"`
	Name string `json:"name"`
	Zone string `json:"zone"`
	// Address is host:port of the host's port between hosts; "" if it has none, or
	// none is known yet.
	Address string `json:"address,omitempty"`
	// Server says that the host takes part in Raft and answers the API, Router that
	// it sends requests to replicas of other hosts.
	Server bool `json:"server,omitempty"`
	Router bool `json:"router,omitempty"`
	// Draining is Node.Draining. It makes the router fail the health checks of load balancers.
	Draining bool `json:"draining,omitempty"`
}

// Member returns the node with the given ID, and whether there is one.
func (r *Roster) Member(id NodeID) (Member, bool) {
	i, ok := slices.BinarySearchFunc(r.Members, id, func(m Member, id NodeID) int { return cmp.Compare(m.ID, id) })
	if !ok {
		return Member{}, false
	}
	return r.Members[i], true
}

// Refuses reports whether a node was removed: nothing that it says counts.
func (r *Roster) Refuses(id NodeID) bool {
	_, removed := slices.BinarySearch(r.Removed, id)
	return removed
}

// Without returns r with nodes removed that it may still know.
func (r *Roster) Without(removed []NodeID) *Roster {
	out := &Roster{Index: r.Index, Removed: slices.Concat(r.Removed, removed)}
	slices.Sort(out.Removed)
	out.Removed = slices.Compact(out.Removed)
	for _, m := range r.Members {
		if !out.Refuses(m.ID) {
			out.Members = append(out.Members, m)
		}
	}
	return out
}

// Servers returns the members that are servers, sorted by ID.
func (r *Roster) Servers() []Member {
	var out []Member
	for _, m := range r.Members {
		if m.Server {
			out = append(out, m)
		}
	}
	return out
}

// Majority is how many of so many servers that vote have to agree, or to hold something
// for it to survive: any two majorities have one in common.
func Majority(voters int) int { return voters/2 + 1 }

// Same reports whether two rosters say the same, whatever their indexes.
func (r *Roster) Same(other *Roster) bool {
	return slices.Equal(r.Members, other.Members) && slices.Equal(r.Removed, other.Removed)
}

// Roster computes who belongs to the cluster at this state.
func (s *State) Roster() *Roster {
	r := &Roster{Index: s.index}
	for n := range s.Nodes() {
		r.Members = append(r.Members, n.Member())
	}
	for x := range s.Removed() {
		r.Removed = append(r.Removed, x.Node)
	}
	return r
}

// Member returns n's entry in the roster.
func (n *Node) Member() Member {
	return Member{ID: n.ID, Name: n.Name, Zone: n.Zone, Address: n.Address, Server: n.Server, Router: n.Router, Draining: n.Draining}
}
