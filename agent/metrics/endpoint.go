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

	"paas/api"
	"paas/api/mesh"
	"paas/cluster"
)

const (
	// expositionTime bounds an answer to Prometheus, which waits ten seconds by itself.
	expositionTime = 9 * time.Second
	// expositionPatience bounds a server's search for the one that leads.
	expositionPatience = "3s"
)

// Endpoint answers Prometheus on a host without a server. It keeps no measurements and knows no
// tokens: a server judges the caller, and says what this host measured.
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

// Serve answers on web until ctx ends.
func (e *Endpoint) Serve(ctx context.Context, web *mesh.Handover) error {
	srv := &http.Server{Handler: e, ReadTimeout: 10 * time.Second, WriteTimeout: time.Minute, IdleTimeout: 2 * time.Minute, MaxHeaderBytes: 16 << 10,
		ErrorLog: slog.NewLogLogger(e.log.Handler(), slog.LevelDebug)}
	stop := context.AfterFunc(ctx, func() { _ = srv.Close() }) // Prometheus asks again
	defer stop()
	if err := srv.Serve(web); !errors.Is(err, http.ErrServerClosed) {
		return fmt.Errorf("serve measurements: %w", err)
	}
	return nil
}

// ServeHTTP implements http.Handler.
func (e *Endpoint) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.URL.Path != "/metrics" || r.Method != http.MethodGet && r.Method != http.MethodHead {
		api.WriteProblem(w, cluster.NotFound("route", "this host answers GET /metrics alone").
			Because("no server runs here").WithHint("ask a server: paas nodes lists them"), "")
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), expositionTime)
	defer cancel()
	resp, err := e.ask(ctx, r)
	if err != nil { // it names hosts, which is nothing for strangers
		e.log.Debug("no server gave this host's measurements", "err", err)
		api.WriteProblem(w, cluster.Errorf(cluster.KindUnavailable, "no_server", "this host's measurements are not to be had now").
			Because("no server answers this host").WithHint("try again; if it lasts, ask a server: paas doctor"), "")
		return
	}
	defer resp.Body.Close()
	for _, name := range []string{"Content-Type", "Content-Length", "Cache-Control", "Www-Authenticate", "Retry-After", "X-Content-Type-Options", "X-Request-Id"} {
		if values := resp.Header[name]; values != nil {
			w.Header()[name] = values
		}
	}
	w.WriteHeader(resp.StatusCode)
	if _, err := io.Copy(w, resp.Body); err != nil {
		panic(http.ErrAbortHandler) // half an answer must not look whole
	}
}

// ask passes the caller's question on to the first server that can answer it. The caller closes the
// body.
func (e *Endpoint) ask(ctx context.Context, r *http.Request) (*http.Response, error) {
	err := errors.New("no server is known")
	for _, m := range e.servers() {
		var resp *http.Response
		resp, err = e.client.Do(e.question(ctx, r, m.ID))
		if err == nil && resp.StatusCode != http.StatusServiceUnavailable {
			return resp, nil
		}
		if err == nil {
			err = fmt.Errorf("server %s answered %s", m.ID, resp.Status)
			_ = resp.Body.Close() // another one may know a leader
		}
		if ctx.Err() != nil {
			break
		}
	}
	return nil, err
}

// question is r for a server, limited to this host. Who asked, by which name and from where, counts
// there as if they had asked the server itself.
func (e *Endpoint) question(ctx context.Context, r *http.Request, server cluster.NodeID) *http.Request {
	from, _, _ := net.SplitHostPort(r.RemoteAddr) // of net/http, which writes it so
	q := (&http.Request{Method: r.Method, Host: r.Host, URL: &url.URL{Scheme: "https", Host: string(server), Path: "/metrics",
		RawQuery: url.Values{"node": {string(e.self)}}.Encode()},
		Header: http.Header{"X-Real-Ip": {from}, "X-Forwarded-Proto": {"https"}, api.HeaderPatience: {expositionPatience}}}).WithContext(ctx)
	for _, name := range []string{"Authorization", "Origin", "Sec-Fetch-Site", "User-Agent"} {
		if values := r.Header[name]; values != nil {
			q.Header[name] = values
		}
	}
	return q
}
