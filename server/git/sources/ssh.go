package sources

import (
	"bytes"
	"cmp"
	"context"
	"crypto/ed25519"
	"crypto/subtle"
	"errors"
	"io"
	"net"
	"strconv"
	"strings"
	"sync"
	"time"

	"golang.org/x/crypto/ssh"

	"paas/cluster/logline"
	"paas/server/control/outgoing"
)

// sshKey authenticates both ends of an SSH connection.
type sshKey struct {
	seed []byte // of the Ed25519 deploy key
	// host is the server's key in the format of authorized_keys. If it is "", the first connection sets it.
	host string
}

func (k *sshKey) signer() (ssh.Signer, error) {
	if len(k.seed) != ed25519.SeedSize {
		return nil, errors.New("load deploy key: wrong size")
	}
	return ssh.NewSignerFromKey(ed25519.NewKeyFromSeed(k.seed))
}

func authorizedKey(key ssh.PublicKey) string {
	return strings.TrimSpace(string(ssh.MarshalAuthorizedKey(key)))
}

// fingerprint returns the SHA-256 fingerprint of a key in the format of authorized_keys, or "" if it is not valid.
func fingerprint(text string) string {
	key, _, _, _, err := ssh.ParseAuthorizedKey([]byte(text))
	if err != nil {
		return ""
	}
	return ssh.FingerprintSHA256(key)
}

// hostKeyAlgorithms makes a server that has several keys present the pinned one.
func (k *sshKey) hostKeyAlgorithms() []string {
	switch kind, _, _ := strings.Cut(k.host, " "); kind {
	case "":
		return []string{ssh.KeyAlgoED25519, ssh.KeyAlgoECDSA256, ssh.KeyAlgoECDSA384, ssh.KeyAlgoECDSA521,
			ssh.KeyAlgoRSASHA512, ssh.KeyAlgoRSASHA256}
	case ssh.KeyAlgoRSA:
		return []string{ssh.KeyAlgoRSASHA512, ssh.KeyAlgoRSASHA256}
	default:
		return []string{kind}
	}
}

// dialSSH returns a connection that is closed when ctx is done.
func (e *endpoint) dialSSH(ctx context.Context) (*ssh.Client, error) {
	signer, err := e.key.signer()
	if err != nil {
		return nil, err
	}
	address := net.JoinHostPort(e.url.Hostname(), cmp.Or(e.url.Port(), "22"))
	conn, err := e.guard.Dialer(dialTimeout).DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, e.unreachable(err)
	}
	context.AfterFunc(ctx, func() { _ = conn.Close() })
	_ = conn.SetDeadline(time.Now().Add(dialTimeout)) // fails only on a closed connection
	c, channels, requests, err := ssh.NewClientConn(conn, address, &ssh.ClientConfig{User: cmp.Or(e.url.User.Username(), "git"),
		Auth: []ssh.AuthMethod{ssh.PublicKeys(signer)}, HostKeyAlgorithms: e.key.hostKeyAlgorithms(), HostKeyCallback: e.checkHostKey})
	switch {
	case err != nil && strings.Contains(err.Error(), "unable to authenticate"):
		return nil, e.failure(codeAccess).Because("the server does not accept the deploy key").WithHint(e.keyHint())
	case hasCode(err, codeAccess):
		return nil, errors.Unwrap(err)
	case err != nil:
		return nil, e.unreachable(err)
	}
	_ = conn.SetDeadline(time.Time{})
	return ssh.NewClient(c, channels, requests), nil
}

func (e *endpoint) checkHostKey(_ string, _ net.Addr, key ssh.PublicKey) error {
	if e.key.host == "" {
		e.key.host = authorizedKey(key)
	}
	if e.key.host != authorizedKey(key) {
		return e.failure(codeAccess).Because("its host key has changed from %s to %s", fingerprint(e.key.host), ssh.FingerprintSHA256(key)).
			WithHint("if that is expected, remove the source and set it again")
	}
	return nil
}

func (e *endpoint) keyHint() string {
	signer, _ := e.key.signer() // it has been used
	return "add this read-only deploy key to the repository, and try again:\n" + authorizedKey(signer.PublicKey())
}

// serveSSH connects git's own protocol to git-upload-pack on the server. It serves until ctx is done, and closes the
// listener.
func (r *relay) serveSSH(ctx context.Context, listener net.Listener) {
	var all sync.WaitGroup
	defer all.Wait()
	context.AfterFunc(ctx, func() { _ = listener.Close() })
	for {
		conn, err := listener.Accept()
		if err != nil {
			return
		}
		context.AfterFunc(ctx, func() { _ = conn.Close() })
		all.Go(func() {
			defer conn.Close()
			if !r.admit(conn) {
				return
			}
			if err := r.uploadPack(ctx, conn); err != nil && ctx.Err() == nil {
				r.fail(err)
			}
		})
	}
}

// admit reads the first packet of the git:// protocol, whose path must be the relay's secret.
func (r *relay) admit(conn io.Reader) bool {
	var head [4]byte
	if _, err := io.ReadFull(conn, head[:]); err != nil {
		return false
	}
	size, err := strconv.ParseUint(string(head[:]), 16, 16)
	if err != nil || size <= 4 {
		return false
	}
	packet := make([]byte, size-4)
	if _, err := io.ReadFull(conn, packet); err != nil {
		return false
	}
	request, _, _ := bytes.Cut(packet, []byte{0})
	return subtle.ConstantTimeCompare(request, []byte("git-upload-pack /"+r.secret)) == 1
}

// quotedPath returns the repository's path as an argument of an SSH command. cluster.ParseSourceURL allows no quotes.
func (e *endpoint) quotedPath() string {
	if strings.HasPrefix(e.url.Path, "/~") {
		return "'" + e.url.Path[1:] + "'"
	}
	return "'" + e.url.Path + "'"
}

func (r *relay) uploadPack(ctx context.Context, conn net.Conn) error {
	client, err := r.dialSSH(ctx)
	if err != nil {
		return err
	}
	defer client.Close()
	session, err := client.NewSession()
	if err != nil {
		return r.unreachable(err)
	}
	_ = session.Setenv("GIT_PROTOCOL", "version=2") // git falls back to version 0
	var complaint string
	stderr := &logline.Writer{Line: func(line string) { complaint = outgoing.Excerpt(complaint + " " + line) }}
	session.Stdin, session.Stderr = conn, stderr
	stdout, err := session.StdoutPipe()
	if err == nil {
		err = session.Start("git-upload-pack " + r.quotedPath())
	}
	if err != nil {
		return r.unreachable(err)
	}
	if err := r.copyResponse(conn, stdout); err != nil {
		return err
	}
	if _, failed := errors.AsType[*ssh.ExitError](session.Wait()); failed {
		stderr.Flush()
		return r.failure(codeAccess).Because("the server refused: %s", complaint).WithHint(r.keyHint())
	}
	return nil
}
