package agent

import (
	"context"
	"io"
	"log/slog"
	"net"

	"paas/agent/upgrade"
	"paas/api/mesh"
	"paas/cluster"
	"paas/identity"
	"paas/router"
)

// Config configures an Agent.
type Config struct {
	// Dir holds the state that the agent needs without a server. It is created with mode 0700 if absent.
	Dir string
	// Data is the host's data directory. It is shown to other processes that try to claim the same cluster on this
	// host.
	Data string
	// Node returns the host's current identity. Its certificate is renewed while the agent runs; its ID and role never
	// change.
	Node    func() *identity.Node
	Cluster cluster.ClusterID
	Name    string // display name; "" means the host name
	Zone    string
	Version string
	Labels  map[string]string
	// Renew stores the host's renewed identity, which Node returns from then on. It is nil if a server in the same
	// process renews the identity.
	Renew func(*identity.Node) error
	// Address is host:port of the node's port between hosts, "" if it has none.
	Address string
	// Listener listens on that port, and is closed by Run. It is nil if a server in the same process owns the port.
	Listener net.Listener
	// CallAddress is the UDP address for rediscovery: the node listens there for hosts that have lost the cluster, and
	// calls from there when it has lost the cluster itself. "" disables both.
	CallAddress string
	// OnPeerAddress is called with the address at which another host was found. It may be nil.
	OnPeerAddress func(id cluster.NodeID, address string)
	// OnDiskUsage is called every two seconds with the usage of the host's file systems. It may be nil.
	OnDiskUsage func([]cluster.Space)
	// SendLogs receives the logs of replicas (CBOR of []logline.Stream) if a server runs on this host. If it is
	// nil, the agent sends them to the nearest server.
	SendLogs func(ctx context.Context, lines []byte) error
	// Removed is called each time a server reports that this node was removed from the cluster. Set it if a server runs
	// on this host: that server decides, and the agent keeps running until Fence. If it is nil, one server's report
	// suffices.
	Removed func()
	// Apps is set if the node runs replicas, and Builds if a server on this host builds images. With neither, the agent
	// needs no Docker and runs only the router.
	Apps, Builds bool
	// Worker runs builds on a node that is no server. It needs Listener, and may be nil.
	Worker BuildWorker
	// EngineUsage measures the Docker Engine of a node that is no server. It may be nil.
	EngineUsage func(context.Context) (mesh.EngineUsage, error)
	// Share is the part of the machine's resources that may be scheduled.
	Share Share
	// Servers are the addresses to dial first, host:port. The roster names more.
	Servers []string
	Router  *RouterConfig // nil: no router here
	// Registry returns the registry from which Docker pulls images, if a server runs on this host. If it is nil, the
	// agent runs a mirror of the servers' registries.
	Registry func() cluster.RegistryEndpoint
	// Upgrader replaces the binary on the leader's order. If it is nil, the node refuses upgrades.
	Upgrader *upgrade.Upgrader
	// OpenArchive opens the archive of an upgrade, if a server runs on this host.
	OpenArchive func(sha256 string) (io.ReadCloser, error)
	// ServerReport describes the server on this host. It is nil if there is none.
	ServerReport *mesh.ServerReport
	// Offer lists further TCP ports of this host that containers and builds may reach.
	Offer []uint16
	// IPv6 gives containers outbound IPv6 while the host has it.
	IPv6 bool
	// Carrier is the command that runs carrier.Serve. Links do not work without it.
	Carrier []string
	Logger  *slog.Logger // nil discards
}

// RouterConfig configures the node's router.
type RouterConfig struct {
	HTTP, HTTPS string
	HTTPSPort   int            // the public port; 0 means the HTTPS listener's
	HTTP3       bool           // also serve HTTP/3, on the UDP port with the same number
	Trusted     router.Proxies // in front of the router
	// PlainLoopback serves private names without TLS on loopback connections.
	PlainLoopback bool
	// PublicIPs are those of cluster.Node.
	PublicIPs []string
	// FloatingHook is the program that routes a cloud's floating IP to this host, or "".
	FloatingHook string
	// Listen opens HTTP and HTTPS; nil means net.Listen.
	Listen func(network, address string) (net.Listener, error)
}
