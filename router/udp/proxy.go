package udp

import (
	"cmp"
	"context"
	"log/slog"
	"maps"
	"net"
	"slices"
	"sync"
	"time"

	"paas/cluster"
	"paas/internal/wait"
	"paas/router/tcp"
)

// bindInterval is the time between two attempts to listen on a port that is in use, or on a new address.
const bindInterval = 2 * time.Second

// DialFunc connects to a UDP port of a healthy replica of app on a node. The context limits only the call.
type DialFunc func(ctx context.Context, node cluster.NodeID, app cluster.AppName, port int) (Conn, error)

// Config configures a Proxy.
type Config struct {
	// Host is the address to listen on; "" means all.
	Host string
	Node cluster.NodeID
	Zone string
	// Dial is nil if no replica can be reached.
	Dial DialFunc
	// MaxFlows limits the flows of all ports, as in Table.
	MaxFlows int
	// Changed is called when the result of Unbound changes. It must not block.
	Changed func()
	Logger  *slog.Logger
}

// Proxy serves public UDP ports. It is safe for concurrent use.
type Proxy struct {
	config  Config
	flows   *Table[client]
	changed chan struct{} // wakes Run
	readers sync.WaitGroup

	mu      sync.Mutex
	running bool
	routes  map[int]*portRoute
	sockets map[string]*net.UDPConn // by address
	unbound map[int]string
	called  map[cluster.AppName]bool // since the last call of Called
}

// portRoute is a route with its parsed allowlist. It is immutable.
type portRoute struct {
	cluster.PortRoute
	allowed tcp.Allowlist
}

// New returns a Proxy. It listens only during Run.
func New(c Config) *Proxy {
	return &Proxy{config: c, flows: NewTable[client](c.MaxFlows), changed: make(chan struct{}, 1),
		sockets: map[string]*net.UDPConn{}, called: map[cluster.AppName]bool{}}
}

// Run serves until ctx ends.
func (p *Proxy) Run(ctx context.Context) error {
	defer p.flows.Wait()
	defer p.readers.Wait()
	defer p.update(func() { p.running = false })
	for {
		var again <-chan time.Time
		p.update(func() {
			p.running = true
			if len(p.routes) > 0 {
				again = time.After(bindInterval)
			}
		})
		select {
		case <-ctx.Done():
			return nil
		case <-p.changed:
		case <-again:
		}
	}
}

// SetRoutes replaces the routes. When it returns, the sockets and Unbound match them, and they apply to existing flows.
func (p *Proxy) SetRoutes(routes []cluster.PortRoute) {
	byPort := make(map[int]*portRoute, len(routes))
	for _, r := range routes {
		byPort[r.Public] = &portRoute{r, tcp.ParseAllowlist(r.Allow)}
	}
	p.update(func() { p.routes = byPort })
	wait.Notify(p.changed)
}

// update applies a change under the lock, and makes the sockets match the result.
func (p *Proxy) update(change func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	change()
	wanted, unbound := map[string]bool{}, map[int]string{}
	for port := range p.routes {
		if !p.running {
			break
		}
		addresses, err := listenAddresses(p.config.Host, port)
		for _, address := range addresses {
			wanted[address] = true
			openErr := p.open(address, port)
			err = cmp.Or(err, openErr)
		}
		if err == nil {
			continue
		}
		unbound[port] = err.Error()
		if p.unbound[port] == "" {
			p.config.Logger.Warn("cannot listen on a public UDP port", "port", port, "err", err)
		}
	}
	for address, socket := range p.sockets {
		if !wanted[address] {
			_ = socket.Close() // serve returns
			delete(p.sockets, address)
		}
	}
	if !maps.Equal(unbound, p.unbound) {
		p.unbound = unbound
		p.config.Changed()
	}
}

// open listens on an address, unless the Proxy already does. p.mu must be held.
func (p *Proxy) open(address string, port int) error {
	if p.sockets[address] != nil {
		return nil
	}
	socket, err := listen(context.Background(), address)
	if err == nil {
		p.sockets[address] = socket
		p.readers.Go(func() { p.serve(socket, port) })
	}
	return err
}

// Unbound returns the reason for each port on which the Proxy cannot listen, or nil.
func (p *Proxy) Unbound() map[int]string {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.unbound) == 0 {
		return nil
	}
	return maps.Clone(p.unbound)
}

// Called returns the apps that scale to zero and had a datagram since the last call, sorted.
func (p *Proxy) Called() []cluster.AppName {
	p.mu.Lock()
	defer p.mu.Unlock()
	defer clear(p.called)
	return slices.Sorted(maps.Keys(p.called))
}
