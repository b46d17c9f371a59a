// Package pairs runs the failover protocol on the leader: it gives the two databases of a service their orders,
// renews the primary's lease, and records the steps that package failover decides on.
package pairs
