package registry

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"
	"golang.org/x/sync/semaphore"

	"paas/builder/plain"
	"paas/cluster"
	"paas/identity"
)

// registryUser is the only one there is.
const registryUser = "paas"

// Config configures a Registry.
type Config struct {
	// Dir holds the registry's blobs, its address and its password.
	Dir string
	// Addr is a loopback host:port. If empty, a free port is chosen once per Dir.
	Addr string
	// Sources are the other servers' registries, or nil if there are none.
	Sources Sources
	// Logger may be nil.
	Logger *slog.Logger
}

// Registry is the embedded OCI registry. It stores blobs on disk and serves them to the local engine on a
// password-protected loopback port. Its methods may be called concurrently.
type Registry struct {
	endpoint cluster.RegistryEndpoint
	listener net.Listener
	contents *contents
	sources  Sources
	logger   *slog.Logger

	flights chan *flight  // copies for Run to start
	wanting chan struct{} // capacity 1: a held image may be missing
	told    chan struct{} // closed by the first Hold
	telling sync.Once     // closes told

	mu     sync.Mutex
	keep   map[Key]bool      // the argument of the last Hold; nil before the first
	fresh  map[Key]time.Time // when this process last pushed, copied or served an image
	flying map[Key]*flight   // copies in progress

	// gate keeps garbage collection and pushes apart: a push holds one part of it
	// from its first byte to its last, a collection all of it. A blob that no
	// manifest names yet would otherwise be swept away.
	gate *semaphore.Weighted
	// pushes counts those under way; the registry takes writes only meanwhile.
	pushes atomic.Int32
}

// wholeGate is what a collection takes of the gate.
const wholeGate = 1 << 20

// BeginPush waits for a collection to end; end must be called.
func (r *Registry) BeginPush(ctx context.Context) (end func(), err error) {
	if err := r.gate.Acquire(ctx, 1); err != nil {
		return nil, fmt.Errorf("wait for the registry: %w", err)
	}
	r.pushes.Add(1)
	return func() {
		r.pushes.Add(-1)
		r.gate.Release(1)
	}, nil
}

// BeginCollection waits for pushes to end and keeps new ones waiting until end.
func (r *Registry) BeginCollection(ctx context.Context) (end func(), err error) {
	if err := r.gate.Acquire(ctx, wholeGate); err != nil {
		return nil, fmt.Errorf("wait for pushes: %w", err)
	}
	return func() { r.gate.Release(wholeGate) }, nil
}

// New opens the registry in c.Dir and binds its port, so that Endpoint is known. Nothing is served before Run.
func New(c Config) (*Registry, error) {
	dir, logger := c.Dir, cmp.Or(c.Logger, slog.New(slog.DiscardHandler))
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("open registry: %w", err)
	}
	password, err := keptSecret(filepath.Join(dir, "password"))
	if err != nil {
		return nil, fmt.Errorf("open registry: %w", err)
	}
	root := filepath.Join(dir, "blobs")
	r := &Registry{
		logger: logger, sources: c.Sources, gate: semaphore.NewWeighted(wholeGate),
		flights: make(chan *flight), wanting: make(chan struct{}, 1), told: make(chan struct{}),
		fresh: map[Key]time.Time{}, flying: map[Key]*flight{},
	}
	if r.sources == nil {
		r.sources = noSources{}
	}
	r.contents = newContents(root, r.rotten)
	if r.listener, err = listen(filepath.Join(dir, "address"), c.Addr, logger); err != nil {
		return nil, err
	}
	r.endpoint = cluster.RegistryEndpoint{Address: r.listener.Addr().String(), Username: registryUser, Password: cluster.Redacted(password)}
	r.forgetUploads()
	return r, nil
}

// keptSecret reads a password, or makes one and keeps it.
func keptSecret(path string) (string, error) {
	data, err := os.ReadFile(path)
	if err == nil && len(data) >= 32 {
		return string(data), nil
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", err
	}
	secret := identity.NewSecret().Reveal()
	return secret, os.WriteFile(path, []byte(secret), 0o600)
}

// listen binds what the operator named, else the port chosen before, else a free
// one that is kept: images in the engine are named after it.
func listen(path, configured string, logger *slog.Logger) (net.Listener, error) {
	if configured != "" {
		host, _, err := net.SplitHostPort(configured)
		if ip := net.ParseIP(host); err != nil || ip == nil || !ip.IsLoopback() {
			return nil, cluster.Invalid("registry", "registry address %s is not a loopback address", plain.Quote(configured)).
				WithHint("use an address such as 127.0.0.1:5000")
		}
		ln, err := net.Listen("tcp", configured)
		if err != nil {
			return nil, cluster.Conflict("registry", "cannot listen on registry address %s", configured).Because("%s", err).Wrap(err)
		}
		return ln, keepAddress(path, ln)
	}
	if kept, err := os.ReadFile(path); err == nil && len(kept) > 0 {
		ln, err := net.Listen("tcp", string(kept))
		if err == nil {
			return ln, nil
		}
		logger.Warn("registry port is in use, choosing another", "address", string(kept), "err", err)
	}
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, fmt.Errorf("open registry: %w", err)
	}
	return ln, keepAddress(path, ln)
}

