package sources

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	"paas/cluster"
	"paas/cluster/format"
	"paas/server/control/outgoing"
	"paas/server/git"
	"paas/server/git/forge"
)

const (
	dialTimeout  = 10 * time.Second
	listTimeout  = 25 * time.Second
	fetchTimeout = 15 * time.Minute
	// maxFetchBytes is the limit of a push, too.
	maxFetchBytes = 2 << 30
	maxListBytes  = 64 << 20
)

// The codes of errors from a Git server.
const (
	codeUnreachable = "source_unreachable"
	codeAccess      = "source_access"
	codeRef         = "source_ref"
)

// endpoint is a remote repository with the means to connect to it.
type endpoint struct {
	url      *url.URL
	guard    outgoing.Guard
	roots    *x509.CertPool // nil means the host's
	quota    *forge.Quota
	username string
	// token is nil for anonymous access. It is called for each use, because tokens of a GitHub App expire.
	token func(context.Context) (cluster.Redacted, error)
	key   *sshKey // set for ssh:// URLs
}

func (e *endpoint) currentToken(ctx context.Context) (cluster.Redacted, error) {
	if e.token == nil {
		return "", nil
	}
	return e.token(ctx)
}

// transport returns a new transport. It keeps no idle connections, so it needs no cleanup.
func (e *endpoint) transport() http.RoundTripper {
	return e.guard.Transport(&http.Transport{TLSClientConfig: &tls.Config{RootCAs: e.roots}, DisableKeepAlives: true,
		TLSHandshakeTimeout: dialTimeout, ResponseHeaderTimeout: time.Minute}, dialTimeout)
}

func (e *endpoint) client(kind cluster.Forge, token cluster.Redacted) *forge.Client {
	return forge.New(kind, e.webURL(), token, e.transport()).WithQuota(e.quota)
}

// webURL returns the repository's HTTP URL. For an ssh:// URL it assumes HTTPS on the same host.
func (e *endpoint) webURL() *url.URL {
	if e.url.Scheme != "ssh" {
		return e.url
	}
	return &url.URL{Scheme: "https", Host: strings.TrimSuffix(e.url.Host, ":"+e.url.Port()), Path: e.url.Path}
}

func (e *endpoint) failure(code string) *cluster.Error {
	return cluster.Conflict(code, "cannot fetch from %s", e.url)
}

func (e *endpoint) unreachable(err error) *cluster.Error {
	if u, ok := errors.AsType[*url.Error](err); ok {
		err = u.Err
	}
	return e.failure(codeUnreachable).Because("%s", outgoing.Excerpt(outgoing.Explain(err).Error())).
		WithHint("check the URL, and that the servers can reach it")
}

// relay passes the connections of one git process on to an endpoint, and keeps the first error for the user.
type relay struct {
	*endpoint
	// secret keeps other processes of this host from using the relay. git gets it in its environment.
	secret string
	limit  int64 // of a response, in bytes

	mu  sync.Mutex
	err error
}

func (r *relay) fail(err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.err == nil {
		r.err = err
	}
}

// remoteName stands for the endpoint in the arguments of git.
const remoteName = "source"

// run runs a git command that connects to remoteName, and returns its output. env selects the repository.
func (e *endpoint) run(ctx context.Context, repos *git.Repositories, env []string, args ...string) (string, error) {
	r, timeout := &relay{endpoint: e, secret: newID(), limit: maxFetchBytes}, fetchTimeout
	if args[0] == "ls-remote" {
		r.limit, timeout = maxListBytes, listTimeout
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return "", fmt.Errorf("listen for git: %w", err)
	}
	ctx, cancel := context.WithTimeoutCause(ctx, timeout, e.unreachable(fmt.Errorf("it did not finish within %s", timeout)))
	defer cancel()
	serve, scheme, target := r.serveHTTP, "http", "http://"+listener.Addr().String()
	if e.key != nil {
		serve, scheme, target = r.serveSSH, "git", "git://"+listener.Addr().String()+"/"+r.secret
	}
	var served sync.WaitGroup
	served.Go(func() { serve(ctx, listener) })

	settings := []string{"remote." + remoteName + ".url=" + target, "http.extraHeader=" + secretHeader + ": " + r.secret,
		"protocol.version=2", "http.followRedirects=false", "http.lowSpeedLimit=1", "http.lowSpeedTime=60",
		"fetch.unpackLimit=1", "gc.auto=0", "maintenance.auto=false", "fetch.fsckObjects=true",
		"fetch.fsck.zeroPaddedFilemode=ignore", "fetch.fsck.badTimezone=ignore", "fetch.fsck.missingSpaceBeforeDate=ignore"}
	env = append(env, "GIT_ALLOW_PROTOCOL="+scheme, "GIT_CONFIG_PARAMETERS='"+strings.Join(settings, "' '")+"'")
	cmd := repos.Command(ctx, env, args...)
	var stdout, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	err = git.Run(ctx, cmd)
	cause := context.Cause(ctx)
	cancel()
	served.Wait()
	switch {
	case err == nil:
		return stdout.String(), nil
	case cause != nil:
		return "", cause
	case r.err != nil:
		return "", r.err
	}
	return "", e.failure(codeRef).Because("%s", outgoing.Excerpt(format.PlainText(strings.ReplaceAll(stderr.String(), r.secret, ""))))
}
