package services

import (
	"fmt"
	"slices"
	"strings"

	"paas/cluster"
)

const (
	// PoolExtension is the extension that runs PgBouncer in transaction mode, in the containers of a Postgres service.
	PoolExtension = cluster.PoolExtension
	// PoolPort is the port on which the pool listens.
	PoolPort = 6432
)

// OffersPool reports whether links to this kind can go through a connection pool.
func (r *Recipe) OffersPool() bool {
	_, offers := r.Extensions[PoolExtension]
	return offers
}

// HasPool reports whether the current release of a database runs a connection pool.
func HasPool(st *cluster.State, db *cluster.App) bool {
	release, err := st.Release(db.Name, db.Current)
	return err == nil && db.Service != nil && slices.Contains(ExtensionsOf(*db.Service, release), PoolExtension)
}

// PooledURL returns a URL of the service at host with the port of its pool. Other URLs stay as they are.
func (r *Recipe) PooledURL(url cluster.Redacted, host cluster.Hostname) cluster.Redacted {
	return withPort(url, host, r.Port, PoolPort)
}

// DirectURL is the inverse of PooledURL.
func (r *Recipe) DirectURL(url cluster.Redacted, host cluster.Hostname) cluster.Redacted {
	return withPort(url, host, PoolPort, r.Port)
}

func withPort(url cluster.Redacted, host cluster.Hostname, from, to int) cluster.Redacted {
	next := fmt.Sprintf("@%s:%d/", host, to)
	return cluster.Redacted(strings.NewReplacer(fmt.Sprintf("@%s:%d/", host, from), next, fmt.Sprintf("@%s/", host), next).Replace(url.Reveal()))
}

// poolLimits returns the connections that a pool opens to the server, and the clients that it accepts. The other half
// of the server's connections is for direct links and migrations. postgres/pool.toml has the same numbers.
func (r *Recipe) poolLimits(p Plan) (connections, clients int) {
	return (p.ConnectionLimit() - r.ReservedConnections) / 2, min(20*p.ConnectionLimit(), 10000)
}

// supervisorOf returns the main script of a service. Only that of a service with a pool mentions one, so that the
// releases of all others stay current.
func supervisorOf(s cluster.Service) string {
	if slices.Contains(s.Extensions, PoolExtension) {
		return strings.Replace(supervise, "; start; }", "; start_pool; start; }", 1)
	}
	return supervise
}
