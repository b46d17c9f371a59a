package cluster

import (
	"iter"
	"maps"
	"slices"

	"paas/cluster/radix"
)

// Diff tells which records differ between two states, in time proportional to their number.
//
// Its iterators yield the old and the new version of each record that was written, in key order. The old version of an
// added record is nil, and so is the new version of a removed one. Both may have the same content: after a snapshot
// was restored, all records count as written.
type Diff struct{ Old, New *State }

// Since returns the difference from old to s. A nil old is an empty state.
func (s *State) Since(old *State) Diff {
	if old == nil {
		old = &State{}
	}
	return Diff{Old: old, New: s}
}

// Apps yields the apps that changed.
func (d Diff) Apps() iter.Seq2[*App, *App] { return radix.Diff(d.Old.apps, d.New.apps) }

// Releases yields the releases that changed.
func (d Diff) Releases() iter.Seq2[*Release, *Release] {
	return radix.Diff(d.Old.releases, d.New.releases)
}

// Builds yields the builds that changed.
func (d Diff) Builds() iter.Seq2[*Build, *Build] { return radix.Diff(d.Old.builds, d.New.builds) }

// Deployments yields the deployments that changed.
func (d Diff) Deployments() iter.Seq2[*Deployment, *Deployment] {
	return radix.Diff(d.Old.deployments, d.New.deployments)
}

// Allocations yields the allocations that changed.
func (d Diff) Allocations() iter.Seq2[*Allocation, *Allocation] {
	return radix.Diff(d.Old.allocations, d.New.allocations)
}

// Nodes yields the nodes that changed.
func (d Diff) Nodes() iter.Seq2[*Node, *Node] { return radix.Diff(d.Old.nodes, d.New.nodes) }

// Domains yields the domains that changed.
func (d Diff) Domains() iter.Seq2[*Domain, *Domain] { return radix.Diff(d.Old.domains, d.New.domains) }

// Volumes yields the volumes that changed.
func (d Diff) Volumes() iter.Seq2[*Volume, *Volume] { return radix.Diff(d.Old.volumes, d.New.volumes) }

// Repositories yields the repositories that changed.
func (d Diff) Repositories() iter.Seq2[*Repository, *Repository] {
	return radix.Diff(d.Old.repositories, d.New.repositories)
}

// Archives yields the archives that changed.
func (d Diff) Archives() iter.Seq2[*Archive, *Archive] {
	return radix.Diff(d.Old.archives, d.New.archives)
}

// VolumesChanged reports whether a volume was written.
func (d Diff) VolumesChanged() bool { return d.Old.volumes != d.New.volumes }

// ArchivesChanged reports whether an archive was written.
func (d Diff) ArchivesChanged() bool { return d.Old.archives != d.New.archives }

// NodesChanged reports whether a node, or the list of removed nodes, was written.
func (d Diff) NodesChanged() bool {
	return d.Old.nodes != d.New.nodes || d.Old.removed != d.New.removed
}

// RosterChanged reports whether the rosters of the two states may differ in more than their index.
func (d Diff) RosterChanged() bool {
	for old, now := range d.Nodes() {
		if old == nil || now == nil || old.Member() != now.Member() {
			return true
		}
	}
	return d.Old.removed != d.New.removed
}

// CertificatesChanged reports whether an uploaded certificate or the DNS account was written.
func (d Diff) CertificatesChanged() bool {
	return d.Old.certificates != d.New.certificates || d.Old.dnsAccount != d.New.dnsAccount
}

// Versions yields the old and the new version of each record in changes, as far as they exist.
func Versions[V any](changes iter.Seq2[*V, *V]) iter.Seq[*V] {
	return func(yield func(*V) bool) {
		for old, now := range changes {
			if old != nil && !yield(old) || now != nil && !yield(now) {
				return
			}
		}
	}
}

// ChangedApps returns the apps of which any record changed, including apps that were removed.
func (d Diff) ChangedApps() map[AppName]bool {
	apps := map[AppName]bool{}
	markApps(apps, d.Apps(), func(a *App) AppName { return a.Name })
	markApps(apps, d.Releases(), func(r *Release) AppName { return r.App })
	markApps(apps, d.Builds(), func(b *Build) AppName { return b.App })
	markApps(apps, d.Deployments(), func(x *Deployment) AppName { return x.App })
	markApps(apps, d.Allocations(), func(a *Allocation) AppName { return a.App })
	markApps(apps, d.Domains(), func(x *Domain) AppName { return x.App })
	markApps(apps, d.Repositories(), func(r *Repository) AppName { return r.App })
	markApps(apps, radix.Diff(d.Old.registryLogins, d.New.registryLogins), func(l *RegistryLogin) AppName { return l.App })
	for v := range Versions(d.Volumes()) {
		apps[v.App] = true
		for _, guest := range v.Guests {
			apps[guest] = true
		}
	}
	delete(apps, "") // a registry login of the cluster
	return apps
}

// AffectedApps returns ChangedApps, and the apps with an allocation on a node that was lost or has returned.
func (d Diff) AffectedApps() map[AppName]bool {
	apps := d.ChangedApps()
	for n := range Versions(d.Nodes()) {
		if d.Old.NodeLost(n.ID) != d.New.NodeLost(n.ID) {
			for _, a := range d.New.AllocationsOn(n.ID) {
				apps[a.App] = true
			}
		}
	}
	return apps
}

func markApps[V any](apps map[AppName]bool, changes iter.Seq2[*V, *V], app func(*V) AppName) {
	for v := range Versions(changes) {
		apps[app(v)] = true
	}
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

// ChangesBetween summarizes the difference of two states for clients. It omits events, which have their own stream,
// and the routers' certificate storage.
func ChangesBetween(old, now *State) Changes {
	d := now.Since(old)
	return Changes{Index: now.index, Apps: slices.Sorted(maps.Keys(d.AffectedApps())), Cluster: d.clusterChanged()}
}

// BaseDomainsChanged reports whether apps have other default host names.
func (d Diff) BaseDomainsChanged() bool {
	return d.Old.settings.Domain != d.New.settings.Domain || !slices.Equal(d.Old.settings.OldDomains, d.New.settings.OldDomains)
}

func (d Diff) clusterChanged() bool {
	a, b := d.Old, d.New
	return a.settings.FeatureLevel != b.settings.FeatureLevel || d.BaseDomainsChanged() ||
		a.settings.PublicURL != b.settings.PublicURL || !maps.Equal(a.settings.Values, b.settings.Values) ||
		!a.settings.BackedUpAt.Equal(b.settings.BackedUpAt) || a.clusterTables != b.clusterTables
}
