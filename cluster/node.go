package cluster

import (
	"net/netip"
	"slices"
	"strings"
	"time"
)

// Node is one host.
type Node struct {
	ID        NodeID    `json:"id"`
	Name      string    `json:"name"` // host name, for display
	Zone      string    `json:"zone"`
	CreatedAt time.Time `json:"created_at"`

	// Server, Router and Apps are the node's roles. Apps is false with --no-apps.
	Server bool `json:"server,omitempty"`
	Router bool `json:"router,omitempty"`
	Apps   bool `json:"apps"`

	// Cordoned prevents new allocations, and Draining also moves existing ones. Operators write both, and
	// OperatorLabels, which override Labels of the same key.
	Cordoned       bool              `json:"cordoned,omitempty"`
	Draining       bool              `json:"draining,omitempty"`
	OperatorLabels map[string]string `json:"operator_labels,omitempty"`

	// State is the leader's judgement; StateAt is when it last changed.
	State   NodeState `json:"state"`
	StateAt time.Time `json:"state_at"`

	// Restart is set during a planned restart of paas on the node.
	Restart *PlannedRestart `json:"restart,omitempty"`

	// The node's agent reports the following fields when its session begins.
	Address       string            `json:"address"` // host:port of the port between hosts
	Labels        map[string]string `json:"labels,omitempty"`
	Arch          string            `json:"arch"` // GOARCH
	Version       string            `json:"version"`
	FeatureLevel  int               `json:"feature_level,omitempty"` // of its program, see the constant
	DockerVersion string            `json:"docker_version,omitempty"`
	MemoryBytes   int64             `json:"memory_bytes"` // capacity for allocations
	CPUMilli      int64             `json:"cpu_milli"`
}

// Schedule returns the scheduling mode of n.
func (n *Node) Schedule() NodeSchedule {
	switch {
	case n.Draining:
		return ScheduleDraining
	case n.Cordoned:
		return ScheduleCordoned
	}
	return ScheduleOpen
}

// Schedulable reports whether new allocations may go to n.
func (n *Node) Schedulable() bool {
	return n.Apps && n.State == NodeUp && !n.Cordoned && !n.Draining
}

// FeatureLevel is this program's: it rises with every version that brings commands
// or fields which older ones do not know, or that applies commands in another way.
const FeatureLevel = 4

// LevelRecovery is the feature level of the commands and fields that protect and recover data: adoption of volumes,
// scheduled backups of the state, and failover settings.
const LevelRecovery = 4

// Settings are the cluster-wide settings. They are written at bootstrap, and only operators change them later.
type Settings struct {
	ID        ClusterID `json:"id"`
	Domain    Hostname  `json:"domain"` // apps live at NAME.DOMAIN; "localhost" is allowed here
	CreatedAt time.Time `json:"created_at"`
	// CACertificate (PEM) signs nodes and the API; EdgeCACertificate signs private
	// host names that the router serves. Their keys are sealed.
	CACertificate     string `json:"ca_certificate"`
	CAKey             Secret `json:"ca_key"`
	EdgeCACertificate string `json:"edge_ca_certificate"`
	EdgeCAKey         Secret `json:"edge_ca_key"`
	// FeatureLevel gates new command types: it rises only when all servers know them.
	// 0 means 1.
	FeatureLevel int `json:"feature_level"`
	// BackedUpAt is the time of the newest backup; zero without one.
	BackedUpAt time.Time `json:"backed_up_at,omitzero"`
}

// Host returns the app's default host name.
func (s *Settings) Host(app AppName) Hostname {
	return Hostname(string(app) + "." + string(s.Domain))
}

// HostKey is the SSH host key that all servers share.
type HostKey struct {
	// PublicKey is in the format of authorized_keys.
	PublicKey string `json:"public_key"`
	// Seed is the Ed25519 private key of RFC 8032.
	Seed Secret `json:"seed"`
}

// HostKey returns the cluster's SSH host key, or nil before it is first needed.
func (s *State) HostKey() *HostKey { return s.hostKey }

