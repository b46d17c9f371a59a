package rest

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"net"
	"net/http"
	"time"

	"github.com/labstack/echo/v4"
)

type requestIDKey struct{}

// RequestID returns the ID of the request that ctx belongs to; "" outside of one.
func RequestID(ctx context.Context) string {
	id, _ := ctx.Value(requestIDKey{}).(string)
	return id
}

func withRequestID(ctx context.Context, id string) context.Context {
	return context.WithValue(ctx, requestIDKey{}, id)
}

// WithRequest returns a context for work that continues a request. The audit log shows id and address for its changes.
func WithRequest(ctx context.Context, id, address string) context.Context {
	return withAddress(withRequestID(ctx, id), address)
}

type addressKey struct{}

// Address returns the address, without its port, that the request of ctx came from; ""
// outside of one.
func Address(ctx context.Context) string {
	address, _ := ctx.Value(addressKey{}).(string)
	return address
}

// withAddress takes a host and its port.
func withAddress(ctx context.Context, hostport string) context.Context {
	host, _, err := net.SplitHostPort(hostport)
	if err != nil {
		host = hostport
	}
	return context.WithValue(ctx, addressKey{}, host)
}

// newRequestID returns 16 random hex digits. The caller's X-Request-ID is ignored, to keep untrusted text out of the
// log.
func newRequestID() string {
	var b [8]byte
	_, _ = rand.Read(b[:]) // never fails
	return hex.EncodeToString(b[:])
}

// HeaderTask has a new random ID for the task that a request starts. That task then outlasts the connection.
const HeaderTask = "Paas-Task"

type taskKey struct{}

// TaskID returns the unchecked HeaderTask of the request of ctx, or "".
func TaskID(ctx context.Context) string {
	id, _ := ctx.Value(taskKey{}).(string)
	return id
}

// WithTaskID returns a context for which TaskID returns id.
func WithTaskID(ctx context.Context, id string) context.Context {
	return context.WithValue(ctx, taskKey{}, id)
}

type staleKey struct{}

// Stale reports whether the caller accepts this server's possibly stale state (?stale=true).
func Stale(ctx context.Context) bool {
	stale, _ := ctx.Value(staleKey{}).(bool)
	return stale
}

// HeaderSource carries the client's address when a server or its dashboard forwards a request. It is ignored from all
// other senders.
const HeaderSource = "Paas-Source"

// IsLocal reports whether a follower serves the request itself instead of forwarding it: health checks and stale reads.
func IsLocal(r *http.Request) bool {
	return r.URL.Path == "/healthz" || safeMethod(r.Method) && r.URL.Query().Get("stale") == "true"
}

func safeMethod(m string) bool { return m == http.MethodGet || m == http.MethodHead }

const (
	// MaxPublicBody limits the body of an unauthenticated request in bytes, and publicBodyTime the time to send it.
	MaxPublicBody  = 64 << 10
	publicBodyTime = 5 * time.Second
)

// open prepares a request that needs no token. Only a POST has a body, which carries its own credential.
func (e *entry) open(c echo.Context) error {
	r := c.Request()
	limit := int64(0)
	if e.Method != http.MethodGet {
		if err := e.accept(r); err != nil {
			return err
		}
		if e.unlimited {
			return nil // the route has its own limit
		}
		limit = MaxPublicBody
	}
	r.Body = http.MaxBytesReader(c.Response(), r.Body, limit)
	c.SetRequest(takeStale(r))
	return nil
}
