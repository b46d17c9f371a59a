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
	// maxShaking is the number of handshakes under way from which on clients must show that their
	// address is theirs. That costs them a round trip, and forged senders get no further.
	maxShaking = 256
	// offerFor is the time in seconds for which browsers remember that HTTP/3 is spoken here.
	offerFor = 24 * 60 * 60
	// resetFile holds the key with which a router that was killed can say, once it runs again, that a
	// connection is no more (RFC 9000, 10.3). Clients would wait for its answers otherwise.
	resetFile = "quic.key"
)

// quicPort takes the connections of clients that speak HTTP/3. quic-go speaks QUIC and reads and
// writes frames; what becomes of a request is decided where it is for HTTP/2.
type quicPort struct {
	r       *Router
	socket  net.PacketConn
	offer   string // value of Alt-Svc (RFC 7838), by which browsers learn of the port
	shaking atomic.Int64
}

// listen3 opens the UDP port that has the number of the HTTPS port; nil if HTTP/3 is not wanted.
func (r *Router) listen3() (*quicPort, error) {
	if !r.config.HTTP3 {
		return nil, nil //nolint:nilnil // it is off
	}
	socket, err := net.ListenPacket("udp", r.secure.Addr().String())
	if err != nil {
		return nil, fmt.Errorf("listen for HTTP/3: %w", err)
	}
	return &quicPort{r: r, socket: socket, offer: fmt.Sprintf(`h3=":%s"; ma=%d`, r.publicPort, offerFor)}, nil
}

// serve answers requests until ctx ends, then lets those under way finish: the sweeper ends their
// connections, as it ends all others.
func (p *quicPort) serve(ctx context.Context) error {
	if p == nil {
		return nil
	}
	defer p.socket.Close()
	transport := &quic.Transport{Conn: p.socket, ConnContext: p.greet, StatelessResetKey: p.r.resetKey(),
		VerifySourceAddress: func(net.Addr) bool { return p.shaking.Load() > maxShaking }}
	defer transport.Close()
	limits := p.r.limits
	// 0-RTT stays off: what comes with it could be sent again by anybody who saw it.
	l, err := transport.Listen(http3.ConfigureTLSConfig(p.r.tlsConfig()), &quic.Config{
		HandshakeIdleTimeout: limits.Handshake, MaxIdleTimeout: limits.KeepAlive, MaxIncomingStreams: maxStreams,
		InitialStreamReceiveWindow: streamWindow, MaxStreamReceiveWindow: streamWindow,
		InitialConnectionReceiveWindow: clientWindow, MaxConnectionReceiveWindow: clientWindow})
	if err != nil {
		return fmt.Errorf("listen for HTTP/3: %w", err)
	}
	s := &http3.Server{Handler: http.HandlerFunc(serveStream), ConnContext: p.meet, Logger: p.r.log,
		// Clients know when a silent connection ends: they ping while they wait for an answer, and use
		// another one later. Those that only ping have longer.
		MaxHeaderBytes: 2 * maxBlock, ReadHeaderTimeout: limits.Header, IdleTimeout: 2 * limits.KeepAlive}
	stop := context.AfterFunc(ctx, func() { _ = l.Close() })
	defer stop()
	if err := s.ServeListener(l); !errors.Is(err, http.ErrServerClosed) {
		p.r.log.Error("HTTP/3 is not answered any more", "err", err)
	}
	<-ctx.Done()
	return s.Shutdown(context.WithoutCancel(ctx))
}

// resetKey reads the key of resetFile, and makes it if there is none.
func (r *Router) resetKey() *quic.StatelessResetKey {
	var key quic.StatelessResetKey
	if b, err := r.dir.Read(resetFile); err == nil && len(b) == len(key) {
		copy(key[:], b)
		return &key
	}
	_, _ = rand.Read(key[:]) // never fails
	if err := r.dir.Write(resetFile, key[:]); err != nil {
		r.log.Warn("key for HTTP/3 not kept: after a crash clients wait for answers that do not come", "err", err)
	}
	return &key
}

// greeting is a handshake under way.
type greeting struct{ over func(met bool) }

type greetingKey struct{}

// greet bounds a handshake: quic-go would wait for a certificate for as long as it takes.
func (p *quicPort) greet(ctx context.Context, _ *quic.ClientInfo) (context.Context, error) {
	ctx, cancel := context.WithCancel(ctx)
	late := time.AfterFunc(p.r.limits.Handshake, cancel)
	p.shaking.Add(1)
	var over atomic.Bool
	g := &greeting{func(met bool) {
		if over.Swap(true) {
			return
		}
		late.Stop()
		if p.shaking.Add(-1); !met {
			p.r.counters.handshakes.Add(1)
		}
	}}
	context.AfterFunc(ctx, func() { g.over(false); cancel() })
	return context.WithValue(ctx, greetingKey{}, g), nil
}

// offer3 tells a client over HTTP/1 that HTTP/3 is spoken here, too. Clients of a proxy in front do not
// reach this port.
func (s *client1) offer3(out []byte) []byte {
	if p := s.r.quic; p != nil && s.secure && !s.peer.trusted {
		out = append(append(append(out, "Alt-Svc: "...), p.offer...), "\r\n"...)
	}
	return out
}
