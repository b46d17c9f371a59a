package tcp

import (
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"slices"
	"sync"
	"time"

	"paas/cluster"
	"paas/internal/wait"
)

// The timeouts are the same as for links.
const (
	// waitTime limits how long a connection waits for a healthy replica, and wakeTime for one of an app that scales
	// to zero.
	waitTime = 10 * time.Second
	wakeTime = cluster.DefaultBootLimit
	// nodeTime limits the attempt with one node.
	nodeTime = 2 * time.Second
	// roundPause is the delay between two rounds over all nodes.
	roundPause = 200 * time.Millisecond
	// bufferBytes is the buffer size per direction: one TLS record.
	bufferBytes = 16 << 10
)

// connect opens a connection to the nearest healthy replica, and waits a while for one.
func (p *Proxy) connect(ctx context.Context, c *connection) (net.Conn, error) {
	last := errors.New("the app has no replica")
	for began := time.Now(); ; {
		p.mu.Lock()
		route := p.routes[c.port]
		p.mu.Unlock()
		self := cluster.PortNode{ID: p.config.Node, Zone: p.config.Zone}
		for _, node := range NearestFirst(self, route.Nodes, func(n cluster.PortNode) cluster.PortNode { return n }) {
			attempt, cancel := context.WithTimeout(ctx, nodeTime)
			replica, err := p.config.Dial(attempt, node.ID, c.app, c.target)
			cancel()
			last = err
			if err != nil {
				continue
			}
			if p.connected(c, node.ID) {
				return replica, nil
			}
			reset(replica)
			return nil, errors.New("the route has changed")
		}
		limit := waitTime
		if route.Sleeps {
			limit = wakeTime
		}
		if time.Since(began) >= limit || wait.Sleep(ctx, roundPause) != nil {
			return nil, last
		}
	}
}

// connected records the node of c, and reports whether the routes still allow it.
func (p *Proxy) connected(c *connection, node cluster.NodeID) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	c.node = node
	return p.allows(c)
}

// NearestFirst returns a sorted copy of nodes: self, its zone, the rest, and those that are down. Ties are shuffled.
func NearestFirst[N any](self cluster.PortNode, nodes []N, locate func(N) cluster.PortNode) []N {
	distance := func(node N) int {
		switch n := locate(node); {
		case n.ID == self.ID:
			return 0
		case n.Down:
			return 3
		case n.Zone == self.Zone:
			return 1
		}
		return 2
	}
	nodes = slices.Clone(nodes)
	rand.Shuffle(len(nodes), func(i, j int) { nodes[i], nodes[j] = nodes[j], nodes[i] })
	slices.SortStableFunc(nodes, func(a, b N) int { return distance(a) - distance(b) })
	return nodes
}

// relay copies both ways until both sides have stopped sending. If one side breaks or ctx ends, both get a reset.
func relay(ctx context.Context, client, replica net.Conn) {
	defer client.Close()
	defer replica.Close()
	abort := func() {
		reset(client)
		reset(replica)
	}
	defer context.AfterFunc(ctx, abort)()
	var up sync.WaitGroup
	defer up.Wait()
	up.Go(func() {
		if readErr, _ := copyOneWay(replica, client); readErr != nil {
			abort() // after a write error the replica may still have a last message, such as why it refuses the client
		}
	})
	if readErr, writeErr := copyOneWay(client, replica); readErr != nil || writeErr != nil {
		abort()
	}
}

// copyOneWay copies until from stops sending, and passes that on.
func copyOneWay(to, from net.Conn) (readErr, writeErr error) {
	buffer := make([]byte, bufferBytes)
	for {
		n, err := from.Read(buffer)
		if n > 0 {
			if _, err := to.Write(buffer[:n]); err != nil {
				return nil, err
			}
		}
		if errors.Is(err, io.EOF) {
			if half, ok := to.(interface{ CloseWrite() error }); ok {
				return nil, half.CloseWrite()
			}
			return nil, to.Close()
		}
		if err != nil {
			return err, nil
		}
	}
}

// reset closes a connection with a TCP reset, so that its peer cannot mistake that for the end of the data.
func reset(conn net.Conn) {
	if secure, ok := conn.(interface{ NetConn() net.Conn }); ok {
		conn = secure.NetConn()
	}
	if tcp, ok := conn.(interface{ SetLinger(int) error }); ok {
		_ = tcp.SetLinger(0) // fails only on a closed connection
	}
	_ = conn.Close()
}
