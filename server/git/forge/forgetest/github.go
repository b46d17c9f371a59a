package forgetest

import (
	"cmp"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"net/http"
	"slices"
	"unicode/utf8"

	"paas/server/git/forge"
)

// Signature returns the header with which GitHub signs a webhook delivery.
func Signature(secret string, body []byte) http.Header {
	mac := hmac.New(sha256.New, []byte(secret))
	mac.Write(body)
	return http.Header{"X-Hub-Signature-256": {"sha256=" + hex.EncodeToString(mac.Sum(nil))}}
}

type object = map[string]any

func (s *Server) addGitHubRoutes() {
	const repo = " /api/v3/repos/{owner}/{repo}"
	s.route("GET"+repo, func(p *Project, _ http.ResponseWriter, _ *http.Request) (int, any) {
		return http.StatusOK, object{"id": 1, "full_name": p.name, "private": !p.public}
	})
	s.route("GET"+repo+"/pulls", githubPulls)
	s.route("GET"+repo+"/collaborators/{user}/permission", githubPermission)
	s.route("POST"+repo+"/statuses/{sha}", githubPostStatus)
	s.route("GET"+repo+"/commits/{sha}/status", githubCombinedStatus)
	s.route("GET"+repo+"/commits/{sha}/check-runs", githubCheckRuns)
	s.route("POST"+repo+"/hooks", githubCreateHook)
	s.route("GET"+repo+"/hooks/{id}", serveHook)
	s.route("DELETE"+repo+"/hooks/{id}", serveHook)
}

func githubPulls(p *Project, w http.ResponseWriter, r *http.Request) (int, any) {
	if !slices.Contains([]string{"", "open", "all"}, r.URL.Query().Get("state")) {
		return http.StatusOK, []any{}
	}
	return http.StatusOK, page(w, r, p.pulls, func(pr forge.PullRequest) any {
		return object{"id": 9000 + pr.Number, "number": pr.Number, "state": "open", "title": pr.Title,
			"url": "http://" + r.Host + r.URL.Path, "html_url": pr.URL, "user": githubUser(pr),
			"head": object{"ref": pr.Branch, "sha": pr.Commit}, "base": object{"ref": pr.BaseBranch}}
	})
}

func githubUser(pr forge.PullRequest) object {
	user := object{"id": pr.AuthorID, "login": pr.Author, "type": "User"}
	if pr.Bot {
		user["type"] = "Bot"
	}
	return user
}

func githubPermission(p *Project, _ http.ResponseWriter, r *http.Request) (int, any) {
	switch i := slices.IndexFunc(p.members, func(m Member) bool { return m.Name == r.PathValue("user") }); {
	case i >= 0 && p.members[i].Writes:
		return http.StatusOK, object{"permission": "write", "role_name": "maintain"}
	case i >= 0 || p.public:
		return http.StatusOK, object{"permission": "read", "role_name": "read"}
	}
	return http.StatusOK, object{"permission": "none", "role_name": ""}
}

func githubPostStatus(p *Project, _ http.ResponseWriter, r *http.Request) (int, any) {
	var in statusBody
	if json.NewDecoder(r.Body).Decode(&in) != nil || utf8.RuneCountInString(in.Description) > 140 ||
		!slices.Contains([]string{"error", "failure", "pending", "success"}, in.State) {
		return http.StatusUnprocessableEntity, message("Validation Failed")
	}
	added := p.add(&p.statuses, record{commit: r.PathValue("sha"), name: cmp.Or(in.Context, "default"), state: in.State,
		description: in.Description, url: in.URL})
	return http.StatusCreated, githubStatus(added)
}

func githubStatus(s record) any {
	return object{"id": s.id, "context": s.name, "state": s.state, "description": s.description, "target_url": s.url}
}

func githubCombinedStatus(p *Project, w http.ResponseWriter, r *http.Request) (int, any) {
	all := p.latest(r.PathValue("sha"))
	return http.StatusOK, object{"sha": r.PathValue("sha"), "total_count": len(all), "statuses": page(w, r, all, githubStatus)}
}

func githubCheckRuns(p *Project, w http.ResponseWriter, r *http.Request) (int, any) {
	all := slices.DeleteFunc(slices.Clone(p.runs), func(run record) bool { return run.commit != r.PathValue("sha") })
	return http.StatusOK, object{"total_count": len(all), "check_runs": page(w, r, all, func(run record) any {
		if run.state == "" {
			return object{"id": run.id, "name": run.name, "status": "in_progress", "conclusion": nil}
		}
		return object{"id": run.id, "name": run.name, "status": "completed", "conclusion": run.state}
	})}
}

func githubCreateHook(p *Project, _ http.ResponseWriter, r *http.Request) (int, any) {
	var in struct {
		Name   string
		Events []string
		Config struct{ URL, Secret string }
	}
	if json.NewDecoder(r.Body).Decode(&in) != nil || cmp.Or(in.Name, "web") != "web" || in.Config.URL == "" ||
		slices.ContainsFunc(p.hooks, func(h Hook) bool { return h.URL == in.Config.URL }) {
		return http.StatusUnprocessableEntity, message("Validation Failed")
	}
	return p.addHook(Hook{URL: in.Config.URL, Secret: in.Config.Secret, Events: in.Events})
}
