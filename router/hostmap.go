package router

import (
	"hash/maphash"
	"maps"
)

const hostShards = 256

// hostMap maps host names to routes. It is split into shards, so that a clone can share those that it does not change.
// A lookup costs little more than in one map; in a radix tree with 100,000 names it takes a microsecond longer.
type hostMap struct {
	seed   maphash.Seed
	shards [hostShards]map[string]*route
	owned  [hostShards]bool // no other hostMap uses the shard
}

// clone returns a copy that may be changed. m must not be changed afterwards.
func (m *hostMap) clone() *hostMap {
	if m == nil {
		return &hostMap{seed: maphash.MakeSeed()}
	}
	return &hostMap{seed: m.seed, shards: m.shards}
}

// get returns the route of host, or nil. m may be nil.
func (m *hostMap) get(host string) *route {
	if m == nil {
		return nil
	}
	return m.shards[maphash.String(m.seed, host)%hostShards][host]
}

// set stores the route of host, or deletes it if rt is nil.
func (m *hostMap) set(host string, rt *route) {
	i := maphash.String(m.seed, host) % hostShards
	if !m.owned[i] {
		shard := make(map[string]*route, len(m.shards[i]))
		maps.Copy(shard, m.shards[i])
		m.shards[i], m.owned[i] = shard, true
	}
	if rt == nil {
		delete(m.shards[i], host)
	} else {
		m.shards[i][host] = rt
	}
}
