package mesh

import (
	"context"
	"slices"
	"time"

	"paas/cluster"
	"paas/cluster/metric"
	"paas/cluster/routeset"
)

// The agent session: ALPN "paas-session/1" over mutual TLS 1.3, multiplexed by
// yamux. The agent dials. The first stream carries CBOR messages both ways for
// as long as the session lives; every other stream is one call.
//
//	agent → server   Hello, then Heartbeat every second, Observed and Router when they change
//	server → agent   Welcome, then Assignments, Routes and Roster when they change
//	server → agent   calls: Logs, Exec, Run
//	agent → server   calls: certificate storage, edge certificates
//
// Both sides are level-triggered: only the newest full set counts, and after a reconnect everything is sent again.
// Within a session, a set is sent as its difference from the previous one; see Encoder.
const (
	ALPNSession = "paas-session/1"
	ALPNRaft    = "paas-raft/1"
	ALPNTunnel  = "paas-tunnel/1"

	// HeartbeatInterval is the time between an agent's heartbeats. A node is down after NodeLease plus Slack without
	// one (docs/operate/cluster.md, "Failure handling").
	HeartbeatInterval = time.Second
	NodeLease         = 4 * time.Second
)

// Hello is an agent's first message.
type Hello struct {
	Node cluster.Node // what the agent reports of its host
	// Observed is everything on the node, so that a new leader starts from facts.
	Observed []Observed
	// Space is how full the node's file systems are, as every heartbeat says it.
	Space []cluster.Space
	// Process is drawn anew by every process, so that two that claim to be one node are
	// told apart; "" in earlier versions.
	Process string
	// Deltas is set if the agent accepts differences instead of full sets. RosterDigest identifies the roster that it
	// has. NewAgentSession sets both; earlier versions send neither.
	Deltas       bool   `cbor:",omitempty"`
	RosterDigest []byte `cbor:",omitempty"`
	// Server is nil if the node is no server, and in earlier versions.
	Server *ServerReport `cbor:",omitempty"`
}

// ServerReport has what a leader must know of each server's configuration, so that it does not matter which one leads.
type ServerReport struct {
	// Listeners are the addresses on which paas listens, as HOST:PORT.
	Listeners []string
	// Flags has the values of the flags that should be the same on all servers, by name.
	Flags map[string]string
}

// Heartbeat is what an agent says of its host once per HeartbeatInterval.
type Heartbeat struct {
	// Space is how full the node's file systems are; nil says nothing of them.
	Space []cluster.Space
	// Fetching are the allocations of whose image more arrived since the last heartbeat.
	Fetching []cluster.AllocationID
	// Usage is what the host measured; nil if there is nothing new.
	Usage *cluster.Usage
	// Readings are what is kept of the host and its apps, every metric.SampleInterval.
	Readings []metric.SampleSet
	// Volumes is set once in each session, and when it has changed. Older agents never send it.
	Volumes *VolumeReport
}

// Welcome is the server's response to Hello. Nodes with a router get another one when the settings change.
type Welcome struct {
	Cluster cluster.ClusterID
	Domain  cluster.Hostname
	ACME    ACMESettings
	// ACMEChosen is set if a user chose ACME. Without it, an empty ACME only means that this server knows none.
	ACMEChosen bool `cbor:",omitempty"`
	// Proxies is the setting trust-proxy. It adds to the node's own flag, or replaces it if ProxiesChosen is set.
	Proxies       string `cbor:",omitempty"`
	ProxiesChosen bool   `cbor:",omitempty"`
	// Floating lists the floating addresses.
	Floating string `cbor:",omitempty"`
}

// ACMESettings say how public host names get certificates. Directory "" means
// none: every host gets an internal one.
type ACMESettings struct {
	Directory string
	Email     string
	// CA (PEM) signs the directory's own TLS, for private ACME servers; "" means the system's roots.
	CA string
	// KeyID and MACKey (base64url) bind the account to one that the authority knows
	// already; "" if it does not ask for that.
	KeyID  string
	MACKey cluster.Redacted
	// Profile is the kind of certificate to order, as the authority calls it; "" is its usual one.
	Profile string
	// Second is asked while the first authority takes no orders; its Directory is "" if there is none.
	Second ACMEAuthority
	// Resolver is the DNS server (IP:port) at which names are looked up before certificates
	// are ordered; "" means each host's own.
	Resolver string
}

// ACMEAuthority is a certificate authority beside the first one.
type ACMEAuthority struct {
	Directory string
	KeyID     string
	MACKey    cluster.Redacted
}

// Observed is one allocation's news. Log holds the last lines of output when it
// failed; it stays in the server's memory and never enters Raft.
type Observed struct {
	ID          cluster.AllocationID
	Observation cluster.Observation
	Log         []string
}

