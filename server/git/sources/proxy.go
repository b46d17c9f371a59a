package sources

import (
	"bytes"
	"cmp"
	"context"
	"crypto/subtle"
	"errors"
	"fmt"
	"io"
	"mime"
	"net"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	"paas/server/control/outgoing"
)

const (
	secretHeader = "Paas-Relay"
	refsPath     = "/info/refs"
	refsQuery    = "service=git-upload-pack"
	packPath     = "/git-upload-pack"
	maxRedirects = 5
	// tokenUser is sent with the token of a source that has no user name.
	tokenUser = "x-access-token"
	// maxRequestBytes limits git's list of wanted and known commits.
	maxRequestBytes = 8 << 20
)

// httpProxy forwards the two requests of git's smart HTTP protocol that a fetch needs.
type httpProxy struct {
	*relay
	client *http.Client

	turn sync.Mutex // held during a request
	base string     // the repository's URL after redirects
}

// serveHTTP serves until ctx is done, and closes the listener.
func (r *relay) serveHTTP(ctx context.Context, listener net.Listener) {
	p := &httpProxy{relay: r, base: r.url.String(), client: &http.Client{Transport: r.transport(), CheckRedirect: sameHost}}
	server := &http.Server{Handler: p, ReadHeaderTimeout: 10 * time.Second, BaseContext: func(net.Listener) context.Context { return ctx }}
	context.AfterFunc(ctx, func() { _ = server.Close() })
	_ = server.Serve(listener) // git reports a relay that has stopped
	p.turn.Lock()              // wait for a running request
	defer p.turn.Unlock()
}

// sameHost allows the redirects of a renamed repository and from HTTP to HTTPS, but none that takes the token elsewhere.
func sameHost(r *http.Request, via []*http.Request) error {
	switch {
	case !sameServer(via[len(via)-1].URL, r.URL):
		return fmt.Errorf("it redirects to another server, %s://%s", r.URL.Scheme, r.URL.Host)
	case len(via) > maxRedirects:
		return errors.New("it redirects too often")
	}
	return nil
}

// sameServer reports whether to has the origin of from, or is its upgrade to HTTPS.
func sameServer(from, to *url.URL) bool {
	return sameOrigin(from, to) || from.Scheme == "http" && to.Scheme == "https" && from.Port() == "" && to.Host == from.Host
}

func sameOrigin(a, b *url.URL) bool { return a.Scheme == b.Scheme && a.Host == b.Host }

func (p *httpProxy) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	known := r.Method == http.MethodGet && r.URL.Path == refsPath && r.URL.RawQuery == refsQuery ||
		r.Method == http.MethodPost && r.URL.Path == packPath && r.URL.RawQuery == ""
	if !known || subtle.ConstantTimeCompare([]byte(r.Header.Get(secretHeader)), []byte(p.secret)) != 1 {
		http.Error(w, "forbidden", http.StatusForbidden)
		return
	}
	p.turn.Lock()
	defer p.turn.Unlock()
	resp, err := p.forward(r)
	if err != nil {
		p.fail(err)
		http.Error(w, "the request failed", http.StatusBadGateway)
		return
	}
	defer resp.Body.Close()
	w.Header().Set("Content-Type", resp.Header.Get("Content-Type"))
	if err := p.copyResponse(flushWriter{w}, resp.Body); err != nil && r.Context().Err() == nil {
		p.fail(err)
		panic(http.ErrAbortHandler)
	}
}

// copyResponse copies up to the relay's limit.
func (r *relay) copyResponse(to io.Writer, from io.Reader) error {
	n, err := io.Copy(to, io.LimitReader(from, r.limit+1))
	switch {
	case n > r.limit:
		return r.failure(codeRef).Because("its response is larger than %d MiB", r.limit>>20)
	case err != nil:
		return r.unreachable(err)
	}
	return nil
}

// flushWriter passes on the keep-alive packets of a server that is still preparing a pack.
type flushWriter struct{ http.ResponseWriter }

func (w flushWriter) Write(p []byte) (int, error) {
	n, err := w.ResponseWriter.Write(p)
	if err == nil {
		err = http.NewResponseController(w.ResponseWriter).Flush()
	}
	return n, err
}

// forward sends r to the repository, and returns the response if it is one of the Git protocol.
func (p *httpProxy) forward(r *http.Request) (*http.Response, error) {
	token, err := p.currentToken(r.Context())
	if err != nil {
		return nil, err
	}
	body, err := io.ReadAll(io.LimitReader(r.Body, maxRequestBytes))
	if err != nil {
		return nil, fmt.Errorf("read git's request: %w", err)
	}
	out, err := http.NewRequestWithContext(r.Context(), r.Method, p.base+r.URL.RequestURI(), bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	for _, name := range []string{"Accept", "Content-Type", "Content-Encoding", "Git-Protocol", "User-Agent"} {
		if value := r.Header.Get(name); value != "" {
			out.Header.Set(name, value)
		}
	}
	if token != "" {
		out.SetBasicAuth(cmp.Or(p.username, tokenUser), token.Reveal())
	}
	resp, err := p.client.Do(out)
	if err != nil {
		return nil, p.unreachable(err)
	}
	if err := p.checkResponse(resp); err != nil {
		_ = resp.Body.Close()
		return nil, err
	}
	if base, ok := strings.CutSuffix(resp.Request.URL.String(), refsPath+"?"+refsQuery); ok {
		p.base = base
	}
	return resp, nil
}

func (p *httpProxy) checkResponse(resp *http.Response) error {
	mediaType, _, _ := mime.ParseMediaType(resp.Header.Get("Content-Type"))
	denied, status := p.failure(codeAccess), resp.StatusCode
	refused := status == http.StatusUnauthorized || status == http.StatusForbidden
	switch {
	case status == http.StatusOK && strings.HasPrefix(mediaType, "application/x-git-upload-pack-"):
		return nil
	case status >= 500 || status == http.StatusTooManyRequests:
		return p.unreachable(errors.New("it responded with " + outgoing.Excerpt(resp.Status)))
	case (refused || status == http.StatusNotFound) && p.token == nil:
		return denied.Because("the repository is private or does not exist (HTTP %d)", status).
			WithFlags("check the URL; a private repository needs an access token", "token=-")
	case refused:
		return denied.Because("the server rejected the token (HTTP %d)", status).
			WithHint("check that the token has not expired and may read the repository")
	case status == http.StatusNotFound:
		return denied.Because("the repository does not exist, or the token cannot read it (HTTP 404)").
			WithHint("check the URL and the token's permissions")
	}
	return denied.Because("it is not a Git repository (HTTP %d, content type %.40q)", status, mediaType).
		WithHint("use the repository's clone URL")
}
