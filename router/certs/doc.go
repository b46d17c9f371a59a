// Package certs obtains, stores, renews and serves the router's TLS certificates: from the cluster's edge CA, from
// ACME servers within their rate limits, and from operators' uploads. It requests certificates only for the hosts of
// the route table, and serves them from disk while no server is reachable.
package certs