// PutHostKey replaces the SSH host key.
func (d *Draft) PutHostKey(k *HostKey) { d.s.hostKey = k }

// Event is an entry of the audit log. Every command that makes a change visible to users records one.
type Event struct {
	Index  uint64    `json:"index"` // Raft index: the SSE event id
	At     time.Time `json:"at"`
	Actor  string    `json:"actor"`  // user or token name, "scheduler", "agent NAME", "paas"
	Action string    `json:"action"` // "app.created", "release.created", "deployment.failed", "config.set", …
	App    AppName   `json:"app,omitempty"`
	Target string    `json:"target,omitempty"` // "v7", "web.3", "shop.example.com"
	Text   string    `json:"text"`             // one line for users; never a secret
	// Before and After are the old and the new value, if they are short.
	Before string `json:"before,omitempty"`
	After  string `json:"after,omitempty"`
	// Source is the client's address, and Request the ID of its request, as in the response and the log. Both are "" if
	// no request caused the change.
	Source  string `json:"source,omitempty"`
	Request string `json:"request,omitempty"`
}

// File is an entry of the replicated certificate storage.
type File struct {
	Key        string    `json:"key"`
	Value      Secret    `json:"value"`
	ModifiedAt time.Time `json:"modified_at"`
}

// Lock is a lease in the replicated certificate storage.
type Lock struct {
	Name      string    `json:"name"`
	Holder    string    `json:"holder"`
	ExpiresAt time.Time `json:"expires_at"`
}

// RouteTable is the configuration of the routers: a pure function of a State.
type RouteTable struct {
	Index uint64 `json:"index"`
	// Domain is the cluster's own; "" in tables of older servers.
	Domain Hostname `json:"domain,omitempty"`
	// Routes is sorted by host.
	Routes []Route `json:"routes"`
	// Pages holds the HTML pages of apps that have one of their own for maintenance.
	Pages map[AppName]string `json:"pages,omitempty"`
	// Ports is sorted by public port.
	Ports []PortRoute `json:"ports,omitempty"`
}

// Route sends one host name to an app's web replicas. A wildcard stands for the names one
// label below its parent that have no route of their own.
type Route struct {
	Host      Hostname   `json:"host"`
	App       AppName    `json:"app"`
	Upstreams []Upstream `json:"upstreams,omitempty"` // sorted by allocation; empty: no healthy replica
	// Port is Domain.Port. The addresses of Upstreams have it already.
	Port int `json:"port,omitempty"`
	// Born is App.Born; 0 if an older server sent the route.
	Born int64 `json:"born,omitempty"`
	// Edition identifies the app's current release, whose responses may be cached while no replica runs; 0 means none.
	Edition int64 `json:"edition,omitempty"`
	// Static is set if all upstreams are static sites. Routers then cache their files without an opt-in.
	Static bool `json:"static,omitempty"`
	// Internal asks for a certificate of the cluster's own edge CA instead of ACME.
	Internal bool `json:"internal"`
	// Certificate is the uploaded one to serve; "": the router gets one itself.
	Certificate CertificateID `json:"certificate,omitempty"`
	// Ends is set if nothing renews Certificate. The router obtains its own, and serves this one until it expires.
	Ends bool `json:"ends,omitempty"`
	// Traffic are the app's rules, and PasswordHash belongs to their User; nil: none.
	Traffic      *TrafficRules `json:"traffic,omitempty"`
	PasswordHash string        `json:"password_hash,omitempty"`
	// Idle is set if no web replica is desired: the app is scaled to zero, or was never deployed.
	Idle bool `json:"idle,omitempty"`
	// Redirect is the host name to which requests are redirected; "" routes them to App.
	Redirect Hostname `json:"redirect,omitempty"`
	// Maintenance is set if requests get a maintenance page: the table's page for App, or else the router's default.
	Maintenance bool `json:"maintenance,omitempty"`
	// NoIndex asks search engines not to index the responses.
	NoIndex bool `json:"no_index,omitempty"`
	// Stopped is set if the app's web processes were stopped.
	Stopped bool `json:"stopped,omitempty"`
	// Wakes is set if a waiting request will get a replica: the app is asleep, or its replicas are starting.
	Wakes bool `json:"wakes,omitempty"`
	// Grows is set if additional replicas are starting, so that a request may be served sooner if it waits briefly.
	Grows bool `json:"grows,omitempty"`
	// Canary is the part of Upstreams that get a fixed share of the requests; nil without one.
	Canary *RouteCanary `json:"canary,omitempty"`
}

