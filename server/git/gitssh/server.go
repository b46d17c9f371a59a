package gitssh

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"strings"
	"sync"
	"time"

	"golang.org/x/crypto/ssh"

	"paas/cluster"
	"paas/internal/wait"
	"paas/server/control"
)

const (
	// handshakeTimeout includes the time in which a user confirms the host key and types a passphrase.
	handshakeTimeout = time.Minute
	// idleTimeout closes a connection that runs no command.
	idleTimeout = time.Minute
	// maxAuthTries allows for an agent that offers many keys.
	maxAuthTries = 20
	// maxSessions limits the concurrent commands of one connection.
	maxSessions = 10
	// keyExtension names the entry of ssh.Permissions that holds the key's token ID.
	keyExtension = "token"
)

// Config configures a Server.
type Config struct {
	// Listener is nil if this server does not accept SSH. The Server closes it when it stops.
	Listener net.Listener
	// API serves git's routes, and forwards them to the leader.
	API http.Handler
	// Ticket returns a bearer token that authenticates as key, only on git's routes, and expires after life.
	Ticket func(key cluster.TokenID, life time.Duration) (cluster.Redacted, error)
	// RepositoryURL returns the HTTPS URL of an app's repository, for Git LFS.
	RepositoryURL func(cluster.AppName) string
	// Peers asks the other servers for their addresses, and the leader for its position.
	Peers *control.Peering
}

// Server accepts SSH connections, and knows where the cluster's other servers do.
type Server struct {
	*control.Plane
	config Config
	// handshakes counts the connections before authentication by source, and connections those after it by key.
	handshakes, connections *limiter
}

// New returns a Server. It starts nothing.
func New(p *control.Plane, c Config) *Server {
	return &Server{Plane: p, config: c, handshakes: newLimiter(200, 20), connections: newLimiter(500, 50)}
}

// Part returns the loops of the listener, if there is one, and the route by which servers ask for its address. A leader
// without a listener creates the host key when a user adds a key.
func (s *Server) Part() control.Part {
	part := control.Part{Routes: []control.PeerRoute{control.ServerRoute("GET "+addressPath, s.serveAddress)}}
	if s.config.Listener != nil {
		part.Always = []control.Loop{{Name: "ssh", Run: s.accept}}
		part.Leading = []control.Loop{{Name: "ssh host key", Run: s.provideHostKey}}
	}
	return part
}

func (s *Server) accept(ctx context.Context) error {
	var serving sync.WaitGroup
	defer serving.Wait()
	defer s.config.Listener.Close() // the loop may end outside of Accept

	context.AfterFunc(ctx, func() { _ = s.config.Listener.Close() }) // Accept reports it
	wait.Loop(ctx, func() error {
		conn, err := s.config.Listener.Accept()
		if err == nil {
			serving.Go(func() { s.serve(ctx, conn) })
		}
		return err
	}, func(err error) { s.Log.Warn("cannot accept an SSH connection; retrying", "err", err) })
	return nil
}

// serve runs the commands of one connection.
func (s *Server) serve(ctx context.Context, conn net.Conn) {
	var sessions sync.WaitGroup
	defer sessions.Wait()
	ctx, hangUp := context.WithCancel(ctx)
	defer hangUp()
	context.AfterFunc(ctx, func() { _ = conn.Close() }) // nothing more can be sent
	client, channels, requests, err := s.handshake(ctx, conn)
	if err != nil {
		s.Log.Debug("SSH handshake failed", "source", conn.RemoteAddr().String(), "err", err)
		return
	}
	sessions.Go(func() { ssh.DiscardRequests(requests) }) // refuses remote forwarding
	key := client.Permissions.Extensions[keyExtension]
	admitted := s.connections.acquire(key)
	if admitted {
		defer s.connections.release(key)
	}
	idle := newIdleTimer(hangUp)
	defer idle.stop()
	open := newLimiter(maxSessions, maxSessions)
	for c := range channels {
		switch {
		case c.ChannelType() != "session":
			_ = c.Reject(ssh.Prohibited, "paas does not support forwarding") // fails only if the client has left
		case !admitted || !open.acquire(""):
			_ = c.Reject(ssh.ResourceShortage, "too many connections; try again later")
		default:
			sessions.Go(func() {
				defer open.release("")
				x := &session{Server: s, key: cluster.TokenID(key), source: conn.RemoteAddr().String()}
				x.serve(ctx, c, idle)
			})
		}
	}
}

// handshake authenticates a client, within the limits on time and number.
func (s *Server) handshake(ctx context.Context, conn net.Conn) (*ssh.ServerConn, <-chan ssh.NewChannel, <-chan *ssh.Request, error) {
	source := sourceOf(conn.RemoteAddr())
	if !s.handshakes.acquire(source) {
		return nil, nil, nil, errors.New("too many handshakes")
	}
	defer s.handshakes.release(source)
	defer time.AfterFunc(handshakeTimeout, func() { _ = conn.Close() }).Stop() // the handshake reports it
	if err := s.AwaitCaughtUp(ctx); err != nil {
		return nil, nil, nil, err
	}
	s.awaitNewKeys(ctx)
	signer, err := s.signer()
	if err != nil {
		return nil, nil, nil, err
	}
	secure := ssh.SupportedAlgorithms() // the defaults include SHA-1
	config := &ssh.ServerConfig{ServerVersion: "SSH-2.0-paas", MaxAuthTries: maxAuthTries, PublicKeyCallback: s.findKey,
		PublicKeyAuthAlgorithms: secure.PublicKeyAuths,
		Config:                  ssh.Config{KeyExchanges: secure.KeyExchanges, Ciphers: secure.Ciphers, MACs: secure.MACs}}
	config.AddHostKey(signer)
	return ssh.NewServerConn(conn, config)
}

// awaitNewKeys lets a follower learn of a key that was added a moment ago. If the leader does not respond, older keys work.
func (s *Server) awaitNewKeys(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, peerTimeout)
	defer cancel()
	if err := s.CatchUpWithLeader(ctx, s.config.Peers); err != nil {
		s.Log.Debug("cannot catch up with the leader", "err", err)
	}
}

// findKey looks a key up in this server's state, which may lag. The leader checks the key again for each request.
func (s *Server) findKey(_ ssh.ConnMetadata, key ssh.PublicKey) (*ssh.Permissions, error) {
	t := s.Store.State().TokenWithKey(formatKey(key))
	switch {
	case t == nil:
		return nil, errors.New("unknown key")
	case t.Expired(time.Now()):
		return nil, &ssh.BannerError{Err: errors.New("expired key"),
			Message: fmt.Sprintf("The key %s has expired. Add it again: paas keys add\n", t.SSHKey.Fingerprint)}
	}
	return &ssh.Permissions{Extensions: map[string]string{keyExtension: string(t.ID)}}, nil
}

func formatKey(key ssh.PublicKey) string {
	return strings.TrimSpace(string(ssh.MarshalAuthorizedKey(key)))
}
