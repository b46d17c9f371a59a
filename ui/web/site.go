package web

import (
	"context"
	"html/template"
	"io/fs"
	"log/slog"
	"net/http"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
)

// Config holds the dependencies of a Site.
type Config struct {
	// API is the client that each request uses with its own session's token.
	API *api.Client
	// Routes is the API's route table. Pages offer only the actions that it permits.
	Routes []rest.Route
	// Cluster distinguishes the cookies of several clusters on one host.
	Cluster cluster.ClusterID
	Logger  *slog.Logger
}

// Site serves the dashboard. It is safe for concurrent use.
type Site struct {
	// API has no token. A Visit has a client with the token of its session.
	API *api.Client
	Log *slog.Logger

	cluster cluster.ClusterID
	mux     *http.ServeMux
	guard   *http.CrossOriginProtection
	// routes are the API's routes by name.
	routes map[string]*rest.Route
	// shown holds the patterns that were registered with Page and FormPage.
	shown map[string]bool
	// uploads holds the patterns that were registered with Upload.
	uploads map[string]bool
	// sources are the file systems from which New parses pages.
	sources []fs.FS
	pages   map[string]pageLoader
	parts   *template.Template // those that all pages share
	queries queryCache
}

// New returns a Site with the templates and routes that the features add.
func New(c Config, features ...func(*Site)) (*Site, error) {
	s := &Site{API: c.API, Log: c.Logger.With("component", "dashboard"), cluster: c.Cluster, mux: http.NewServeMux(),
		guard: http.NewCrossOriginProtection(), routes: map[string]*rest.Route{}, shown: map[string]bool{},
		uploads: map[string]bool{}, sources: []fs.FS{pageFiles}, queries: queryCache{all: map[queryKey]*queryResult{}}}
	for i := range c.Routes {
		s.routes[c.Routes[i].Name] = &c.Routes[i]
	}
	files, err := loadAssets()
	if err != nil {
		return nil, err
	}
	s.mux.Handle("GET /assets/", files)
	s.mux.HandleFunc("GET /live", s.live)
	s.page("/", noPage)
	for _, register := range features {
		register(s)
	}
	if s.pages, err = loadPages(files, s.sources); err != nil {
		return nil, err
	}
	s.parts, err = s.pages["problem"]()
	return s, err
}

// AddTemplates adds the files in the directory pages of files. A View names one without its extension, so names must be
// unique. A file named parts.html defines templates for the other files of its directory.
func (s *Site) AddTemplates(files fs.FS) { s.sources = append(s.sources, files) }

// Handle registers a plain handler, which must do its own authentication. The pattern includes the method.
func (s *Site) Handle(pattern string, h http.HandlerFunc) { s.mux.HandleFunc(pattern, h) }

// Anonymous returns a client without a token that calls the API on behalf of the sender of r.
func (s *Site) Anonymous(r *http.Request) *api.Client { return s.API.As("", r.RemoteAddr, nil) }

// PageFunc builds a page for a signed-in user.
type PageFunc func(context.Context, *Visit) (*View, error)

// Page serves a page at path, which is a pattern of http.ServeMux without a method.
func (s *Site) Page(path string, show PageFunc) { s.page("GET "+path, show) }

func (s *Site) page(pattern string, show PageFunc) {
	s.shown[pattern] = true
	s.mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
		v, err := s.Authenticate(r)
		if err != nil {
			s.Fail(w, r, v, err)
			return
		}
		page, err := show(r.Context(), v)
		if err != nil {
			s.Fail(w, r, v, err)
			return
		}
		s.render(w, r, v, page, http.StatusOK)
	})
}

// policy is the Content-Security-Policy. It allows only this server's files, and no inline scripts or styles.
const policy = "default-src 'self'; frame-ancestors 'none'; base-uri 'none'; " + ownForms + "; object-src 'none'"

const ownForms = "form-action 'self'"

func (s *Site) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	h := w.Header()
	h.Set("Content-Security-Policy", policy)
	h.Set("X-Frame-Options", "DENY")
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Referrer-Policy", "same-origin")
	h.Set("Cross-Origin-Opener-Policy", "same-origin")
	h.Set("Cache-Control", "no-store")
	if err := s.guard.Check(r); err != nil {
		http.Error(w, "Cross-origin requests are not allowed.", http.StatusForbidden)
		return
	}
	if _, pattern := s.mux.Handler(r); !s.uploads[pattern] {
		r.Body = http.MaxBytesReader(w, r.Body, 1<<20)
	}
	if to := s.pageAbove(r); to != "" {
		http.Redirect(w, r, to, http.StatusSeeOther)
		return
	}
	s.mux.ServeHTTP(w, r)
}
