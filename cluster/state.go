package cluster

import (
	"fmt"
	"iter"
	"slices"
	"strconv"
	"strings"

	"paas/cluster/radix"
)

// State is one consistent view of the cluster at one Raft index. The zero State is an empty cluster that was not
// bootstrapped. All methods are safe for concurrent use; their results are shared and must not be modified.
type State struct {
	index    uint64
	sequence uint64 // last number given to a build, deployment or allocation
	settings Settings

	apps        table[AppName, App]
	releases    table[string, Release] // app "/" version, zero-padded
	builds      table[string, Build]   // app "/" sequence
	deployments table[string, Deployment]
	allocations table[string, Allocation]   // app "/" ID
	allocOwner  table[AllocationID, string] // ID → key in allocations
	buildOwner  table[BuildID, string]
	deployOwner table[DeploymentID, string]
	nodes       table[NodeID, Node]
	domains     table[Hostname, Domain]
	volumes     table[string, Volume] // app "/" ID; destroyed ones until their node is rid of them
	tokens      table[TokenID, Token]
	users       table[UserName, User]
	events      table[string, Event] // zero-padded index "/" n
	files       table[string, File]
	locks       table[string, Lock]
	joins       table[TokenID, Join]
	removed     table[NodeID, Removed]

	certificates table[CertificateID, Certificate]

	repositories table[AppName, Repository]
	archives     table[ArchiveID, Archive]
	drains       table[DrainName, Drain]

	registryLogins table[string, RegistryLogin] // app "/" registry

	alertRules   table[AlertName, AlertRule] // set by operators; see AlertRules
	alerts       table[AlertID, Alert]
	alertTargets table[TargetName, AlertTarget]
	silences     table[string, Silence] // rule "/" labels

	// Secondary indexes. The Put and Remove methods maintain them, so snapshots omit them.
	allocationsByNode table[string, Allocation] // node "/" key in allocations
	domainsByApp      table[string, Domain]     // app "/" host
	servers           table[NodeID, Node]
	destroyedVolumes  table[string, Volume] // as in volumes
	guestVolumes      table[string, Volume] // those with guests, as in volumes

	provider   *Provider       // nil without one
	backups    *BackupSettings // nil until they are needed
	dnsAccount *DNSAccount     // nil without one
	upgrade    *RollingUpgrade // nil before the first one
	hostKey    *HostKey        // nil until it is needed
	gitHubApp  *GitHubApp      // nil without one
}

// Index is the Raft index of the last command in s.
func (s *State) Index() uint64 { return s.index }

// Bootstrapped reports whether the cluster has its settings.
func (s *State) Bootstrapped() bool { return s.settings.ID != "" }

// Settings returns the cluster-wide settings.
func (s *State) Settings() *Settings { return &s.settings }

// App returns an app, or an Error of KindNotFound that names the nearest ones.
func (s *State) App(name AppName) (*App, error) {
	if a, ok := s.apps.get(name); ok {
		return a, nil
	}
	e := NotFound("app", "no app %s", Quote(string(name)))
	if now := s.CurrentName(name); now != name {
		return nil, e.Because("it was renamed to %s", now).WithHint("use the new name: -a " + string(now))
	}
	var names []string
	for a := range s.apps.all() {
		names = append(names, string(a.Name))
	}
	if near := Nearest(string(name), names); len(near) > 0 {
		e = e.Because("nearest: %s", strings.Join(near, ", "))
	}
	return nil, e.WithHint("list them with: paas apps")
}

// LookupApp returns an app, or nil. Unlike App, it does not search for similar names.
func (s *State) LookupApp(name AppName) *App {
	a, _ := s.apps.get(name)
	return a
}

// Apps yields all apps by name.
func (s *State) Apps() iter.Seq[*App] { return s.apps.all() }

// Release returns one release of an app, or an Error of KindNotFound.
func (s *State) Release(app AppName, v ReleaseVersion) (*Release, error) {
	if r, ok := s.releases.get(releaseKey(app, v)); ok {
		return r, nil
	}
	return nil, NotFound("release", "app %s has no release %s", app, v).WithHint("list them with: paas releases -a " + string(app))
}

// Releases yields an app's releases, oldest first.
func (s *State) Releases(app AppName) iter.Seq[*Release] { return s.releases.prefix(string(app) + "/") }

// Build returns a build, or an Error of KindNotFound.
func (s *State) Build(id BuildID) (*Build, error) {
	if k, ok := s.buildOwner.get(id); ok {
		if b, ok := s.builds.get(*k); ok {
			return b, nil
		}
	}
	return nil, NotFound("build", "no build %s", Quote(string(id))).WithHint("list them with: paas builds")
}

// Builds yields an app's builds, oldest first.
func (s *State) Builds(app AppName) iter.Seq[*Build] { return s.builds.prefix(string(app) + "/") }

// Deployment returns a deployment, or an Error of KindNotFound.
func (s *State) Deployment(id DeploymentID) (*Deployment, error) {
	if k, ok := s.deployOwner.get(id); ok {
		if d, ok := s.deployments.get(*k); ok {
			return d, nil
		}
	}
	return nil, NotFound("deployment", "no deployment %s", Quote(string(id)))
}

