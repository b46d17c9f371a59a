package ui

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"strconv"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"paas/api"
	"paas/cluster"
)

// Config holds the dependencies of a Dashboard.
type Config struct {
	// API is the client that each request uses with its own session's token.
	API *api.Client
	// Routes is the API's route table. Pages offer only the actions that it permits.
	Routes []api.Route
	// Cluster distinguishes the cookies of several clusters on one host.
	Cluster cluster.ClusterID
	Logger  *slog.Logger
}

// Dashboard serves the pages. It is safe for concurrent use.
type Dashboard struct {
	config Config
	log    *slog.Logger
	pages  *pages
	mux    *http.ServeMux
	guard  *http.CrossOriginProtection
	// routes are the API's routes by name.
	routes map[string]*api.Route
	// shown holds the patterns that were registered with page.
	shown map[string]bool

	queries queryCache
}

// New parses the templates and registers the routes.
func New(c Config) (*Dashboard, error) {
	d := &Dashboard{config: c, log: c.Logger.With("component", "dashboard"), mux: http.NewServeMux(),
		guard:   http.NewCrossOriginProtection(),
		queries: queryCache{all: map[queryKey]*queryResult{}}}
	d.routes, d.shown = map[string]*api.Route{}, map[string]bool{}
	for i := range c.Routes {
		d.routes[c.Routes[i].Name] = &c.Routes[i]
	}
	files, err := loadAssets()
	if err != nil {
		return nil, err
	}
	if d.pages, err = loadPages(files); err != nil {
		return nil, err
	}
	d.mux.Handle("GET /assets/", files)
	d.mux.HandleFunc("GET /login", d.showLogin)
	d.mux.HandleFunc("GET /enter", d.showEnter)
	d.mux.HandleFunc("POST /enter", d.enter)
	d.mux.HandleFunc("POST /logout", d.logout)
	d.mux.HandleFunc("GET /live", d.live)
	d.clusterRoutes()
	d.appRoutes()
	d.page("/", noPage)
	return d, nil
}

// page serves the view that show returns to signed-in users.
func (d *Dashboard) page(pattern string, show func(context.Context, *visit) (*view, error)) {
	d.shown[pattern] = true
	d.mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
		v, err := d.visit(r)
		if err != nil {
			d.fail(w, r, v, err)
			return
		}
		page, err := show(r.Context(), v)
		if err != nil {
			d.fail(w, r, v, err)
			return
		}
		d.render(w, r, v, page, http.StatusOK)
	})
}

// policy is the Content-Security-Policy. It allows only this server's files, and no inline scripts or styles.
const policy = "default-src 'self'; frame-ancestors 'none'; base-uri 'none'; " + ownForms + "; object-src 'none'"

const ownForms = "form-action 'self'"

func (d *Dashboard) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	h := w.Header()
	h.Set("Content-Security-Policy", policy)
	h.Set("X-Frame-Options", "DENY")
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Referrer-Policy", "same-origin")
	h.Set("Cross-Origin-Opener-Policy", "same-origin")
	h.Set("Cache-Control", "no-store")
	if err := d.guard.Check(r); err != nil {
		http.Error(w, "Cross-origin requests are not allowed.", http.StatusForbidden)
		return
	}
	r.Body = http.MaxBytesReader(w, r.Body, 1<<20)
	if to := d.pageAbove(r); to != "" {
		http.Redirect(w, r, to, http.StatusSeeOther)
		return
	}
	d.mux.ServeHTTP(w, r)
}

// visit is one request of a signed-in user.
type visit struct {
	request *http.Request
	api     *api.Client
	actor   *api.Actor
	routes  map[string]*api.Route
	session cluster.Redacted
	now     time.Time
	// status is the cluster's status from before the page's other requests.
	status *api.ClusterStatus

	queries *queryCache

	mu sync.Mutex
	// lost is the error of a request that found no leader; the page may then be stale. Guarded by mu.
	lost error
}

// errLoggedOut causes a redirect to the login page.
var errLoggedOut = errors.New("no session")

// visit authenticates r. It returns a visit even with an error.
func (d *Dashboard) visit(r *http.Request) (*visit, error) {
	v := &visit{request: r, routes: d.routes, session: d.sessionOf(r), now: time.Now(), queries: &d.queries}
	if v.session == "" {
		return v, errLoggedOut
	}
	v.api = d.config.API.As(v.session, r.RemoteAddr, func(why error) {
		v.mu.Lock()
		defer v.mu.Unlock()
		v.lost = why
	})
	g, ctx := errgroup.WithContext(r.Context())
	g.Go(func() (err error) { v.actor, err = v.api.Whoami(ctx); return err })
	g.Go(func() (err error) { v.status, err = v.api.Status(ctx); return err })
	err := g.Wait()
	if cluster.KindOf(err) == cluster.KindUnauthenticated {
		return v, errLoggedOut
	}
	return v, err
}

// liveHeartbeat is the interval between heartbeats on an idle change stream. The script considers the stream lost after
// two missed heartbeats.
const liveHeartbeat = 2 * time.Second

// liveEnd makes the script reload its page when the session has ended, which shows the login page.
const liveEnd = "event: end\ndata: {}\n\n"

// live streams the names of changed apps as server-sent events whose IDs are Raft indexes. One tab reads it for the
// whole browser.
func (d *Dashboard) live(w http.ResponseWriter, r *http.Request) {
	v, err := d.visit(r)
	w.Header().Set("Content-Type", "text/event-stream")
	if errors.Is(err, errLoggedOut) { // an error status would only make the script retry
		_, _ = io.WriteString(w, liveEnd)
		return
	}
	if err != nil {
		http.Error(w, "cannot verify the session; try again", http.StatusServiceUnavailable)
		return
	}
	since, _ := strconv.ParseUint(r.URL.Query().Get("since"), 10, 64) // an invalid number requests all changes
	if last, err := strconv.ParseUint(r.Header.Get("Last-Event-ID"), 10, 64); err == nil {
		since = max(since, last)
	}
	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	out := &eventWriter{w: w, rc: http.NewResponseController(w), gone: cancel}
	out.send("retry: 500\n\n")
	var beat sync.WaitGroup
	var granted sync.Once
	err = v.api.FollowChanges(ctx, since, func(c cluster.Changes) error {
		granted.Do(func() { beat.Go(func() { out.beat(ctx) }) }) // an earlier heartbeat would hide that there is no leader
		body, err := json.Marshal(c)
		if err == nil {
			out.send(fmt.Sprintf("id: %d\ndata: %s\n\n", c.Index, body))
		}
		return err
	})
	cancel()
	beat.Wait()
	if cluster.KindOf(err) == cluster.KindUnauthenticated {
		out.send(liveEnd)
	}
}

// eventWriter serializes the writes of two goroutines to a stream.
type eventWriter struct {
	mu   sync.Mutex
	w    http.ResponseWriter // guarded by mu
	rc   *http.ResponseController
	gone context.CancelFunc
}

func (e *eventWriter) send(text string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	_ = e.rc.SetWriteDeadline(time.Now().Add(6 * liveHeartbeat)) // fails only on a dead connection
	if _, err := e.w.Write([]byte(text)); err != nil || e.rc.Flush() != nil {
		e.gone()
	}
}

func (e *eventWriter) beat(ctx context.Context) {
	tick := time.NewTicker(liveHeartbeat)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
			e.send("event: beat\ndata: {}\n\n")
		case <-ctx.Done():
			return
		}
	}
}
