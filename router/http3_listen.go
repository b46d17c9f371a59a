package router

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/quic-go/quic-go"
	"github.com/quic-go/quic-go/http3"
)

const (
	// maxPendingHandshakes is the number of concurrent handshakes above which clients must validate their address. That
	// costs them a round trip and stops spoofed senders.
	maxPendingHandshakes = 256
	// altSvcMaxAge is how long browsers remember that HTTP/3 is available, in seconds.
	altSvcMaxAge = 24 * 60 * 60
	// resetFile holds the stateless reset key (RFC 9000, 10.3). With it, a restarted router resets the connections of
	// its predecessor, whose clients would otherwise wait for responses.
	resetFile = "quic.key"
)

// quicPort accepts HTTP/3 connections. quic-go implements QUIC and the framing; requests are handled by the HTTP/2
// code.
type quicPort struct {
	r          *Router
	socket     net.PacketConn
	altSvc     string // the Alt-Svc value that advertises the port (RFC 7838)
	handshakes atomic.Int64
}

// listenHTTP3 opens the UDP port with the number of the HTTPS port. It returns nil if HTTP/3 is disabled.
func (r *Router) listenHTTP3() (*quicPort, error) {
	if !r.config.HTTP3 {
		return nil, nil //nolint:nilnil // it is off
	}
	socket, err := net.ListenPacket("udp", r.secure.Addr().String())
	if err != nil {
		return nil, fmt.Errorf("listen for HTTP/3: %w", err)
	}
	return &quicPort{r: r, socket: socket, altSvc: fmt.Sprintf(`h3=":%s"; ma=%d`, r.publicPort, altSvcMaxAge)}, nil
}

// serve serves requests until ctx ends, and then lets requests in flight finish. The sweeper closes their connections,
// like all others.
func (p *quicPort) serve(ctx context.Context) error {
	if p == nil {
		return nil
	}
	defer p.socket.Close()
	transport := &quic.Transport{Conn: p.socket, ConnContext: p.beginHandshake, StatelessResetKey: p.r.resetKey(),
		VerifySourceAddress: func(net.Addr) bool { return p.handshakes.Load() > maxPendingHandshakes }}
	defer transport.Close()
	limits := p.r.limits
	// 0-RTT stays off, because an observer could replay early data.
	l, err := transport.Listen(http3.ConfigureTLSConfig(p.r.tlsConfig()), &quic.Config{
		HandshakeIdleTimeout: limits.Handshake, MaxIdleTimeout: limits.KeepAlive, MaxIncomingStreams: maxStreams,
		InitialStreamReceiveWindow: streamWindow, MaxStreamReceiveWindow: streamWindow,
		InitialConnectionReceiveWindow: clientWindow, MaxConnectionReceiveWindow: clientWindow})
	if err != nil {
		return fmt.Errorf("listen for HTTP/3: %w", err)
	}
	s := &http3.Server{Handler: http.HandlerFunc(serveStream), ConnContext: p.newConn, Logger: p.r.log,
		// Clients know the QUIC idle timeout: they ping while they wait for a response, and later open a new
		// connection. Connections that only ping get longer.
		MaxHeaderBytes: 2 * maxBlock, ReadHeaderTimeout: limits.Header, IdleTimeout: 2 * limits.KeepAlive}
	stop := context.AfterFunc(ctx, func() { _ = l.Close() })
	defer stop()
	if err := s.ServeListener(l); !errors.Is(err, http.ErrServerClosed) {
		p.r.log.Error("HTTP/3 listener stopped", "err", err)
	}
	<-ctx.Done()
	return s.Shutdown(context.WithoutCancel(ctx))
}

// resetKey reads the key from resetFile, creating it if necessary.
func (r *Router) resetKey() *quic.StatelessResetKey {
	var key quic.StatelessResetKey
	if b, err := r.dir.Read(resetFile); err == nil && len(b) == len(key) {
		copy(key[:], b)
		return &key
	}
	_, _ = rand.Read(key[:]) // never fails
	if err := r.dir.Write(resetFile, key[:]); err != nil {
		r.log.Warn("HTTP/3 reset key not saved: after a crash, clients will wait until they time out", "err", err)
	}
	return &key
}

// quicHandshake is a handshake in progress.
type quicHandshake struct{ over func(met bool) }

type handshakeKey struct{}

// beginHandshake sets a timeout on a handshake. quic-go would wait indefinitely for a certificate.
func (p *quicPort) beginHandshake(ctx context.Context, _ *quic.ClientInfo) (context.Context, error) {
	ctx, cancel := context.WithCancel(ctx)
	late := time.AfterFunc(p.r.limits.Handshake, cancel)
	p.handshakes.Add(1)
	var over atomic.Bool
	g := &quicHandshake{func(met bool) {
		if over.Swap(true) {
			return
		}
		late.Stop()
		p.handshakes.Add(-1)
		if !met {
			p.r.counters.handshakes.Add(1)
		}
	}}
	context.AfterFunc(ctx, func() { g.over(false); cancel() })
	return context.WithValue(ctx, handshakeKey{}, g), nil
}

// appendAltSvc advertises HTTP/3 to an HTTP/1 client, unless the client is behind a proxy and cannot reach this port.
func (s *http1Conn) appendAltSvc(out []byte) []byte {
	if p := s.r.quic; p != nil && s.secure && !s.peer.trusted {
		out = append(append(append(out, "Alt-Svc: "...), p.altSvc...), "\r\n"...)
	}
	return out
}
