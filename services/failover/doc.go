// Package failover decides about the two databases of a service with a standby: their orders, the length of the
// primary's lease, and when the standby takes over. Everything here is a pure function of the pair's record, the
// members' responses and the time. Package server/data/pairs runs it; ../DESIGN.md explains the protocol.
package failover