// keepAddress writes down where the registry listens: the next start takes the same port, and
// a purge finds the images by it. On an error ln is closed.
func keepAddress(path string, ln net.Listener) error {
	if err := os.WriteFile(path, []byte(ln.Addr().String()), 0o600); err != nil {
		return errors.Join(fmt.Errorf("open registry: %w", err), ln.Close())
	}
	return nil
}

// Endpoint returns the registry's address and credentials.
func (r *Registry) Endpoint() cluster.RegistryEndpoint { return r.endpoint }

// Contents returns a handler for GET and HEAD of the registry protocol, by digest. It asks for no password, so the
// caller must authenticate the hosts that reach it.
func (r *Registry) Contents() http.Handler { return r.contents }

// Run serves the registry, copies missing images and verifies stored ones, until ctx ends.
func (r *Registry) Run(ctx context.Context) error {
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error { return r.serve(ctx) })
	g.Go(func() error { r.flyAll(ctx); return nil })
	g.Go(func() error { r.catchUp(ctx); return nil })
	g.Go(func() error { r.scrub(ctx); return nil })
	return g.Wait()
}

// serve runs the HTTP server until ctx ends.
func (r *Registry) serve(ctx context.Context) error {
	srv := &http.Server{
		Handler: r.guard(), ReadHeaderTimeout: 30 * time.Second, IdleTimeout: 5 * time.Minute,
		ErrorLog: slog.NewLogLogger(r.logger.Handler(), slog.LevelDebug),
	}
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error {
		if err := srv.Serve(r.listener); !errors.Is(err, http.ErrServerClosed) {
			return fmt.Errorf("serve registry: %w", err)
		}
		return nil
	})
	g.Go(func() error {
		<-ctx.Done()
		grace, cancel := context.WithTimeout(context.WithoutCancel(ctx), 5*time.Second)
		defer cancel()
		if srv.Shutdown(grace) != nil {
			return srv.Close() // a transfer that outlasts the grace is broken off
		}
		return nil
	})
	return g.Wait()
}

// forgetUploads removes what pushes left unfinished. It must run before anything
// is served, or by who holds the gate.
func (r *Registry) forgetUploads() {
	names, err := r.contents.repositories()
	for _, name := range names {
		err = errors.Join(err, os.RemoveAll(r.contents.inRepository(name, uploadsDir)))
	}
	if err := errors.Join(err, os.RemoveAll(filepath.Join(r.contents.root, incomingDir))); err != nil {
		r.logger.Warn("unfinished upload left in the registry", "err", err)
	}
}

// guard asks for the password, lets nobody write but the builder's own pushes,
// and logs server errors.
func (r *Registry) guard() http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		user, password, _ := req.BasicAuth()
		if !r.endpoint.Admits(user, password) {
			w.Header().Set("WWW-Authenticate", `Basic realm="paas"`)
			w.Header().Set("Docker-Distribution-API-Version", "registry/2.0")
			http.Error(w, `{"errors":[{"code":"UNAUTHORIZED","message":"authentication required"}]}`, http.StatusUnauthorized)
			return
		}
		if req.Method != http.MethodGet && req.Method != http.MethodHead && r.pushes.Load() == 0 {
			w.Header().Set("Retry-After", "1")
			http.Error(w, `{"errors":[{"code":"UNAVAILABLE","message":"only deploys write here"}]}`, http.StatusServiceUnavailable)
			return
		}
		rec := &statusRecorder{ResponseWriter: w}
		r.answer(rec, req)
		if rec.status >= http.StatusInternalServerError {
			r.logger.Error("registry request failed", "method", req.Method, "path", req.URL.Path, "status", rec.status)
		}
	})
}

// answer reads content by digest here, and leaves the rest of the protocol to servePush.
func (r *Registry) answer(w http.ResponseWriter, req *http.Request) {
	c, ok := cluster.ParseContent(req.URL.Path)
	read := req.Method == http.MethodGet || req.Method == http.MethodHead && c.Kind == cluster.ContentManifest
	switch {
	case !ok || !read && req.Method != http.MethodHead:
		r.servePush(w, req)
		return
	case !read && !r.contents.linked(c): // a push asks whether it has to send a blob: yes, if another repository alone has it
		unknown(w, c)
		return
	case read && r.contents.missing(c):
		err := r.pull(req.Context(), c)
		if err != nil && cluster.KindOf(err) != cluster.KindNotFound {
			refuse(w, http.StatusServiceUnavailable, "UNAVAILABLE", plain.Line(err.Error()))
			return
		}
	}
	if c.Kind == cluster.ContentManifest {
		r.Touch(cluster.Image{Repository: c.Repository, Digest: c.Digest})
	}
	r.contents.serve(w, req, c)
}

type statusRecorder struct {
	http.ResponseWriter
	status int
}

// WriteHeader remembers the status.
func (s *statusRecorder) WriteHeader(status int) {
	s.status = status
	s.ResponseWriter.WriteHeader(status)
}

// Unwrap lets http.ResponseController reach the connection.
func (s *statusRecorder) Unwrap() http.ResponseWriter { return s.ResponseWriter }
