package certs

import (
	"context"
	"log/slog"
	"net"
	"net/netip"
	"time"

	"paas/cluster"
	"paas/cluster/routeset"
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
	// Lookup resolves public host names and Dial connects to them, to check a name before its certificate is
	// ordered. They default to the system resolver and TCP.
	Lookup func(ctx context.Context, host string) ([]netip.Addr, error)
	Dial   func(ctx context.Context, network, address string) (net.Conn, error)
	Logger *slog.Logger
}

// Table is an immutable route table. Host names are lower-case.
type Table interface {
	// Source returns the table as the control plane sent it.
	Source() routeset.Set
	// Exact returns the route with exactly this host, which may be a wildcard, or nil.
	Exact(host string) *cluster.Route
	// Match returns the route that serves host, considering wildcards, or nil.
	Match(host string) *cluster.Route
}

// ACMEConfig configures certificates for public host names. If Directory is empty, the cluster's edge CA signs all
// certificates.
type ACMEConfig struct {
	Directory string
	Email     string
	// CA is the PEM root for the TLS of a private ACME server. "" means the system roots.
	CA string
	// KeyID and MACKey (base64url) are the external account binding (RFC 8555, 7.3.4), if the CA requires one.
	KeyID, MACKey string
	// Profile is the ACME profile to order. "" is the CA's default.
	Profile string
	// Second is used while the first CA refuses orders.
	Second FallbackCA
	// Resolver is the DNS server (IP:port) at which names are looked up before certificates
	// are ordered; "" means the host's own.
	Resolver string
	// Cluster identifies this cluster's routers when a host name is checked.
	Cluster cluster.ClusterID
}

// FallbackCA is a fallback CA. It shares the e-mail address, root and resolver of its ACMEConfig. Directory is ""
// if there is none.
type FallbackCA struct{ Directory, KeyID, MACKey string }

// second returns the configuration of the second authority.
func (c ACMEConfig) second() ACMEConfig {
	c.Directory, c.KeyID, c.MACKey = c.Second.Directory, c.Second.KeyID, c.Second.MACKey
	c.Profile, c.Second = "", FallbackCA{}
	return c
}

// Remote is the replicated certificate storage and the edge CA, reached through the agent's session. A missing file is
// fs.ErrNotExist.
type Remote interface {
	LoadFile(ctx context.Context, key string) (value []byte, modified time.Time, err error)
	StoreFile(ctx context.Context, key string, value []byte) error
	DeleteFile(ctx context.Context, key string) error
	ListFiles(ctx context.Context, prefix string) ([]string, error)
	// Lock takes or renews a lease for ttl, and fails with KindConflict if another holder has it. A ttl of 0 releases
	// the lease.
	Lock(ctx context.Context, name, holder string, ttl time.Duration) error
	// SignEdge signs a DER certificate request and returns the PEM chain.
	SignEdge(ctx context.Context, csr []byte) ([]byte, error)
}
