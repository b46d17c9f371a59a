// Package observe collects metrics, logs and the audit trail, replicates them between servers, and serves queries and
// log drains. None of this data passes through Raft.
package observe
