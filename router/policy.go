package router

import (
	"cmp"
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"

	"paas/cluster"
	"paas/cluster/format"
	"paas/router/wire"
)

// policy holds an app's timeouts, body limit and response headers. It is immutable, and nil for an app without any.
type policy struct {
	timeout, idle time.Duration // 0 means that of Limits
	maxBodyBytes  int64
	headers       []wire.Field
	names         []string // of headers, in lower case
	private       bool     // shared caches must not store responses
	logAddress    cluster.AddressLogging
}

func newPolicy(t *cluster.TrafficRules) *policy {
	if t == nil || len(t.HTTPSettings()) == 0 && !t.SignIn {
		return nil
	}
	p := &policy{timeout: t.Timeout, idle: t.IdleTimeout, maxBodyBytes: t.MaxBodyBytes, private: t.SignIn, logAddress: t.LogAddress}
	for _, line := range t.Headers {
		name, value, _ := strings.Cut(line, ": ")
		p.headers = append(p.headers, wire.Field{Name: []byte(name), Value: []byte(value), Kind: wire.Plain})
		p.names = append(p.names, strings.ToLower(name))
	}
	return p
}

func (p *policy) loggedAddress(client string) string {
	if p == nil {
		return client
	}
	return p.logAddress.Apply(client)
}

// serverTimeout is the time that the API and the dashboard may take to respond. A change may wait for a backup, or for replicas
// to stop.
const serverTimeout = 10 * time.Minute

// ownTimeout returns the timeout that the app has set, or 0.
func (p *policy) ownTimeout() time.Duration {
	if p == nil {
		return 0
	}
	return p.timeout
}

func (p *policy) firstByteLimit(l *Limits) time.Duration { return cmp.Or(p.ownTimeout(), l.FirstByte) }

func (p *policy) idleLimit(l *Limits) time.Duration {
	if p == nil || p.idle == 0 {
		return l.Idle
	}
	return p.idle
}

// setHeaders sets the app's headers in a final response.
func (p *policy) setHeaders(h *wire.Head) {
	if p == nil || h.Status < http.StatusOK {
		return
	}
	for _, name := range p.names {
		h.Drop(name)
	}
	h.Fields = append(h.Fields, p.headers...)
	if p.private {
		markPrivate(h)
	}
}

// withHeaders adds the app's headers to a response of the router, whose own headers win. Browsers need HSTS on redirects,
// and CORS headers on errors.
func (r *Router) withHeaders(ex *exchange, own [][2]string) [][2]string {
	if ex.policy == nil {
		return own
	}
	all := slices.Clip(own)
	for i, name := range ex.policy.names {
		has := slices.ContainsFunc(own, func(f [2]string) bool { return strings.EqualFold(f[0], name) })
		if !has && !controlsCaches(name) && (name != "strict-transport-security" || !r.plainFor(ex.host)) {
			all = append(all, [2]string{string(ex.policy.headers[i].Name), string(ex.policy.headers[i].Value)})
		}
	}
	return all
}

// controlsCaches reports whether a header, in lower case, can make a browser, proxy or CDN store a response.
func controlsCaches(name string) bool {
	return strings.HasSuffix(name, "cache-control") ||
		slices.Contains([]string{"surrogate-control", "edge-control", "expires", "x-accel-expires"}, name)
}

var failLargeBody = failure{status: http.StatusRequestEntityTooLarge, code: "H-large-body", title: "Request too large",
	advice: "Raise the limit with", run: "paas traffic set --max-body SIZE"}

func (p *policy) refusesBody(length int64) bool {
	return p != nil && p.maxBodyBytes > 0 && length > p.maxBodyBytes
}

func (ex *exchange) largeBody() failure {
	ex.exceeded = "max-body"
	return failLargeBody.because("The request body exceeds the limit of %s.", format.Bytes(ex.policy.maxBodyBytes))
}

// limitBody enforces the limit on a body of unknown length. The replica sees an aborted request, never a shortened one.
func (p *policy) limitBody(to body, progress *progressTimer) body {
	if p == nil || p.maxBodyBytes == 0 {
		return to
	}
	return &limitedBody{body: to, left: p.maxBodyBytes, progress: progress}
}

type limitedBody struct {
	body
	left     int64
	progress *progressTimer
}

var errLargeBody = errors.New("the request body is too large")

func (b *limitedBody) Write(p []byte) (int, error) {
	if b.left -= int64(len(p)); b.left < 0 {
		b.progress.end(endedLargeBody)
		return 0, errLargeBody
	}
	return b.body.Write(p)
}
