package forgetest

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"paas/cluster"
	"paas/server/git/forge"
)

// Token is the only token that a Server accepts.
const Token = "forgetest-token-5f1c"

// Server is a fake forge on loopback. GitHub's API is below /api/v3, as on GitHub Enterprise Server. It is safe for
// concurrent use.
type Server struct {
	// URL has no trailing slash.
	URL  string
	t    testing.TB
	root string
	mux  *http.ServeMux

	mu        sync.Mutex
	projects  map[string]*Project
	lastID    int64
	intercept func(http.ResponseWriter, *http.Request) bool
}

// Project is a repository on a Server. It is private until SetPublic.
type Project struct {
	*Repo
	// URL is the clone URL.
	URL    string
	name   string
	server *Server

	public   bool // guarded by the server's mu, as is the rest
	pulls    []forge.PullRequest
	members  []Member
	statuses []record
	runs     []record
	hooks    []Hook
}

// record is a commit status or check run, with the forge's own word for its state.
type record struct {
	id                                    int64
	commit, name, state, description, url string
}

// Hook is a webhook that was created through the API.
type Hook struct {
	ID          int64
	URL, Secret string
	Events      []string
}

// New starts a server of a kind, which is ForgeGitHub, ForgeGitLab, or ForgeNone for Git without an API.
func New(t testing.TB, kind cluster.Forge) *Server {
	s := &Server{t: t, root: t.TempDir(), mux: http.NewServeMux(), projects: map[string]*Project{}}
	switch kind {
	case cluster.ForgeGitHub:
		s.addGitHubRoutes()
	case cluster.ForgeGitLab:
		s.addGitLabRoutes()
	}
	git := gitHandler(t, s.root)
	web := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		s.mu.Lock()
		intercept := s.intercept
		s.mu.Unlock()
		switch name, _, isGit := strings.Cut(r.URL.Path[1:], ".git/"); {
		case intercept != nil && intercept(w, r):
		case !isGit:
			s.mux.ServeHTTP(w, r)
		case s.admitGit(w, r, name):
			git.ServeHTTP(w, r)
		}
	}))
	t.Cleanup(web.Close)
	s.URL = web.URL
	return s
}

// Intercept has f see each request first. If it returns true, it has sent the response. nil removes it.
func (s *Server) Intercept(f func(http.ResponseWriter, *http.Request) bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.intercept = f
}

func (s *Server) admitGit(w http.ResponseWriter, r *http.Request, name string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	p := s.projects[name]
	switch _, password, _ := r.BasicAuth(); {
	case p != nil && (p.public || password == Token):
		return true
	case password == Token:
		http.NotFound(w, r)
	default:
		w.Header().Set("WWW-Authenticate", `Basic realm="forgetest"`)
		w.WriteHeader(http.StatusUnauthorized)
	}
	return false
}

// Project creates an empty repository with a name such as team/shop.
func (s *Server) Project(name string) *Project {
	p := &Project{Repo: NewRepo(s.t, filepath.Join(s.root, name+".git")), URL: s.URL + "/" + name + ".git", name: name, server: s}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.projects[name] = p
	return p
}

func (p *Project) lock() (unlock func()) {
	p.server.mu.Lock()
	return p.server.mu.Unlock
}

// SetPublic lets everyone read the repository.
func (p *Project) SetPublic() {
	defer p.lock()()
	p.public = true
}

// SetPullRequests replaces the open pull requests. It ignores their Ref, and creates no refs.
func (p *Project) SetPullRequests(all ...forge.PullRequest) {
	defer p.lock()()
	p.pulls = all
}

// Member is a user with access to a repository.
type Member struct {
	ID          int64
	Name        string
	Writes, Bot bool
}

// SetMembers replaces the users with access.
func (p *Project) SetMembers(all ...Member) {
	defer p.lock()()
	p.members = all
}

// AddStatus adds a commit status of a CI system. state is the forge's own word.
func (p *Project) AddStatus(commit, name, state string) {
	defer p.lock()()
	p.add(&p.statuses, record{commit: commit, name: name, state: state})
}

