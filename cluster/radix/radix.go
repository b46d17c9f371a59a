package radix

import (
	"iter"
	"slices"
	"strings"
)

// Tree maps strings to values that are not nil. The zero Tree is empty. Trees that compare equal have the same
// content. A copy of a Tree is a snapshot: Set and Delete change only the variable that they are given.
//
// Tree has no methods, because the compiler would generate all of them for each instantiation in each package that
// uses one indirectly. For cluster.State, that is thousands of functions per importer.
type Tree[K ~string, V any] struct {
	root *node
	len  int
}

// node is not generic, so that the compiler does not copy the algorithms into every importing package.
type node struct {
	key      string // the common prefix of all keys in the subtree
	value    any    // the pointer stored at key, or nil; a node without one has at least two children
	labels   string // for each child, its first byte after key, in ascending order
	children []*node
}

// Len returns the number of keys.
func Len[K ~string, V any](t Tree[K, V]) int { return t.len }

// Get returns the value of key, or nil and false.
func Get[K ~string, V any](t Tree[K, V], key K) (*V, bool) {
	v, ok := t.root.get(string(key)).(*V)
	return v, ok
}

// Set replaces *t with a tree in which key has the value v. A nil v deletes the key.
func Set[K ~string, V any](t *Tree[K, V], key K, v *V) {
	if v == nil {
		Delete(t, key)
		return
	}
	var added bool
	if t.root, added = t.root.set(string(key), v); added {
		t.len++
	}
}

// Delete replaces *t with a tree without key.
func Delete[K ~string, V any](t *Tree[K, V], key K) {
	if t.root.get(string(key)) != nil {
		t.root, t.len = t.root.delete(string(key)), t.len-1
	}
}

// Values yields all values in key order.
func Values[K ~string, V any](t Tree[K, V]) iter.Seq[*V] { return Prefix(t, "") }

// Prefix yields the values whose keys start with prefix, in key order.
func Prefix[K ~string, V any](t Tree[K, V], prefix string) iter.Seq[*V] {
	return func(yield func(*V) bool) {
		t.root.seek(prefix).walk(func(n *node) bool { return yield(n.value.(*V)) })
	}
}

// From yields the keys that are not less than first, with their values, in key order.
func From[K ~string, V any](t Tree[K, V], first K) iter.Seq2[K, *V] {
	return func(yield func(K, *V) bool) {
		t.root.walkFrom(string(first), func(n *node) bool { return yield(K(n.key), n.value.(*V)) })
	}
}

// Diff yields, in key order, the value in old and the value in t of each key for which they are different pointers.
// The value is nil in the tree that lacks the key.
func Diff[K ~string, V any](old, t Tree[K, V]) iter.Seq2[*V, *V] {
	return func(yield func(*V, *V) bool) {
		diff(old.root, t.root, func(a, b any) bool {
			was, _ := a.(*V)
			now, _ := b.(*V)
			return yield(was, now)
		})
	}
}

// seek returns the subtree of the keys that start with prefix, or nil.
func (n *node) seek(prefix string) *node {
	for n != nil && len(n.key) < len(prefix) {
		i := strings.IndexByte(n.labels, prefix[len(n.key)])
		if i < 0 {
			return nil
		}
		n = n.children[i]
	}
	if n == nil || !strings.HasPrefix(n.key, prefix) {
		return nil
	}
	return n
}

func (n *node) get(key string) any {
	if n = n.seek(key); n == nil || len(n.key) != len(key) {
		return nil
	}
	return n.value
}

func (n *node) set(key string, v any) (_ *node, added bool) {
	if n == nil {
		return &node{key: key, value: v}, true
	}
	c := n.at(commonPrefix(n.key, key))
	depth := len(c.key)
	if depth == len(key) {
		added, c.value = c.value == nil, v
		return &c, added
	}
	i := strings.IndexByte(c.labels, key[depth])
	if i >= 0 {
		c.children = slices.Clone(c.children)
		c.children[i], added = c.children[i].set(key, v)
		return &c, added
	}
	for i = 0; i < len(c.labels) && c.labels[i] < key[depth]; {
		i++
	}
	c.labels = c.labels[:i] + key[depth:depth+1] + c.labels[i:]
	c.children = slices.Concat(c.children[:i], []*node{{key: key, value: v}}, c.children[i:])
	return &c, true
}

// at returns the subtree n as a node whose key has depth bytes: a copy of n, or else a parent with n as its only child.
func (n *node) at(depth int) node {
	if depth == len(n.key) {
		return *n
	}
	return node{key: n.key[:depth], labels: n.key[depth : depth+1], children: []*node{n}}
}

// delete removes a key that exists.
func (n *node) delete(key string) *node {
	c := *n
	if len(key) == len(n.key) {
		c.value = nil
	} else {
		i := strings.IndexByte(n.labels, key[len(n.key)])
		c.children = slices.Clone(n.children)
		if c.children[i] = n.children[i].delete(key); c.children[i] == nil {
			c.labels, c.children = n.labels[:i]+n.labels[i+1:], slices.Delete(c.children, i, i+1)
		}
	}
	switch {
	case c.value != nil || len(c.children) > 1:
		return &c
	case len(c.children) == 1:
		return c.children[0]
	}
	return nil
}

// walk visits the nodes that have a value until visit returns false, and reports whether it reached the end.
func (n *node) walk(visit func(*node) bool) bool {
	if n == nil {
		return true
	}
	if n.value != nil && !visit(n) {
		return false
	}
	for _, child := range n.children {
		if !child.walk(visit) {
			return false
		}
	}
	return true
}

func (n *node) walkFrom(first string, visit func(*node) bool) bool {
	if n == nil || n.key >= first {
		return n.walk(visit)
	}
	if !strings.HasPrefix(first, n.key) {
		return true
	}
	for _, child := range n.children {
		if !child.walkFrom(first, visit) {
			return false
		}
	}
	return true
}

func diff(old, now *node, yield func(was, now any) bool) bool {
	switch {
	case old == now:
		return true
	case old == nil:
		return now.walk(func(n *node) bool { return yield(nil, n.value) })
	case now == nil:
		return old.walk(func(n *node) bool { return yield(n.value, nil) })
	}
	depth := commonPrefix(old.key, now.key)
	a, b := old.at(depth), now.at(depth)
	if a.value != b.value && !yield(a.value, b.value) {
		return false
	}
	for i, j := 0, 0; i < len(a.labels) || j < len(b.labels); {
		var x, y *node
		inOld := j == len(b.labels) || i < len(a.labels) && a.labels[i] <= b.labels[j]
		inNew := i == len(a.labels) || j < len(b.labels) && b.labels[j] <= a.labels[i]
		if inOld {
			x, i = a.children[i], i+1
		}
		if inNew {
			y, j = b.children[j], j+1
		}
		if !diff(x, y, yield) {
			return false
		}
	}
	return true
}

// commonPrefix returns the length of the longest common prefix.
func commonPrefix(a, b string) int {
	n := 0
	for n < len(a) && n < len(b) && a[n] == b[n] {
		n++
	}
	return n
}
