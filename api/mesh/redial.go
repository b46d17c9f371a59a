package mesh

import (
	"time"

	"paas/internal/wait"
)

const (
	// redialFirst and redialLimit bound the delay between attempts in a cluster of up to redialNodes nodes.
	redialFirst = 100 * time.Millisecond
	redialLimit = time.Second
	redialNodes = 500
	// MaxRedialDelay bounds it in any cluster.
	MaxRedialDelay = 8 * time.Second
)

// RedialDelay returns the longest time that an agent waits after a number of failed sessions in a row, counted from 1.
// The agent picks a random time in its upper half.
//
// The first retry is quick. Later ones slow down with the cluster's size: all agents reconnect after an election, and a
// leader that gets more handshakes than it can finish before their timeout finishes none.
func RedialDelay(failures, nodes int) time.Duration {
	if failures <= 1 {
		return redialFirst
	}
	delay := wait.Delay(redialFirst, redialLimit, failures)
	return min(max(delay, delay*time.Duration(nodes)/redialNodes), MaxRedialDelay)
}

const (
	slackPerNode = 2 * time.Millisecond
	maxSlack     = 8 * time.Second
)

// Slack returns the time that is added to NodeLease and to the timeouts of sessions in a cluster of the given size. It
// is 0 for up to 500 nodes.
//
// A leader that opens thousands of sessions responds late. If that ended the open ones, their agents would reconnect
// too, and the overload would never end. TCP still detects a dead host after deadAfter.
func Slack(nodes int) time.Duration {
	return min(time.Duration(max(0, nodes-redialNodes))*slackPerNode, maxSlack)
}

// DialTimeout limits an agent's connection to one server, including the TLS handshake. It leaves time for a second
// server within half a lease.
func DialTimeout(nodes int) time.Duration { return (NodeLease + Slack(nodes)) / 4 }

// pingInterval is the time between an agent's pings: a quarter of the lease, in whole heartbeats. A ping and its
// response cost the leader more than a heartbeat does.
func pingInterval(nodes int) time.Duration {
	return ((NodeLease + Slack(nodes)) / 4).Truncate(HeartbeatInterval)
}

// pingTimeout limits an agent's wait for the response to a ping. The rest of the lease is enough to dial another server.
func pingTimeout(nodes int) time.Duration {
	return NodeLease + Slack(nodes) - pingInterval(nodes) - DialTimeout(nodes)
}