// AddCheckRun adds a check run of GitHub. conclusion is "" while it is in progress.
func (p *Project) AddCheckRun(commit, name, conclusion string) {
	defer p.lock()()
	p.add(&p.runs, record{commit: commit, name: name, state: conclusion})
}

func (p *Project) add(to *[]record, r record) record {
	p.server.lastID++
	r.id = p.server.lastID
	*to = append(*to, r)
	return r
}

// latest returns the newest status of each name, newest first.
func (p *Project) latest(commit string) (all []record) {
	for _, r := range slices.Backward(p.statuses) {
		if r.commit == commit && !slices.ContainsFunc(all, func(newer record) bool { return newer.name == r.name }) {
			all = append(all, r)
		}
	}
	return all
}

// Status returns the newest status of a commit with a context, or the zero value. Its State is the forge's own word.
func (p *Project) Status(commit, context string) forge.Status {
	defer p.lock()()
	for _, r := range p.latest(commit) {
		if r.name == context {
			return forge.Status{Context: r.name, State: forge.State(r.state), Description: r.description, URL: r.url}
		}
	}
	return forge.Status{}
}

// Hooks returns the webhooks.
func (p *Project) Hooks() []Hook {
	defer p.lock()()
	return slices.Clone(p.hooks)
}

// handler returns the status and the JSON body of a response. It runs with the server's lock.
type handler func(p *Project, w http.ResponseWriter, r *http.Request) (int, any)

func message(text string) any { return map[string]string{"message": text} }

// route registers an API route. Both forges hide private repositories from anonymous callers.
func (s *Server) route(pattern string, h handler) {
	s.mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
		s.mu.Lock()
		defer s.mu.Unlock()
		p := s.projects[strings.Trim(r.PathValue("owner")+"/"+r.PathValue("repo"), "/")]
		status, body := http.StatusNotFound, message("Not Found")
		switch auth := r.Header.Get("Authorization"); {
		case auth != "Bearer "+Token && (auth != "" || r.Method != http.MethodGet):
			status, body = http.StatusUnauthorized, message("Bad credentials")
		case p != nil && (p.public || auth != ""):
			status, body = h(p, w, r)
		}
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(status)
		if body != nil {
			_ = json.NewEncoder(w).Encode(body) // the client has left
		}
	})
}

// page returns the requested page of items as JSON objects, and sets the Link header.
func page[T any](w http.ResponseWriter, r *http.Request, items []T, object func(T) any) []any {
	query := r.URL.Query()
	size, _ := strconv.Atoi(query.Get("per_page"))
	number, _ := strconv.Atoi(query.Get("page"))
	if size <= 0 {
		size = 20
	}
	size, number = min(size, 100), max(number, 1)
	if number*size < len(items) {
		query.Set("page", strconv.Itoa(number+1))
		w.Header().Set("Link", fmt.Sprintf(`<http://%s%s?%s>; rel="next"`, r.Host, r.URL.EscapedPath(), query.Encode()))
	}
	out := []any{}
	for _, item := range items[min((number-1)*size, len(items)):min(number*size, len(items))] {
		out = append(out, object(item))
	}
	return out
}

func (p *Project) addHook(h Hook) (int, any) {
	p.server.lastID++
	h.ID = p.server.lastID
	p.hooks = append(p.hooks, h)
	return http.StatusCreated, map[string]any{"id": h.ID}
}

// serveHook gets or deletes a webhook.
func serveHook(p *Project, _ http.ResponseWriter, r *http.Request) (int, any) {
	i := slices.IndexFunc(p.hooks, func(h Hook) bool { return strconv.FormatInt(h.ID, 10) == r.PathValue("id") })
	switch {
	case i < 0:
		return http.StatusNotFound, message("Not Found")
	case r.Method == http.MethodDelete:
		p.hooks = slices.Delete(p.hooks, i, i+1)
		return http.StatusNoContent, nil
	}
	return http.StatusOK, map[string]any{"id": p.hooks[i].ID}
}

// statusBody is the request for a commit status.
type statusBody struct {
	State, Context, Name, Description string
	URL                               string `json:"target_url"`
}
