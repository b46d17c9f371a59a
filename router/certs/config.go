package certs

import (
	"context"
	"log/slog"
	"net"
	"net/netip"
	"time"

	"paas/cluster"
	"paas/router/statedir"
)

// Config configures a Manager.
type Config struct {
	Node   cluster.NodeID
	Dir    *statedir.Dir // holds local copies of certificates and keys
	Remote Remote
	ACME   ACMEConfig // the settings until SetACME replaces them
	// Table returns the route table that is being served. Call Refresh after it changes.
	Table func() Table
	// Addrs returns the addresses of the listeners that serve ACME challenges. It is not called before Open.
	Addrs func() (http, https net.Addr)
	// Lookup resolves public host names and Visit connects to them, to check a name before its certificate is
	// ordered. They default to the system resolver and TCP.
	Lookup func(ctx context.Context, host string) ([]netip.Addr, error)
	Visit  func(ctx context.Context, network, address string) (net.Conn, error)
	Logger *slog.Logger
}

// Table is an immutable route table. Host names are lower-case.
type Table interface {
	// Source returns the table as the control plane sent it.
	Source() *cluster.RouteTable
	// Exact returns the route with exactly this host, which may be a wildcard, or nil.
	Exact(host string) *cluster.Route
	// Match returns the route that serves host, considering wildcards, or nil.
	Match(host string) *cluster.Route
}

// ACMEConfig says how public host names get certificates. An empty Directory
// means that every host gets one of the cluster's own edge CA.
type ACMEConfig struct {
	Directory string
	Email     string
	// CA (PEM) signs the directory's own TLS, for private ACME servers; "" means
	// the system's roots.
	CA string
	// KeyID and MACKey (base64url) bind the ACME account to one that the authority knows
	// already (RFC 8555, 7.3.4); "" for authorities that do not ask for it.
	KeyID, MACKey string
	// Profile is the kind of certificate to order, as the authority calls it; "" is its usual one.
	Profile string
	// Second is asked while the first authority takes no orders.
	Second SecondAuthority
	// Resolver is the DNS server (IP:port) at which names are looked up before certificates
	// are ordered; "" means the host's own.
	Resolver string
	// Cluster tells this cluster's routers from others when a host name is followed.
	Cluster cluster.ClusterID
}

// SecondAuthority is a certificate authority beside that of ACMEConfig, whose address, CA and
// resolver hold for it, too. Directory is "" if there is none.
type SecondAuthority struct{ Directory, KeyID, MACKey string }

// second returns the configuration of the second authority.
func (c ACMEConfig) second() ACMEConfig {
	c.Directory, c.KeyID, c.MACKey = c.Second.Directory, c.Second.KeyID, c.Second.MACKey
	c.Profile, c.Second = "", SecondAuthority{}
	return c
}

// Remote is the replicated certificate storage and the edge CA, as the
// agent's session offers them. Absent files are fs.ErrNotExist.
type Remote interface {
	LoadFile(ctx context.Context, key string) (value []byte, modified time.Time, err error)
	StoreFile(ctx context.Context, key string, value []byte) error
	DeleteFile(ctx context.Context, key string) error
	ListFiles(ctx context.Context, prefix string) ([]string, error)
	// Lock takes or renews a lease for ttl; another holder's is KindConflict. A ttl
	// of 0 gives it back.
	Lock(ctx context.Context, name, holder string, ttl time.Duration) error
	// SignEdge signs a certificate request (DER); the answer is the PEM chain.
	SignEdge(ctx context.Context, csr []byte) ([]byte, error)
}
