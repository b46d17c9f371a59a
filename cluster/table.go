package cluster

import (
	"iter"
	"slices"

	iradix "github.com/hashicorp/go-immutable-radix/v2"
)

// table is an immutable, sorted map from string keys to shared values. The zero
// table is empty.
//
// All tables share one tree type. The compiler would otherwise instantiate the tree for each value type, in every
// package that imports this one.
type table[K ~string, V any] struct{ tree *iradix.Tree[any] }

func (t table[K, V]) get(k K) (*V, bool) {
	if t.tree == nil {
		return nil, false
	}
	v, ok := t.tree.Get([]byte(k))
	if !ok {
		return nil, false
	}
	return v.(*V), true
}

func (t table[K, V]) len() int {
	if t.tree == nil {
		return 0
	}
	return t.tree.Len()
}

// all yields values in key order.
func (t table[K, V]) all() iter.Seq[*V] { return t.prefix("") }

// prefix yields the values whose keys start with p, in key order.
func (t table[K, V]) prefix(p string) iter.Seq[*V] {
	return func(yield func(*V) bool) {
		if t.tree == nil {
			return
		}
		it := t.tree.Root().Iterator()
		it.SeekPrefix([]byte(p))
		for _, v, ok := it.Next(); ok; _, v, ok = it.Next() {
			if !yield(v.(*V)) {
				return
			}
		}
	}
}

// without yields the values of t that o does not have under the same key.
func (t table[K, V]) without(o table[K, V]) iter.Seq[*V] {
	return func(yield func(*V) bool) {
		if t.tree == nil {
			return
		}
		it := t.tree.Root().Iterator()
		for k, v, ok := it.Next(); ok; k, v, ok = it.Next() {
			if other, there := o.get(K(k)); there && other == v.(*V) {
				continue
			}
			if !yield(v.(*V)) {
				return
			}
		}
	}
}

func (t table[K, V]) set(k K, v *V) table[K, V] {
	tree := t.tree
	if tree == nil {
		tree = iradix.New[any]()
	}
	tree, _, _ = tree.Insert([]byte(k), v)
	return table[K, V]{tree}
}

func (t table[K, V]) del(k K) table[K, V] {
	if t.tree == nil {
		return t
	}
	tree, _, _ := t.tree.Delete([]byte(k))
	return table[K, V]{tree}
}

// Changes lists the parts of the state that differ between two indexes. It holds no values; clients use it as a signal
// to read again.
type Changes struct {
	Index uint64 `json:"index"`
	// Apps lists the apps that changed, sorted.
	Apps []AppName `json:"apps,omitempty"`
	// Cluster is set if something changed that belongs to no app, such as a node, token, user or alert.
	Cluster bool `json:"cluster,omitempty"`
	// All is set if the changes are unknown.
	All bool `json:"all,omitempty"`
}

// Empty reports whether nothing changed that is visible to users.
func (c *Changes) Empty() bool { return len(c.Apps) == 0 && !c.Cluster && !c.All }

// ChangesBetween compares two states. Tables that the states share are skipped.
func ChangesBetween(old, now *State) Changes {
	apps := map[AppName]bool{}
	markChangedApps(old.apps, now.apps, apps, func(a *App) AppName { return a.Name })
	markChangedApps(old.releases, now.releases, apps, func(r *Release) AppName { return r.App })
	markChangedApps(old.builds, now.builds, apps, func(b *Build) AppName { return b.App })
	markChangedApps(old.deployments, now.deployments, apps, func(d *Deployment) AppName { return d.App })
	markChangedApps(old.allocations, now.allocations, apps, func(a *Allocation) AppName { return a.App })
	markChangedApps(old.domains, now.domains, apps, func(d *Domain) AppName { return d.App })
	markChangedApps(old.volumes, now.volumes, apps, func(v *Volume) AppName { return v.App })
	c := Changes{Index: now.index, Cluster: old.settings.FeatureLevel != now.settings.FeatureLevel ||
		!old.settings.BackedUpAt.Equal(now.settings.BackedUpAt) ||
		old.nodes != now.nodes || old.tokens != now.tokens || old.users != now.users || old.provider != now.provider ||
		old.joins != now.joins || old.certificates != now.certificates ||
		old.archives != now.archives || old.drains != now.drains || old.alertRules != now.alertRules ||
		old.alerts != now.alerts ||
		old.alertTargets != now.alertTargets || old.silences != now.silences}
	for name := range apps { // sorted below
		c.Apps = append(c.Apps, name)
	}
	slices.Sort(c.Apps)
	return c
}

// markChangedApps adds to apps the app of every value that is in only one of the two tables.
func markChangedApps[K ~string, V any](old, now table[K, V], apps map[AppName]bool, app func(*V) AppName) {
	if old == now {
		return
	}
	for v := range now.without(old) {
		apps[app(v)] = true
	}
	for v := range old.without(now) {
		apps[app(v)] = true
	}
}

// Mark identifies the version of a part of a State, and is compared in constant time. Equal marks mean that the part
// was not written in between. Different marks do not imply different content.
type Mark struct{ of <-chan struct{} }

// Marks are the marks of whole tables.
type Marks struct {
	Apps, Releases, Allocations, Nodes, Removed, Domains, Volumes, Certificates Mark
	DNSAccount                                                                  *DNSAccount
}

// Marks returns the marks of s's tables.
func (s *State) Marks() Marks {
	return Marks{Apps: s.apps.mark(""), Releases: s.releases.mark(""), Allocations: s.allocations.mark(""),
		Nodes: s.nodes.mark(""), Removed: s.removed.mark(""), Domains: s.domains.mark(""), Volumes: s.volumes.mark(""),
		Certificates: s.certificates.mark(""), DNSAccount: s.dnsAccount}
}

// MarkOf is the mark of an app's allocations.
func (s *State) MarkOf(app AppName) Mark { return s.allocations.mark(string(app) + "/") }

// mark returns the mark of the values whose keys start with p. The tree replaces a changed node and its ancestors, so
// the identity of a node's watch channel identifies its version.
func (t table[K, V]) mark(p string) Mark {
	if t.tree == nil {
		return Mark{}
	}
	return Mark{t.tree.Root().Iterator().SeekPrefixWatch([]byte(p))}
}
