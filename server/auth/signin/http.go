package signin

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"time"

	"paas/cluster"
	"paas/server/control/outgoing"
)

const (
	// requestTimeout limits each request to a provider, including connecting.
	requestTimeout = 8 * time.Second
	// maxResponseBytes limits the body of a provider's response.
	maxResponseBytes = 1 << 20
)

// NewHTTPClient returns a client for one provider. It follows no redirects, so that the client secret goes only to the
// endpoints that the provider has published.
func NewHTTPClient(ca string, guard outgoing.Guard) (*http.Client, error) {
	trust := &tls.Config{MinVersion: tls.VersionTLS12}
	if ca != "" {
		trust.RootCAs = x509.NewCertPool()
		if !trust.RootCAs.AppendCertsFromPEM([]byte(ca)) {
			return nil, errors.New("read the identity provider's CA: no certificate found")
		}
	}
	return &http.Client{
		Timeout:       requestTimeout,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		Transport: strictTransport{guard.Transport(&http.Transport{TLSClientConfig: trust, ForceAttemptHTTP2: true,
			DisableKeepAlives:      true,
			MaxResponseHeaderBytes: 64 << 10}, requestTimeout)},
	}, nil
}

// strictTransport rejects URLs without TLS and truncates oversized responses.
type strictTransport struct{ next http.RoundTripper }

// RoundTrip sends r if its URL is secure.
func (t strictTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	if !cluster.SecureURL(r.URL) {
		return nil, fmt.Errorf("%s does not use HTTPS", r.URL.Redacted())
	}
	resp, err := t.next.RoundTrip(r)
	if err != nil {
		return nil, err
	}
	resp.Body = struct {
		io.Reader
		io.Closer
	}{io.LimitReader(resp.Body, maxResponseBytes), resp.Body}
	return resp, nil
}

// providerError returns the error for a provider that is unreachable or sends an invalid response.
func providerError(ctx context.Context, name string, err error) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	what, why := "%s did not respond as an identity provider", err
	if in := (*url.Error)(nil); errors.As(err, &in) {
		what, why = "%s is not responding", in.Err
	}
	return cluster.Errorf(cluster.KindUnavailable, "provider", what, name).
		Because("%s", outgoing.Excerpt(outgoing.Explain(why).Error())).Wrap(err)
}
