package cluster

import (
	"iter"

	"paas/cluster/radix"
)

// table is an immutable, sorted map with typed keys and shared values. The zero table is empty. Tables that compare
// equal have the same content.
type table[K ~string, V any] struct{ tree radix.Tree[V] }

func (t table[K, V]) get(k K) (*V, bool) {
	v := t.tree.Get(string(k))
	return v, v != nil
}

func (t table[K, V]) len() int { return t.tree.Len() }

// all yields values in key order.
func (t table[K, V]) all() iter.Seq[*V] { return t.prefix("") }

// prefix yields the values whose keys start with p, in key order.
func (t table[K, V]) prefix(p string) iter.Seq[*V] { return t.tree.Values(p) }

// since yields the old and the new value of each key that was written since old.
func (t table[K, V]) since(old table[K, V]) iter.Seq2[*V, *V] { return t.tree.Diff(old.tree) }

func (t table[K, V]) set(k K, v *V) table[K, V] { return table[K, V]{t.tree.Set(string(k), v)} }

func (t table[K, V]) del(k K) table[K, V] { return table[K, V]{t.tree.Delete(string(k))} }