// News is what an agent tells of its node.
type News struct {
	Observed []Observed
	// Gone are volumes of AssignmentSet.Destroyed of which nothing is left on the node.
	Gone []cluster.VolumeID
	// DockerVersion is set if it has changed since Hello. Older servers ignore it.
	DockerVersion string
}

func (n News) empty() bool { return len(n.Observed) == 0 && len(n.Gone) == 0 && n.DockerVersion == "" }

// AssignmentSet is everything a node should have, at one index. What the agent
// has and the set does not name is stopped and removed, but for volumes.
type AssignmentSet struct {
	Index       uint64
	Assignments []Assignment
	// Destroyed are the volumes whose data is to be removed: exactly these, and as soon
	// as nothing uses them. A volume that is named nowhere stays.
	Destroyed []cluster.VolumeID
	// DestroyedRefs identifies them more exactly. Older servers do not send it.
	DestroyedRefs []cluster.VolumeRef `cbor:",omitempty"`
}

// Assignment is an allocation with all that its agent needs to run it.
type Assignment struct {
	ID      cluster.AllocationID
	App     cluster.AppName
	Type    cluster.ProcessType
	Slot    int
	Release cluster.ReleaseVersion
	Desired cluster.DesiredState
	Image   cluster.Image
	Process cluster.Process
	// Born is App.Born, which the node adds to logs and metrics; 0 if an older server sent the assignment.
	Born int64 `cbor:",omitempty"`
	// Mounts are the volumes that its container has, which no other may have meanwhile.
	Mounts []cluster.Mount
	// Env is the release's config and what the platform sets: PORT, PAAS_APP,
	// PAAS_PROCESS, PAAS_INSTANCE, PAAS_RELEASE, DYNO.
	Env map[string]cluster.Redacted
	// Links lead from its container to other apps. Callers are the apps whose links lead to it.
	// Both change while the container runs.
	Links   []Link            `cbor:",omitempty"`
	Callers []cluster.AppName `cbor:",omitempty"`
	// AppID and CallerIDs identify App and the apps among Callers. They are empty if an older server sent the assignment.
	AppID     cluster.AppID   `cbor:",omitempty"`
	CallerIDs []cluster.AppID `cbor:",omitempty"`
	// Database marks the containers of a managed database, which get more CPU and are the last to lose memory.
	Database bool `cbor:",omitempty"`
	// Fenced marks a primary database that has callers and a standby. It changes while the container runs.
	Fenced bool `cbor:",omitempty"`
	// Hosts are the app's host names, for an HTTP health check. They change while the container runs.
	Hosts []cluster.Hostname `cbor:",omitempty"`
	// Hung names a container of the replica that must be replaced, because it does not respond. It changes while the
	// container runs, and only agents of cluster.LevelHangs get it.
	Hung string `cbor:",omitempty"`
	// ReachLocalhost lets the agent relay requests to a server that has opened the process's port only on localhost. It is
	// not set for images of others, which may listen there while they have no password yet.
	ReachLocalhost bool `cbor:",omitempty"`
	// OnlyProxied is set unless a public port leads past the router to the process's port. Adapted is the release's
	// ObservedSettings.Adapt. Both decide about the default variables of a new container.
	OnlyProxied bool `cbor:",omitempty"`
	Adapted     bool `cbor:",omitempty"`
	// CarriesVariables is the release's.
	CarriesVariables bool `cbor:",omitempty"`
	// Mutable names the variables of Env that can change without a release. A running container keeps its values.
	Mutable []string `cbor:",omitempty"`
	// Commit is the release's commit; "" if it has none.
	Commit string `cbor:",omitempty"`
	// Run is nil for a replica. Only agents of cluster.LevelDelivery get runs.
	Run *RunSpec `cbor:",omitempty"`
	// Files are copied into the container before it starts. Only agents of cluster.LevelProjects get them.
	Files []File `cbor:",omitempty"`
	// SameFiles replaces Files in a set in which an earlier assignment has the same release; see AssignmentSet.Add.
	SameFiles bool `cbor:",omitempty"`
	// CopiedDirs contain only Files, and none of the image's. Agents below cluster.LevelMountOptions ignore them.
	CopiedDirs []string `cbor:",omitempty"`
	// Isolated lets the container connect only to its links, and LowPriority makes it yield CPU and memory to all others.
	// Only agents of cluster.LevelRehearsals get them.
	Isolated    bool `cbor:",omitempty"`
	LowPriority bool `cbor:",omitempty"`
	// Kept are links in a container that mounts cluster.KeptDir. WatchFiles is cluster.State.WatchesFiles. Agents below
	// cluster.LevelObservations ignore both.
	Kept       []cluster.KeptPath `cbor:",omitempty"`
	WatchFiles bool               `cbor:",omitempty"`
}

