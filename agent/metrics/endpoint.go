package metrics

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"time"

	"paas/api/mesh"
	"paas/api/rest"
	"paas/cluster"
)

const (
	// responseTimeout limits a response to Prometheus, whose own default timeout is 10 seconds.
	responseTimeout = 9 * time.Second
	// leaderWait limits how long a server waits for a leader.
	leaderWait = "3s"
)

// Endpoint serves /metrics on a host without a server. It stores no metrics and checks no tokens: it forwards the
// request to a server, which authenticates the caller and returns this host's metrics.
type Endpoint struct {
	self    cluster.NodeID
	servers func() []cluster.Member // the nearest first
	client  *http.Client
	log     *slog.Logger
}

// NewEndpoint returns the Endpoint of the node self. servers lists the servers, nearest first, and client reaches them.
func NewEndpoint(self cluster.NodeID, servers func() []cluster.Member, client *http.Client, log *slog.Logger) *Endpoint {
	return &Endpoint{self: self, servers: servers, client: client, log: log}
}

// Serve serves HTTP on web until ctx ends.
func (e *Endpoint) Serve(ctx context.Context, web *mesh.Handover) error {
	srv := &http.Server{Handler: e, ReadTimeout: 10 * time.Second, WriteTimeout: time.Minute,
		IdleTimeout: 2 * time.Minute, MaxHeaderBytes: 16 << 10,
		ErrorLog: slog.NewLogLogger(e.log.Handler(), slog.LevelDebug)}
	stop := context.AfterFunc(ctx, func() { _ = srv.Close() }) // Prometheus retries
	defer stop()
	if err := srv.Serve(web); !errors.Is(err, http.ErrServerClosed) {
		return fmt.Errorf("serve metrics: %w", err)
	}
	return nil
}

func (e *Endpoint) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.URL.Path != "/metrics" || r.Method != http.MethodGet && r.Method != http.MethodHead {
		rest.WriteProblem(w, cluster.NotFound("route", "this node only serves GET /metrics").
			Because("it is an agent, not a server").WithFix("send the request to a server; list them", "paas nodes"), "")
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), responseTimeout)
	defer cancel()
	resp, err := e.forward(ctx, r)
	if err != nil { // err names hosts, so it is not shown to unauthenticated callers
		e.log.Debug("no server returned this node's metrics", "err", err)
		rest.WriteProblem(w, cluster.Errorf(cluster.KindUnavailable, "no_server", "this node's metrics are unavailable").
			Because("it cannot reach any server").WithFix("try again; if the problem persists, run on a server", "paas doctor"), "")
		return
	}
	defer resp.Body.Close()
	for _, name := range []string{"Content-Type", "Content-Length", "Cache-Control", "Www-Authenticate", "Retry-After",
		"X-Content-Type-Options", "X-Request-Id"} {
		if values := resp.Header[name]; values != nil {
			w.Header()[name] = values
		}
	}
	w.WriteHeader(resp.StatusCode)
	if _, err := io.Copy(w, resp.Body); err != nil {
		panic(http.ErrAbortHandler) // a truncated response must not look complete
	}
}

// forward sends the request to the first server that is available. The caller closes the body.
func (e *Endpoint) forward(ctx context.Context, r *http.Request) (*http.Response, error) {
	err := errors.New("no known server")
	for _, m := range e.servers() {
		var resp *http.Response
		resp, err = e.client.Do(e.serverRequest(ctx, r, m.ID))
		if err == nil && resp.StatusCode != http.StatusServiceUnavailable {
			return resp, nil
		}
		if err == nil {
			err = fmt.Errorf("server %s returned %s", m.ID, resp.Status)
			_ = resp.Body.Close() // another one may know a leader
		}
		if ctx.Err() != nil {
			break
		}
	}
	return nil, err
}

// serverRequest rewrites r for a server, restricted to this host. The caller's credentials, host name and address are
// preserved.
func (e *Endpoint) serverRequest(ctx context.Context, r *http.Request, server cluster.NodeID) *http.Request {
	from, _, _ := net.SplitHostPort(r.RemoteAddr) // net/http always sets host:port
	q := (&http.Request{Method: r.Method, Host: r.Host, URL: &url.URL{Scheme: "https", Host: string(server), Path: "/metrics",
		RawQuery: url.Values{"node": {string(e.self)}}.Encode()},
		Header: http.Header{"X-Real-Ip": {from}, "X-Forwarded-Proto": {"https"}, rest.HeaderLeaderWait: {leaderWait}}}).
		WithContext(ctx)
	for _, name := range []string{"Authorization", "Origin", "Sec-Fetch-Site", "User-Agent"} {
		if values := r.Header[name]; values != nil {
			q.Header[name] = values
		}
	}
	return q
}
