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
	lastEdit uint64 // see LastEdit
	settings Settings

	apps         radix.Tree[AppName, App]
	releases     radix.Tree[string, Release] // app "/" version, zero-padded
	builds       radix.Tree[string, Build]   // app "/" sequence
	deployments  radix.Tree[string, Deployment]
	allocations  radix.Tree[string, Allocation]   // app "/" ID
	allocOwner   radix.Tree[AllocationID, string] // ID → key in allocations
	buildOwner   radix.Tree[BuildID, string]
	deployOwner  radix.Tree[DeploymentID, string]
	domains      radix.Tree[string, Domain] // by Domain.HostPath
	volumes      radix.Tree[string, Volume] // app "/" ID; destroyed ones until their node is rid of them
	events       radix.Tree[string, Event]  // zero-padded index "/" n
	files        radix.Tree[string, File]
	locks        radix.Tree[string, Lock]
	repositories radix.Tree[AppName, Repository]

	clusterTables

	// Secondary indexes. The Put and Remove methods maintain them, so snapshots omit them.
	allocationsByNode radix.Tree[string, Allocation] // node "/" key in allocations
	runs              radix.Tree[string, Allocation] // those with a Run, as in allocations
	activeDeployments radix.Tree[string, Deployment] // those that have not ended, as in deployments
	domainsByApp      radix.Tree[string, Domain]     // app "/" Domain.HostPath
	servers           radix.Tree[NodeID, Node]
	destroyedVolumes  radix.Tree[string, Volume] // as in volumes
	guestVolumes      radix.Tree[string, Volume] // those with guests, as in volumes
}

// clusterTables are the tables whose changes set Changes.Cluster. Two values are equal if no table was written.
type clusterTables struct {
	nodes          radix.Tree[NodeID, Node]
	removed        radix.Tree[NodeID, Removed]
	joins          radix.Tree[TokenID, Join]
	tokens         radix.Tree[TokenID, Token]
	users          radix.Tree[UserName, User]
	certificates   radix.Tree[CertificateID, Certificate]
	catalogs       radix.Tree[CatalogName, Catalog]
	archives       radix.Tree[ArchiveID, Archive]
	projects       radix.Tree[ProjectName, Project]
	drains         radix.Tree[DrainName, Drain]
	tasks          radix.Tree[TaskID, Task]
	destroyedApps  radix.Tree[AppName, DestroyedApp]
	registryLogins radix.Tree[string, RegistryLogin] // app "/" registry

	alertRules   radix.Tree[AlertName, AlertRule] // set by operators; see AlertRules
	alerts       radix.Tree[AlertID, Alert]
	alertTargets radix.Tree[TargetName, AlertTarget]
	silences     radix.Tree[string, Silence] // rule "/" labels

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
	if a, ok := radix.Get(s.apps, name); ok {
		return a, nil
	}
	e := NotFound("app", "no app %s", Quote(string(name)))
	if now := s.CurrentName(name); now != name {
		return nil, e.Because("it was renamed to %s", now).WithHint("use the new name: -a " + string(now))
	}
	var names []string
	for a := range radix.Values(s.apps) {
		names = append(names, string(a.Name))
	}
	return nil, e.WithNearest(string(name), names).WithFix("list them", "paas apps")
}

// LookupApp returns an app, or nil. Unlike App, it does not search for similar names.
func (s *State) LookupApp(name AppName) *App {
	a, _ := radix.Get(s.apps, name)
	return a
}

// Apps yields all apps by name.
func (s *State) Apps() iter.Seq[*App] { return radix.Values(s.apps) }

// Release returns one release of an app, or an Error of KindNotFound.
func (s *State) Release(app AppName, v ReleaseVersion) (*Release, error) {
	if r, ok := radix.Get(s.releases, releaseKey(app, v)); ok {
		return r, nil
	}
	return nil, NotFound("release", "app %s has no release %s", app, v).WithFix("list them", "paas releases -a %s", app)
}

// Releases yields an app's releases, oldest first.
func (s *State) Releases(app AppName) iter.Seq[*Release] {
	return radix.Prefix(s.releases, string(app)+"/")
}

// Build returns a build, or an Error of KindNotFound.
func (s *State) Build(id BuildID) (*Build, error) {
	if k, ok := radix.Get(s.buildOwner, id); ok {
		if b, ok := radix.Get(s.builds, *k); ok {
			return b, nil
		}
	}
	return nil, NotFound("build", "no build %s", Quote(string(id))).WithFix("list them", "paas builds")
}

// Builds yields an app's builds, oldest first.
func (s *State) Builds(app AppName) iter.Seq[*Build] { return radix.Prefix(s.builds, string(app)+"/") }

