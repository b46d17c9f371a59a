package tcp

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"net"
	"slices"
	"strconv"
	"sync"
	"time"

	"paas/cluster"
	"paas/internal/wait"
)

const (
	// bindInterval is the time between two attempts to listen on a port that is in use.
	bindInterval = 2 * time.Second
	// acceptPause follows a failed accept, which usually means that the process has no file descriptors left.
	acceptPause = 100 * time.Millisecond
)

// DialFunc connects to a port of a healthy replica of app on a node. The result must have a CloseWrite method.
type DialFunc func(ctx context.Context, node cluster.NodeID, app cluster.AppName, port int) (net.Conn, error)

// Config configures a Proxy.
type Config struct {
	// Host is the address to listen on; "" means all.
	Host string
	Node cluster.NodeID
	Zone string
	Dial DialFunc
	// MaxConns limits the connections of all ports, as in Limiter. One client address may have 1/8 of them per app.
	MaxConns int
	// Listen is nil for net.Listen.
	Listen func(network, address string) (net.Listener, error)
	// Changed is called when the result of Unbound changes. It must not block.
	Changed func()
	Logger  *slog.Logger
}

// Proxy serves public ports. It is safe for concurrent use.
type Proxy struct {
	config  Config
	retry   chan struct{} // wakes Run when a port is unbound
	work    sync.WaitGroup
	limiter *Limiter

	mu        sync.Mutex
	running   bool
	routes    map[int]portRoute
	listeners map[int]net.Listener
	unbound   map[int]string
	conns     map[*connection]struct{}
	counts    map[quota]int
	called    map[cluster.AppName]bool // since the last call of Called
}

// portRoute is a route with its parsed allowlist.
type portRoute struct {
	cluster.PortRoute
	allowed Allowlist
}

// New returns a Proxy. It listens only during Run.
func New(c Config) *Proxy {
	if c.Listen == nil {
		c.Listen = net.Listen
	}
	return &Proxy{config: c, retry: make(chan struct{}, 1), limiter: NewLimiter(c.MaxConns),
		listeners: map[int]net.Listener{}, conns: map[*connection]struct{}{},
		counts: map[quota]int{}, called: map[cluster.AppName]bool{}}
}

// Run serves until ctx ends, and then resets all connections.
func (p *Proxy) Run(ctx context.Context) error {
	defer p.work.Wait()
	defer p.update(func() { p.running = false })
	for {
		var again <-chan time.Time
		p.update(func() { p.running = true })
		if len(p.Unbound()) > 0 {
			again = time.After(bindInterval)
		}
		select {
		case <-ctx.Done():
			return nil
		case <-p.retry:
		case <-again:
		}
	}
}

// SetRoutes replaces the routes. When it returns, the listeners and Unbound match them, and the connections that they
// do not allow are being reset.
func (p *Proxy) SetRoutes(routes []cluster.PortRoute) {
	byPort := make(map[int]portRoute, len(routes))
	for _, r := range routes {
		byPort[r.Public] = portRoute{r, ParseAllowlist(r.Allow)}
	}
	p.update(func() { p.routes = byPort })
}

// update applies a change under the lock, and makes listeners and connections match the result.
func (p *Proxy) update(change func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	change()
	for c := range p.conns {
		if !p.allows(c) {
			c.cancel()
		}
	}
	for port, l := range p.listeners {
		if _, wanted := p.routes[port]; !wanted || !p.running {
			_ = l.Close() // accept returns
			delete(p.listeners, port)
		}
	}
	unbound := map[int]string{}
	for port := range p.routes {
		if p.listeners[port] != nil || !p.running {
			continue
		}
		if err := p.listen(port); err != nil {
			unbound[port] = err.Error()
			if p.unbound[port] == "" {
				p.config.Logger.Warn("cannot listen on a public port", "port", port, "err", err)
			}
		}
	}
	if !maps.Equal(unbound, p.unbound) {
		p.unbound = unbound
		wait.Notify(p.retry)
		p.config.Changed()
	}
}

// listen opens a port. p.mu must be held.
func (p *Proxy) listen(port int) error {
	l, err := p.config.Listen("tcp", net.JoinHostPort(p.config.Host, strconv.Itoa(port)))
	if err != nil {
		return err
	}
	p.listeners[port] = l
	p.work.Go(func() {
		for {
			client, err := l.Accept()
			switch {
			case errors.Is(err, net.ErrClosed):
				return
			case err != nil:
				time.Sleep(acceptPause)
			default:
				p.accept(port, client)
			}
		}
	})
	return nil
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

// Called returns the apps that scale to zero and had a connection since the last call, sorted.
func (p *Proxy) Called() []cluster.AppName {
	p.mu.Lock()
	defer p.mu.Unlock()
	for c := range p.conns {
		if p.routes[c.port].Sleeps {
			p.called[c.app] = true
		}
	}
	defer clear(p.called)
	return slices.Sorted(maps.Keys(p.called))
}