// File is a decrypted cluster.ReleaseFile.
type File struct {
	Path     string
	Mode     uint32
	UID, GID int
	Content  FileContent
}

// FileContent is the secret content of a file. It prints like a cluster.Redacted, but need not be text.
type FileContent []byte

func (FileContent) String() string   { return cluster.Redacted("").String() }
func (FileContent) GoString() string { return cluster.Redacted("").GoString() }

// Add appends an assignment. The files of a release are sent only once, however many replicas it has.
func (s *AssignmentSet) Add(a Assignment) {
	if len(a.Files) > 0 && s.filesOf(&a) != nil {
		a.Files, a.SameFiles = nil, true
	}
	s.Assignments = append(s.Assignments, a)
}

// WithFiles returns a set in which each assignment has its own Files. It does not modify s, which may be nil.
func (s *AssignmentSet) WithFiles() *AssignmentSet {
	if s == nil || !slices.ContainsFunc(s.Assignments, func(a Assignment) bool { return a.SameFiles }) {
		return s
	}
	all := *s
	all.Assignments = slices.Clone(s.Assignments)
	for i := range all.Assignments {
		if a := &all.Assignments[i]; a.SameFiles {
			a.Files, a.SameFiles = s.filesOf(a), false
		}
	}
	return &all
}

func (s *AssignmentSet) filesOf(a *Assignment) []File {
	for i := range s.Assignments {
		if o := &s.Assignments[i]; len(o.Files) > 0 && o.App == a.App && o.Release == a.Release {
			return o.Files
		}
	}
	return nil
}

// RunSpec marks an assignment whose container starts at most once.
type RunSpec struct {
	// Command is the one-off command; nil for a job.
	Command []string `cbor:",omitempty"`
	// Started is set once the node has reported the start, in case it loses its own record.
	Started bool `cbor:",omitempty"`
}

// Instance is the assignment's name for people: "web.3".
func (a *Assignment) Instance() string {
	al := cluster.Allocation{Type: a.Type, Slot: a.Slot}
	return al.Instance()
}

// NodeCalls is what an agent does for its server.
type NodeCalls interface {
	Logs(ctx context.Context, in LogsRequest, send func(LogLine) error) error
	Exec(ctx context.Context, in ExecRequest, t Terminal) (int, error)
	Run(ctx context.Context, in RunRequest, t Terminal) (int, error)
	// Copy carries a tar, Connect a TCP connection; both return 0.
	Copy(ctx context.Context, in CopyRequest, t Terminal) (int, error)
	Connect(ctx context.Context, in ConnectRequest, t Terminal) (int, error)
	// Cache says what the node's router keeps of apps' answers, after it has forgotten some if in says so.
	Cache(ctx context.Context, in CacheRequest) ([]cluster.CacheUse, error)
}

// ServerCalls is what a server does for its agents' routers: the replicated
// certificate storage and the edge CA. Absent files are fs.ErrNotExist on both
// ends of the wire.
type ServerCalls interface {
	LoadFile(ctx context.Context, key string) (value []byte, modified time.Time, err error)
	StoreFile(ctx context.Context, key string, value []byte) error
	DeleteFile(ctx context.Context, key string) error
	ListFiles(ctx context.Context, prefix string) ([]string, error)
	// Lock takes or renews a lease for ttl; another holder's lease is KindConflict.
	// ttl 0 gives it back.
	Lock(ctx context.Context, name, holder string, ttl time.Duration) error
	// SignEdge signs a certificate request (DER) for private host names with the
	// edge CA; the answer is the PEM chain.
	SignEdge(ctx context.Context, csr []byte) ([]byte, error)
}

// NodeEvents is how a server hears its agents. Calls for one node come one at a
// time, in order, but for NodeAlive and NodeDesired, which come beside them. An
// error ends the session; the agent comes back with everything in its Hello.
type NodeEvents interface {
	// NodeJoined begins a session.
	NodeJoined(ctx context.Context, h Hello) (Welcome, error)
	NodeObserved(ctx context.Context, node cluster.NodeID, news News) error
	NodeRouter(ctx context.Context, status cluster.RouterStatus) error
	// NodeAlive hears any message.
	NodeAlive(node cluster.NodeID, says Heartbeat)
	NodeLeft(node cluster.NodeID)
	// NodeDesired blocks until what node should have, serve or know is newer than what
	// it has, and returns it.
	NodeDesired(ctx context.Context, node cluster.NodeID, has Indexes) (Desired, error)
}

// Indexes say how new the sets are that a node has; zero: it has none.
type Indexes struct{ Assignments, Routes, Roster uint64 }

// Desired is a node's news; nil parts did not change.
type Desired struct {
	Assignments *AssignmentSet
	Routes      *routeset.Set
	Roster      *cluster.Roster
}
