package outgoing

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"time"
)

// Transport is an http.RoundTripper that enforces a Guard. It honors HTTPS_PROXY, HTTP_PROXY and NO_PROXY. The operator
// chose the proxy, so only the final destination is checked. It is safe for concurrent use.
type Transport struct {
	guard           Guard
	direct, proxied *http.Transport
	proxy           func(*http.Request) (*url.URL, error)
}

// Transport returns a guarded Transport with the settings of t, and takes ownership of t. timeout limits dialing.
func (g Guard) Transport(t *http.Transport, timeout time.Duration) *Transport {
	t.TLSClientConfig = t.TLSClientConfig.Clone() // net/http adds ALPN protocols, and the caller may share the config
	t.Proxy, t.DialContext = nil, g.Dialer(timeout).DialContext
	if g.Dial != nil {
		t.DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
			if err := g.check(address); err != nil {
				return nil, err
			}
			return g.Dial(ctx, network, address)
		}
	}
	w := &Transport{guard: g, direct: t, proxied: t.Clone(), proxy: http.ProxyFromEnvironment}
	w.proxied.Proxy = func(r *http.Request) (*url.URL, error) { return w.proxy(r) }
	w.proxied.DialContext = (&net.Dialer{Timeout: timeout, KeepAlive: keepAlive}).DialContext
	return w
}

// CloseIdleConnections closes the idle direct and proxied connections.
func (w *Transport) CloseIdleConnections() {
	w.direct.CloseIdleConnections()
	w.proxied.CloseIdleConnections()
}

// RoundTrip sends r if the guard allows its destination.
func (w *Transport) RoundTrip(r *http.Request) (*http.Response, error) {
	proxy, err := w.proxy(r)
	switch {
	case err != nil:
		err = errors.New("read proxy settings: HTTPS_PROXY or HTTP_PROXY is not a valid URL") // err may contain a password
	case proxy == nil:
		return w.direct.RoundTrip(r)
	default:
		err = w.checkProxied(r.Context(), r.URL)
	}
	if err != nil {
		if r.Body != nil {
			_ = r.Body.Close()
		}
		return nil, err
	}
	return w.proxied.RoundTrip(r)
}

// checkProxied returns an error if the guard blocks the destination of a proxied request.
func (w *Transport) checkProxied(ctx context.Context, to *url.URL) error {
	port := uint64(80)
	if to.Scheme == "https" {
		port = 443
	}
	if p := to.Port(); p != "" {
		var err error
		if port, err = strconv.ParseUint(p, 10, 16); err != nil {
			return fmt.Errorf("read the port to connect to: %w", err)
		}
	}
	return w.guard.CheckHost(ctx, to.Hostname(), uint16(port))
}
