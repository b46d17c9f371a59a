// Package metrics measures a host and its replicas, scrapes the metrics that apps expose, and serves /metrics on hosts
// without a server. It stores nothing: heartbeats carry the samples to the leader.
package metrics
