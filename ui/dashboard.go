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

// Config says what a Dashboard is made of.
type Config struct {
	// API asks the cluster; every request uses it on behalf of its own session.
	API *api.Client
	// Routes say who may do what. Pages offer only what the API would not refuse.
	Routes []api.Route
	// Cluster tells the cookies of several clusters on one host apart.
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
	// routes are the API's by name.
	routes map[string]*api.Route
	// shown are the patterns of page.
	shown map[string]bool

	measurements measurements
}

// New prepares the pages.
func New(c Config) (*Dashboard, error) {
	d := &Dashboard{config: c, log: c.Logger.With("component", "dashboard"), mux: http.NewServeMux(), guard: http.NewCrossOriginProtection(),
		measurements: measurements{all: map[measurement]*measured{}}}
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

// page serves what show returns, to people who are logged in.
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

// policy tells browsers to load only files of this server, and to run no script and apply no
// style that stands in the page itself.
const policy = "default-src 'self'; frame-ancestors 'none'; base-uri 'none'; form-action 'self'; object-src 'none'"

// ServeHTTP implements http.Handler.
func (d *Dashboard) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	h := w.Header()
	h.Set("Content-Security-Policy", policy)
	h.Set("X-Frame-Options", "DENY")
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Referrer-Policy", "same-origin")
	h.Set("Cross-Origin-Opener-Policy", "same-origin")
	h.Set("Cache-Control", "no-store")
	if err := d.guard.Check(r); err != nil {
		http.Error(w, "The request was refused: another site's page made it.", http.StatusForbidden)
		return
	}
	r.Body = http.MaxBytesReader(w, r.Body, 1<<20)
	if to := d.pageAbove(r); to != "" {
		http.Redirect(w, r, to, http.StatusSeeOther)
		return
	}
	d.mux.ServeHTTP(w, r)
}

// visit is one request of a person who is logged in.
type visit struct {
	request *http.Request
	api     *api.Client
	actor   *api.Actor
	routes  map[string]*api.Route
	session cluster.Redacted
	now     time.Time
	// status is the cluster as it was before the page asked for anything else.
	status *api.ClusterStatus

	measurements *measurements

	mu sync.Mutex
	// lost says that no server leads, and why: what the page shows may be old. Guarded by mu.
	lost error
}

// errLoggedOut sends people to the login page.
var errLoggedOut = errors.New("no session")

// visit finds out who asks. It returns a visit also with an error.
func (d *Dashboard) visit(r *http.Request) (*visit, error) {
	v := &visit{request: r, routes: d.routes, session: d.sessionOf(r), now: time.Now(), measurements: &d.measurements}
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

// liveHeartbeat is the interval of signs of life on a quiet stream of changes. The script
// counts a stream as lost when two are missing.
const liveHeartbeat = 2 * time.Second

// liveEnd makes the script load its page again: the session is over, so the login page comes.
const liveEnd = "event: end\ndata: {}\n\n"

// live tells the script which apps changed, as server-sent events whose IDs are Raft
// indexes. One tab of a browser reads it for all.
func (d *Dashboard) live(w http.ResponseWriter, r *http.Request) {
	v, err := d.visit(r)
	w.Header().Set("Content-Type", "text/event-stream")
	if errors.Is(err, errLoggedOut) { // an error status would only make the script ask again
		_, _ = io.WriteString(w, liveEnd)
		return
	}
	if err != nil {
		http.Error(w, "the server cannot tell who asks; try again", http.StatusServiceUnavailable)
		return
	}
	since, _ := strconv.ParseUint(r.URL.Query().Get("since"), 10, 64) // what is no number asks for everything
	if last, err := strconv.ParseUint(r.Header.Get("Last-Event-ID"), 10, 64); err == nil {
		since = max(since, last)
	}
	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	out := &events{w: w, rc: http.NewResponseController(w), gone: cancel}
	out.say("retry: 500\n\n")
	var beat sync.WaitGroup
	var granted sync.Once
	err = v.api.FollowChanges(ctx, since, func(c cluster.Changes) error {
		granted.Do(func() { beat.Go(func() { out.beat(ctx) }) }) // an earlier sign of life would hide that no server leads
		body, err := json.Marshal(c)
		if err == nil {
			out.say(fmt.Sprintf("id: %d\ndata: %s\n\n", c.Index, body))
		}
		return err
	})
	cancel()
	beat.Wait()
	if cluster.KindOf(err) == cluster.KindUnauthenticated {
		out.say(liveEnd)
	}
}

// events writes a stream for two goroutines.
type events struct {
	mu   sync.Mutex
	w    http.ResponseWriter // guarded by mu
	rc   *http.ResponseController
	gone context.CancelFunc
}

func (e *events) say(text string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	_ = e.rc.SetWriteDeadline(time.Now().Add(6 * liveHeartbeat)) // fails only on a dead connection
	if _, err := e.w.Write([]byte(text)); err != nil || e.rc.Flush() != nil {
		e.gone()
	}
}

func (e *events) beat(ctx context.Context) {
	tick := time.NewTicker(liveHeartbeat)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
			e.say("event: beat\ndata: {}\n\n")
		case <-ctx.Done():
			return
		}
	}
}
