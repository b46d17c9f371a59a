package mesh

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"slices"
	"strconv"
	"sync"

	"paas/cluster"
)

// rosterDelta turns one roster into the next.
type rosterDelta struct {
	Index   uint64
	Put     []cluster.Member `cbor:",omitempty"`
	Left    []cluster.NodeID `cbor:",omitempty"` // sorted
	Removed []cluster.NodeID `cbor:",omitempty"` // all of Roster.Removed
}

func diffRosters(old, now *cluster.Roster) *rosterDelta {
	d := &rosterDelta{Index: now.Index, Removed: now.Removed}
	for _, m := range now.Members {
		if was, _ := old.Member(m.ID); was != m {
			d.Put = append(d.Put, m)
		}
	}
	for _, m := range old.Members {
		if _, stays := now.Member(m.ID); !stays {
			d.Left = append(d.Left, m.ID)
		}
	}
	return d
}

// apply returns the roster that follows old, which it does not modify.
func (d *rosterDelta) apply(old *cluster.Roster) (*cluster.Roster, error) {
	if old == nil {
		return nil, errors.New("a change of the roster came before the roster")
	}
	r := &cluster.Roster{Index: d.Index, Members: old.Members, Removed: d.Removed}
	if len(d.Put)+len(d.Left) == 0 {
		return r, nil
	}
	r.Members = slices.DeleteFunc(slices.Clone(old.Members), func(m cluster.Member) bool {
		_, left := slices.BinarySearch(d.Left, m.ID)
		return left
	})
	for _, m := range d.Put {
		i, found := slices.BinarySearchFunc(r.Members, m, func(a, b cluster.Member) int { return cmp.Compare(a.ID, b.ID) })
		if found {
			r.Members[i] = m
		} else {
			r.Members = slices.Insert(r.Members, i, m)
		}
	}
	return r, nil
}

// rosterDigest identifies the members of a roster. It is nil for a nil roster.
func rosterDigest(r *cluster.Roster) []byte {
	if r == nil {
		return nil
	}
	digest := sha256.New()
	var b []byte
	for i := range r.Members {
		m := &r.Members[i]
		for _, field := range [...]string{string(m.ID), m.Name, m.Zone, m.Address} {
			b = append(binary.AppendUvarint(b, uint64(len(field))), field...)
		}
		b = strconv.AppendBool(strconv.AppendBool(b, m.Server), m.Router)
		if m.Draining { // otherwise the digest is that of released agents
			b = append(b, 'd')
		}
		if len(b) >= 16*sha256.BlockSize { // short writes are slow
			digest.Write(b)
			b = b[:0]
		}
	}
	digest.Write(b)
	return digest.Sum(nil)
}

// rosterCache holds the encodings of the newest roster, which all sessions need at about the same time. The zero value
// is empty.
type rosterCache struct {
	mu      sync.Mutex
	roster  *cluster.Roster
	digest  []byte
	encoded map[*cluster.Roster][]byte // by the roster that the agent has; nil for none
}

// use makes r the cached roster. The caller holds mu.
func (c *rosterCache) use(r *cluster.Roster) {
	if c.roster != r {
		c.roster, c.digest, c.encoded = r, nil, map[*cluster.Roster][]byte{}
	}
}

func (c *rosterCache) hasDigest(r *cluster.Roster, digest []byte) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.use(r)
	if c.digest == nil {
		c.digest = rosterDigest(r)
	}
	return len(digest) > 0 && bytes.Equal(c.digest, digest)
}

// full returns the message with all of r.
func (c *rosterCache) full(r *cluster.Roster) ([]byte, error) { return c.delta(nil, r) }

// delta returns the message that turns old into r.
func (c *rosterCache) delta(old, r *cluster.Roster) (body []byte, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.use(r)
	if c.encoded[old] != nil {
		return c.encoded[old], nil
	}
	m := message{Roster: r}
	if old != nil {
		m = message{RosterDelta: diffRosters(old, r)}
	}
	c.encoded[old], err = Marshal(m)
	return c.encoded[old], err
}