// Deployments yields an app's deployments, oldest first.
func (s *State) Deployments(app AppName) iter.Seq[*Deployment] {
	return s.deployments.prefix(string(app) + "/")
}

// ActiveDeployment returns the app's deployment that has not ended, or nil.
func (s *State) ActiveDeployment(app AppName) *Deployment {
	var active *Deployment
	for d := range s.Deployments(app) {
		if !d.State.Ended() {
			active = d
		}
	}
	return active
}

// Allocation returns an allocation, or an Error of KindNotFound.
func (s *State) Allocation(id AllocationID) (*Allocation, error) {
	if k, ok := s.allocOwner.get(id); ok {
		if a, ok := s.allocations.get(*k); ok {
			return a, nil
		}
	}
	return nil, NotFound("allocation", "no allocation %s", Quote(string(id)))
}

// Allocations yields all allocations, by app, then age.
func (s *State) Allocations() iter.Seq[*Allocation] { return s.allocations.all() }

// AllocationsOf yields an app's allocations, oldest first.
func (s *State) AllocationsOf(app AppName) iter.Seq[*Allocation] {
	return s.allocations.prefix(string(app) + "/")
}

// AllocationsOn returns a node's allocations, by app, then age.
func (s *State) AllocationsOn(node NodeID) []*Allocation {
	return slices.Collect(s.allocationsByNode.prefix(string(node) + "/"))
}

// Node returns a node, or an Error of KindNotFound.
func (s *State) Node(id NodeID) (*Node, error) {
	if n, ok := s.nodes.get(id); ok {
		return n, nil
	}
	return nil, NotFound("node", "no node %s", Quote(string(id))).WithHint("list them with: paas nodes")
}

// Nodes yields all nodes by ID.
func (s *State) Nodes() iter.Seq[*Node] { return s.nodes.all() }

// NodeCount returns the number of nodes.
func (s *State) NodeCount() int { return s.nodes.len() }

// Servers yields the nodes that are servers, by ID.
func (s *State) Servers() iter.Seq[*Node] { return s.servers.all() }

// Domain returns a domain, or an Error of KindNotFound.
func (s *State) Domain(host Hostname) (*Domain, error) {
	if d, ok := s.domains.get(host); ok {
		return d, nil
	}
	return nil, NotFound("domain", "no domain %s", Quote(string(host))).WithHint("list them with: paas domains")
}

// Domains yields all domains by host name.
func (s *State) Domains() iter.Seq[*Domain] { return s.domains.all() }

// DomainsOf yields an app's domains by host name.
func (s *State) DomainsOf(app AppName) iter.Seq[*Domain] {
	return s.domainsByApp.prefix(string(app) + "/")
}

// Volumes yields all volumes by app, then age, destroyed ones that wait included.
func (s *State) Volumes() iter.Seq[*Volume] { return s.volumes.all() }

// VolumesOf yields an app's volumes, oldest first, destroyed ones that wait included.
func (s *State) VolumesOf(app AppName) iter.Seq[*Volume] { return s.volumes.prefix(string(app) + "/") }

// Token returns a token by its public half, or an Error of KindNotFound.
func (s *State) Token(id TokenID) (*Token, error) {
	if t, ok := s.tokens.get(id); ok {
		return t, nil
	}
	return nil, NotFound("token", "no token %s", Quote(string(id))).WithHint("list them with: paas token list")
}

// Tokens yields all tokens by ID.
func (s *State) Tokens() iter.Seq[*Token] { return s.tokens.all() }

// EventsSince yields the kept events after index, oldest first.
func (s *State) EventsSince(index uint64) iter.Seq[*Event] {
	return func(yield func(*Event) bool) {
		for _, e := range s.events.tree.From(eventKey(index, 0)) {
			if e.Index > index && !yield(e) {
				return
			}
		}
	}
}

// File returns an entry of the certificate storage.
func (s *State) File(key string) (*File, bool) { return s.files.get(key) }

// Files yields the entries of the certificate storage whose keys start with prefix.
func (s *State) Files(prefix string) iter.Seq[*File] { return s.files.prefix(prefix) }

// Lock returns a lease of the certificate storage.
func (s *State) Lock(name string) (*Lock, bool) { return s.locks.get(name) }

// Locks yields all leases of the certificate storage.
func (s *State) Locks() iter.Seq[*Lock] { return s.locks.all() }

func releaseKey(app AppName, v ReleaseVersion) string {
	n := strconv.Itoa(int(v))
	return string(app) + "/" + strings.Repeat("0", max(0, 10-len(n))) + n
}

// eventKey is the key of the nth event of a command.
func eventKey(index uint64, n int) string { return fmt.Sprintf("%020d/%06d", index, n) }

// sequenceKey orders "a-7" before "a-12".
func sequenceKey[ID ~string](app AppName, id ID) string {
	_, n, _ := strings.Cut(string(id), "-")
	return string(app) + "/" + strings.Repeat("0", max(0, 20-len(n))) + n
}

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
