package forgetest

import (
	"cmp"
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"paas/server/git/forge"
)

func (s *Server) addGitLabRoutes() {
	const project = " /api/v4/projects/{repo}" // the URL-encoded path
	s.route("GET"+project, func(p *Project, _ http.ResponseWriter, _ *http.Request) (int, any) {
		return http.StatusOK, object{"id": 1, "path_with_namespace": p.name}
	})
	s.route("GET"+project+"/merge_requests", gitlabMergeRequests)
	s.route("GET"+project+"/members/all/{id}", gitlabMember)
	s.mux.HandleFunc("GET /api/v4/users/{id}", s.gitlabUser)
	s.route("POST"+project+"/statuses/{sha}", gitlabPostStatus)
	s.route("GET"+project+"/repository/commits/{sha}/statuses", func(p *Project, w http.ResponseWriter, r *http.Request) (int, any) {
		return http.StatusOK, page(w, r, p.latest(r.PathValue("sha")), gitlabStatus)
	})
	s.route("POST"+project+"/hooks", gitlabCreateHook)
	s.route("GET"+project+"/hooks/{id}", serveHook)
	s.route("DELETE"+project+"/hooks/{id}", serveHook)
}

func gitlabMergeRequests(p *Project, w http.ResponseWriter, r *http.Request) (int, any) {
	if r.URL.Query().Get("state") == "locked" {
		return http.StatusOK, []object{}
	}
	if !slices.Contains([]string{"", "opened", "all"}, r.URL.Query().Get("state")) {
		return http.StatusBadRequest, object{"error": "state does not have a valid value"}
	}
	return http.StatusOK, page(w, r, p.pulls, func(pr forge.PullRequest) any {
		return object{"id": 9000 + pr.Number, "iid": pr.Number, "state": "opened", "title": pr.Title, "web_url": pr.URL,
			"author":        object{"id": pr.AuthorID, "username": pr.Author},
			"source_branch": pr.Branch, "target_branch": pr.BaseBranch, "sha": pr.Commit}
	})
}

func (p *Project) member(id string) *Member {
	if i := slices.IndexFunc(p.members, func(m Member) bool { return strconv.FormatInt(m.ID, 10) == id }); i >= 0 {
		return &p.members[i]
	}
	return nil
}

func gitlabMember(p *Project, _ http.ResponseWriter, r *http.Request) (int, any) {
	m, level := p.member(r.PathValue("id")), 20
	if m == nil {
		return http.StatusNotFound, message("404 Not found")
	} else if m.Writes {
		level = 30
	}
	return http.StatusOK, object{"id": m.ID, "username": m.Name, "state": "active", "access_level": level}
}

func (s *Server) gitlabUser(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, p := range s.projects {
		if m := p.member(r.PathValue("id")); m != nil && r.Header.Get("Authorization") == "Bearer "+Token {
			_ = json.NewEncoder(w).Encode(object{"id": m.ID, "username": m.Name, "bot": m.Bot}) // the client has left
			return
		}
	}
	http.NotFound(w, r)
}

func gitlabPostStatus(p *Project, _ http.ResponseWriter, r *http.Request) (int, any) {
	var in statusBody
	if json.NewDecoder(r.Body).Decode(&in) != nil ||
		!slices.Contains([]string{"pending", "running", "success", "failed", "canceled", "skipped"}, in.State) {
		return http.StatusBadRequest, object{"error": "state does not have a valid value"}
	}
	status := record{commit: r.PathValue("sha"), name: cmp.Or(in.Name, in.Context, "default"), state: in.State,
		description: in.Description, url: in.URL}
	for _, old := range p.latest(status.commit) {
		if old.name == status.name && old.state == "pending" && in.State == "pending" {
			return http.StatusBadRequest, message("Cannot transition status via :enqueue from :pending")
		}
	}
	return http.StatusCreated, gitlabStatus(p.add(&p.statuses, status))
}

func gitlabStatus(s record) any {
	return object{"id": s.id, "sha": s.commit, "name": s.name, "status": s.state, "description": s.description, "target_url": s.url}
}

func gitlabCreateHook(p *Project, _ http.ResponseWriter, r *http.Request) (int, any) {
	var in object
	_ = json.NewDecoder(r.Body).Decode(&in) // the URL is then missing
	var h Hook
	h.URL, _ = in["url"].(string)
	h.Secret, _ = in["token"].(string)
	if h.URL == "" {
		return http.StatusBadRequest, object{"error": "url is missing"}
	}
	for _, key := range slices.Sorted(maps.Keys(in)) {
		if strings.HasSuffix(key, "_events") && in[key] == true {
			h.Events = append(h.Events, key)
		}
	}
	return p.addHook(h)
}