// Deployment returns a deployment, or an Error of KindNotFound.
func (s *State) Deployment(id DeploymentID) (*Deployment, error) {
	if k, ok := radix.Get(s.deployOwner, id); ok {
		if d, ok := radix.Get(s.deployments, *k); ok {
			return d, nil
		}
	}
	return nil, NotFound("deployment", "no deployment %s", Quote(string(id)))
}

// Deployments yields an app's deployments, oldest first.
func (s *State) Deployments(app AppName) iter.Seq[*Deployment] {
	return radix.Prefix(s.deployments, string(app)+"/")
}

// ActiveDeployment returns the app's deployment that has not ended, or nil.
func (s *State) ActiveDeployment(app AppName) *Deployment {
	var active *Deployment
	for d := range radix.Prefix(s.activeDeployments, string(app)+"/") {
		active = d
	}
	return active
}

// Allocation returns an allocation, or an Error of KindNotFound.
func (s *State) Allocation(id AllocationID) (*Allocation, error) {
	if k, ok := radix.Get(s.allocOwner, id); ok {
		if a, ok := radix.Get(s.allocations, *k); ok {
			return a, nil
		}
	}
	return nil, NotFound("allocation", "no allocation %s", Quote(string(id)))
}

// Allocations yields all allocations, by app, then age.
func (s *State) Allocations() iter.Seq[*Allocation] { return radix.Values(s.allocations) }

// AllocationsOf yields an app's allocations, oldest first.
func (s *State) AllocationsOf(app AppName) iter.Seq[*Allocation] {
	return radix.Prefix(s.allocations, string(app)+"/")
}

// AllocationsOn returns a node's allocations, by app, then age.
func (s *State) AllocationsOn(node NodeID) []*Allocation {
	return slices.Collect(radix.Prefix(s.allocationsByNode, string(node)+"/"))
}

// Node returns a node, or an Error of KindNotFound.
func (s *State) Node(id NodeID) (*Node, error) {
	if n, ok := radix.Get(s.nodes, id); ok {
		return n, nil
	}
	return nil, NotFound("node", "no node %s", Quote(string(id))).WithFix("list them", "paas nodes")
}

// Nodes yields all nodes by ID.
func (s *State) Nodes() iter.Seq[*Node] { return radix.Values(s.nodes) }

// NodeCount returns the number of nodes.
func (s *State) NodeCount() int { return radix.Len(s.nodes) }

// Servers yields the nodes that are servers, by ID.
func (s *State) Servers() iter.Seq[*Node] { return radix.Values(s.servers) }

// Domain returns the domain of a whole host name, or an Error of KindNotFound.
func (s *State) Domain(host Hostname) (*Domain, error) {
	if d, ok := radix.Get(s.domains, string(host)); ok && d.Path == "" {
		return d, nil
	}
	return nil, NotFound("domain", "no domain %s", Quote(string(host))).WithFix("list them", "paas domains")
}

// Domains yields all domains by host name and path.
func (s *State) Domains() iter.Seq[*Domain] { return radix.Values(s.domains) }

// DomainsOf yields an app's domains by host name and path.
func (s *State) DomainsOf(app AppName) iter.Seq[*Domain] {
	return radix.Prefix(s.domainsByApp, string(app)+"/")
}

// Volumes yields all volumes by app, then age, destroyed ones that wait included.
func (s *State) Volumes() iter.Seq[*Volume] { return radix.Values(s.volumes) }

// VolumesOf yields an app's volumes, oldest first, destroyed ones that wait included.
func (s *State) VolumesOf(app AppName) iter.Seq[*Volume] {
	return radix.Prefix(s.volumes, string(app)+"/")
}

// Token returns a token by its public half, or an Error of KindNotFound.
func (s *State) Token(id TokenID) (*Token, error) {
	if t, ok := radix.Get(s.tokens, id); ok {
		return t, nil
	}
	return nil, NotFound("token", "no token %s", Quote(string(id))).WithFix("list them", "paas token list")
}

// Tokens yields all tokens by ID.
func (s *State) Tokens() iter.Seq[*Token] { return radix.Values(s.tokens) }

// EventsSince yields the kept events after index, oldest first.
func (s *State) EventsSince(index uint64) iter.Seq[*Event] {
	return func(yield func(*Event) bool) {
		for _, e := range radix.From(s.events, eventKey(index, 0)) {
			if e.Index > index && !yield(e) {
				return
			}
		}
	}
}

// File returns an entry of the certificate storage.
func (s *State) File(key string) (*File, bool) { return radix.Get(s.files, key) }

// Files yields the entries of the certificate storage whose keys start with prefix.
func (s *State) Files(prefix string) iter.Seq[*File] { return radix.Prefix(s.files, prefix) }

// Lock returns a lease of the certificate storage.
func (s *State) Lock(name string) (*Lock, bool) { return radix.Get(s.locks, name) }

// Locks yields all leases of the certificate storage.
func (s *State) Locks() iter.Seq[*Lock] { return radix.Values(s.locks) }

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
