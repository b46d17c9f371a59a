package router

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"runtime/debug"
	"strings"
	"sync"
	"time"

	"github.com/mholt/acmez/v3"
	"golang.org/x/sync/errgroup"

	"paas/internal/wait"
	"paas/router/access"
	"paas/router/socket"
)

const (
	// firstRequestTime limits how long a router that ends waits for the handshake of a new connection, and
	// then for its first request. Clients do not repeat a request that failed on a new connection.
	firstRequestTime = 4 * time.Second
	// nextRequestTime limits how long after an answer it waits for the next request. Busy clients thus
	// learn from an answer that the connection ends, and lose no request that is on its way.
	nextRequestTime = 3 * socket.Tick
)

// serve answers on both listeners until ctx ends, then lets requests finish for
// Limits.Shutdown, upgraded connections excepted: those end at once.
func (r *Router) serve(ctx context.Context, plain, secure net.Listener) error {
	base, stop := context.WithCancel(context.WithoutCancel(ctx))
	defer stop()
	handshakes, endHandshakes := context.WithCancel(base)
	defer endHandshakes()
	r.active.Go(func() { r.clock.Run(base, r.replicas.ExpireIdle) })
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error {
		return r.accept(ctx, access.ProxyListener(socket.WrapListener(plain), r.trusted, r.limits.Header), r.servePlain)
	})
	g.Go(func() error {
		return r.acceptTLS(handshakes, access.ProxyListener(socket.WrapListener(secure), r.trusted, r.limits.Header))
	})
	g.Go(func() error { return r.quic.serve(ctx) })
	<-ctx.Done()
	_ = secure.Close()
	_ = plain.Close()
	r.clock.Drain()
	defer time.AfterFunc(min(firstRequestTime, r.limits.Shutdown/2), endHandshakes).Stop()
	defer time.AfterFunc(r.limits.Shutdown, func() { r.clock.Each(socket.Client.Abort) }).Stop()
	err := g.Wait()
	r.clock.Wait(base)
	stop()
	r.active.Wait()
	return err
}

// acceptTLS serves clients of TLS until l is closed and all of them have left. The stack of a
// handshake is large and would stay with an idle connection, so another goroutine goes on after it.
func (r *Router) acceptTLS(ctx context.Context, l net.Listener) error {
	config := r.tlsConfig()
	var clients sync.WaitGroup
	defer clients.Wait()
	return r.accept(ctx, l, func(c net.Conn) { r.handshake(ctx, tls.Server(c, config), &clients) })
}

// accept serves every client in a goroutine of its own, until l is closed.
func (r *Router) accept(ctx context.Context, l net.Listener, serve func(net.Conn)) error {
	var wg sync.WaitGroup
	defer wg.Wait()
	backoff := wait.Backoff{First: 5 * time.Millisecond, Limit: time.Second}
	for {
		c, err := l.Accept()
		if errors.Is(err, net.ErrClosed) {
			return nil
		}
		if err != nil { // out of file descriptors, most likely
			r.log.Warn("connection not accepted", "err", err)
			if wait.Sleep(ctx, backoff.Next()) != nil {
				return nil
			}
			continue
		}
		backoff.Reset()
		wg.Go(func() { serve(c) })
	}
}

// handshake ends with the connection served by a goroutine of clients, or closed.
func (r *Router) handshake(ctx context.Context, c *tls.Conn, clients *sync.WaitGroup) {
	if err := r.handshakes.complete(ctx, c, r.limits.Handshake); err != nil {
		r.counters.handshakes.Add(1)
		r.log.Debug("handshake failed", "remote", c.RemoteAddr().String(), "err", err)
		_ = c.Close()
		return
	}
	s := c.ConnectionState()
	sni := strings.ToLower(s.ServerName)
	switch s.NegotiatedProtocol {
	case acmez.ACMETLS1Protocol:
		_ = c.Close() // the handshake was the answer
	case "h2":
		clients.Go(func() { r.serveHTTP2(c, sni) })
	default:
		clients.Go(func() { r.serveSecure(c, sni) })
	}
}

// listen binds an address for clients.
func (c *Config) listen(address string) (net.Listener, error) {
	open := c.Listen
	if open == nil {
		open = net.Listen
	}
	l, err := open("tcp", address)
	if err != nil {
		return nil, err
	}
	return socket.LimitUnsent(l), nil
}

// tlsConfig configures the handshakes with clients.
func (r *Router) tlsConfig() *tls.Config {
	return &tls.Config{
		GetConfigForClient: r.handshakes.wait,
		MinVersion:         tls.VersionTLS12,
		NextProtos:         []string{"h2", "http/1.1", "http/1.0", acmez.ACMETLS1Protocol},
		GetCertificate:     r.certs.GetCertificate,
	}
}

// recoverPanic is deferred by what works for one client. A fault of the router's own ends that client's
// connection, as it does in net/http's servers, and not the apps of the whole host.
func (r *Router) recoverPanic(c net.Conn) {
	if fault := recover(); fault != nil {
		r.log.Error("router panic; connection closed", "fault", fault, "stack", string(debug.Stack()))
		if c != nil { // over HTTP/3 only the stream ends
			_ = c.SetDeadline(socket.PastDeadline())
		}
	}
}
