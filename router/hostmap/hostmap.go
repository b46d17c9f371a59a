package hostmap

import (
	"hash/maphash"
	"maps"
)

const shards = 256

// Map maps host names to values. A nil Map is empty and read-only; Clone returns one that can be changed. Get and Clone
// are safe for concurrent use as long as nothing changes the Map.
type Map[V any] struct {
	seed   maphash.Seed
	shards [shards]map[string]*V
	owned  [shards]bool // no other Map uses the shard
}

// Clone returns a copy that may be changed. m must not be changed afterwards.
func (m *Map[V]) Clone() *Map[V] {
	if m == nil {
		return &Map[V]{seed: maphash.MakeSeed()}
	}
	return &Map[V]{seed: m.seed, shards: m.shards}
}

// Get returns the value of host, or nil.
func (m *Map[V]) Get(host string) *V {
	if m == nil {
		return nil
	}
	return m.shards[maphash.String(m.seed, host)%shards][host]
}

// Set stores the value of host, or deletes it if v is nil.
func (m *Map[V]) Set(host string, v *V) {
	i := maphash.String(m.seed, host) % shards
	if !m.owned[i] {
		shard := make(map[string]*V, len(m.shards[i]))
		maps.Copy(shard, m.shards[i])
		m.shards[i], m.owned[i] = shard, true
	}
	if v == nil {
		delete(m.shards[i], host)
	} else {
		m.shards[i][host] = v
	}
}
