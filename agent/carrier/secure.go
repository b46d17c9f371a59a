package carrier

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"time"
)

// handshakeTime leaves the other host time to start its carrier.
const handshakeTime = 10 * time.Second

// secure performs the TLS handshake with the other host's carrier. Each side proves that it has the key derived from
// the secret.
func secure(conn net.Conn, o Order) (*tls.Conn, error) {
	if len(o.Secret) != SecretBytes {
		return nil, fmt.Errorf("the secret has %d bytes", len(o.Secret))
	}
	key := ed25519.NewKeyFromSeed(o.Secret)
	public := key.Public().(ed25519.PublicKey)
	certificate, err := x509.CreateCertificate(rand.Reader, &x509.Certificate{}, &x509.Certificate{}, public, key)
	if err != nil {
		return nil, fmt.Errorf("create certificate: %w", err)
	}
	config := &tls.Config{
		MinVersion: tls.VersionTLS13, Certificates: []tls.Certificate{{Certificate: [][]byte{certificate}, PrivateKey: key}},
		ClientAuth: tls.RequireAnyClientCert, SessionTicketsDisabled: true,
		InsecureSkipVerify: true, // VerifyConnection compares the key in place of a name
		VerifyConnection: func(s tls.ConnectionState) error {
			if len(s.PeerCertificates) == 0 || !public.Equal(s.PeerCertificates[0].PublicKey) {
				return errors.New("the peer does not have the secret")
			}
			return nil
		},
	}
	secured := tls.Client(conn, config)
	if o.Inbound {
		secured = tls.Server(conn, config)
	}
	ctx, cancel := context.WithTimeout(context.Background(), handshakeTime)
	defer cancel()
	return secured, secured.HandshakeContext(ctx)
}

// tunnel is the side of a connection to another host.
type tunnel struct {
	*tls.Conn
	socket *net.TCPConn
}

// CloseWrite also half-closes the socket, because TLS gives up on its close_notify if the reader is slow.
func (t tunnel) CloseWrite() error { return errors.Join(t.Conn.CloseWrite(), t.socket.CloseWrite()) }