// Upstream is one healthy replica.
type Upstream struct {
	Allocation AllocationID `json:"allocation"`
	Instance   string       `json:"instance"` // "web.3"
	Node       NodeID       `json:"node"`
	Zone       string       `json:"zone"`
	Address    string       `json:"address"` // host:port on Node
	Protocol   Protocol     `json:"protocol,omitempty"`
	// Edition identifies the replica's release; 0 means unknown, as in tables of older servers.
	Edition int64 `json:"edition,omitempty"`
	// Server is set if the upstream is the API and the dashboard of the server on Node, not a replica.
	Server bool `json:"server,omitempty"`
	// Restarting is set while paas restarts on Node. The replica runs, but routers on other nodes cannot reach it.
	Restarting bool `json:"restarting,omitempty"`
}

// RouterStatus is a router's latest acknowledgement. It is kept in the leader's memory, never in Raft.
type RouterStatus struct {
	Node NodeID `json:"node"`
	// Index of the table that every new request meets.
	Index uint64 `json:"index"`
	// InFlight counts requests and upgraded connections per allocation that is in
	// no table any more but still has some.
	InFlight map[AllocationID]int `json:"in_flight,omitempty"`
	// Silent has the time since which each of these allocations has accepted connections but sent no response. The
	// router uses them only if there is no other.
	Silent map[AllocationID]time.Time `json:"silent,omitempty"`
	// Waiting are the apps of which the router holds requests until a replica serves,
	// sorted.
	Waiting []AppName `json:"waiting,omitempty"`
	// Unbound has the reason for each public port on which the router cannot listen.
	Unbound map[int]string `json:"unbound,omitempty"`
}

// ParseAddress checks that s is IP:port or host:port with a port in range.
func ParseAddress(field, s string) (netip.AddrPort, error) {
	ap, err := netip.ParseAddrPort(s)
	if err != nil {
		return netip.AddrPort{}, Invalid(field, "%s %s is not a valid address", field, quote(s)).WithHint("an address looks like 127.0.0.1:8080")
	}
	return ap, nil
}

// MinNodePrefix is the minimum length of a unique ID prefix that identifies a node.
const MinNodePrefix = 4

// FindNode returns a node by its ID, its name, or a prefix of its ID. The error for an ambiguous name or prefix lists
// the candidates.
func (s *State) FindNode(ref string) (*Node, error) {
	if n, ok := s.nodes.get(NodeID(ref)); ok {
		return n, nil
	}
	var named, begun []*Node
	var names []string
	for n := range s.nodes.all() {
		names = append(names, n.Name)
		if n.Name == ref {
			named = append(named, n)
		}
		if len(ref) >= MinNodePrefix && strings.HasPrefix(string(n.ID), ref) {
			begun = append(begun, n)
		}
	}
	found := named
	if len(found) == 0 {
		found = begun
	}
	switch len(found) {
	case 1:
		return found[0], nil
	case 0:
		e := NotFound("node", "no node %s", quote(ref))
		if near := Nearest(ref, names); len(near) > 0 {
			e = e.Because("nearest: %s", strings.Join(near, ", "))
		}
		return nil, e.WithHint("list them with: paas nodes")
	}
	var which []string
	for _, n := range found {
		which = append(which, n.Name+" is "+string(n.ID))
	}
	slices.Sort(which)
	return nil, Conflict("node_ambiguous", "node name %s matches %d nodes", quote(ref), len(found)).
		Because("%s", strings.Join(which, ", ")).WithHint("use the node's ID instead")
}
