package gateway

import (
	"context"
	"net/netip"
	"sync"
	"time"

	"paas/cluster"
	"paas/router/udp"
)

// recheckTime is how long a flow relies on a check. Docker needs longer to pass an address to another container.
const recheckTime = 50 * time.Millisecond

// occupant is the container that has an address. The zero value stands for none.
type occupant struct {
	id         string
	allocation cluster.AllocationID
}

// occupantOf is cheap enough for each datagram. A TCP connection ends with its container, but a flow would continue
// with the next one that gets the address.
func (g *Gateway) occupantOf(address netip.Addr) occupant {
	c := &g.callers
	c.mu.Lock()
	lookUp := c.occupants[address]
	if lookUp == nil {
		lookUp = cached(func() occupant {
			ctx, cancel := context.WithTimeout(context.Background(), waitTime) // many flows share the result
			defer cancel()
			container, _ := g.containerAt(ctx, address) // an unknown container gets no datagrams
			return occupant{container.ID, container.Allocation}
		})
		c.occupants[address] = lookUp
	}
	c.mu.Unlock()
	return lookUp()
}

// cached returns a function that reuses the result of compute for recheckTime. It is safe for concurrent use.
func cached[T any](compute func() T) func() T {
	var mu sync.Mutex
	var result T
	var computed time.Time
	return func() T {
		mu.Lock()
		defer mu.Unlock()
		if time.Since(computed) >= recheckTime {
			result, computed = compute(), time.Now()
		}
		return result
	}
}

// guardedConn passes datagrams in either direction only while allowed reports true.
type guardedConn struct {
	udp.Conn
	allowed func() bool
}

func (c guardedConn) Send(datagram []byte) error {
	if !c.allowed() {
		return udp.ErrStale
	}
	return c.Conn.Send(datagram)
}

func (c guardedConn) Receive() ([]byte, error) {
	datagram, err := c.Conn.Receive()
	if err == nil && !c.allowed() {
		return nil, udp.ErrStale
	}
	return datagram, err
}
