package gitea

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"

	"paas/internal/testutil/await"
	"paas/server/git/forge"
	"paas/server/git/forge/forgetest"
)

// Files are the changes of a commit; see forgetest.Files.
type Files = forgetest.Files

// Repo is a repository on Gitea, as one user works with it.
type Repo struct {
	// Name is OWNER/NAME. URL and SSHURL are its clone URLs, without credentials.
	Name, URL, SSHURL string

	user  *User
	local *forgetest.Repo // the user's clone
}

// Repo creates an empty private repository whose default branch is main.
func (u *User) Repo(name string) *Repo {
	u.server.t.Helper()
	u.Call(http.MethodPost, "/user/repos", object{"name": name, "private": true, "default_branch": "main"}, nil)
	return u.open(u.Name + "/" + name)
}

func (u *User) open(name string) *Repo {
	s := u.server
	return &Repo{Name: name, URL: s.URL + "/" + name + ".git", SSHURL: "ssh://git@" + s.SSH + "/" + name + ".git",
		user: u, local: forgetest.NewRepo(s.t, s.t.TempDir())}
}

// As returns the repository as another user sees it.
func (r *Repo) As(u *User) *Repo { return u.open(r.Name) }

// Call sends a request that must succeed to a path below the repository's API. in and out may be nil.
func (r *Repo) Call(method, path string, in, out any) {
	r.user.server.t.Helper()
	r.user.Call(method, "/repos/"+r.Name+path, in, out)
}

// Rename renames the repository, and returns it under its new name. The old URLs redirect.
func (r *Repo) Rename(name string) *Repo {
	r.Call(http.MethodPatch, "", object{"name": name}, nil)
	return r.user.open(r.user.Name + "/" + name)
}

// AllowRead lets a user read, fork and open pull requests, but not push.
func (r *Repo) AllowRead(u *User) {
	r.Call(http.MethodPut, "/collaborators/"+u.Name, object{"permission": "read"}, nil)
}

// Fork returns a new fork that belongs to u, who must be able to read r.
func (r *Repo) Fork(u *User) *Repo {
	var fork struct {
		Name string `json:"full_name"`
	}
	u.Call(http.MethodPost, "/repos/"+r.Name+"/forks", object{}, &fork)
	return u.open(fork.Name)
}

func (r *Repo) remote() string {
	return strings.Replace(r.URL, "://", "://"+r.user.Name+":"+password+"@", 1)
}

// commit makes a local commit on top of the server's branch, or of its main for a new branch.
func (r *Repo) commit(branch string, files Files) string {
	r.user.server.t.Helper()
	r.local.Git("fetch", "--quiet", "--prune", r.remote(), "+refs/heads/*:refs/heads/*")
	return r.local.Commit(branch, files)
}

// Push adds a commit to a branch, and returns its hash. A new branch starts from main.
func (r *Repo) Push(branch string, files Files) string {
	r.user.server.t.Helper()
	commit := r.commit(branch, files)
	r.local.Git("push", "--quiet", r.remote(), commit+":refs/heads/"+branch)
	return commit
}

// UploadLFS uploads an LFS object with git-lfs, and returns the text of its pointer.
func (r *Repo) UploadLFS(content string) string {
	r.user.server.t.Helper()
	id, pointer := forgetest.LFSPointer(content)
	dir := filepath.Join(r.local.Dir, "lfs", "objects", id[:2], id[2:4])
	check(r.user.server.t, os.MkdirAll(dir, 0o700))
	check(r.user.server.t, os.WriteFile(filepath.Join(dir, id), []byte(content), 0o600))
	r.local.Git("config", "remote.origin.url", r.remote())
	r.local.Git("lfs", "push", "--object-id", "origin", id)
	return pointer
}

// Head returns the commit of a branch, or "".
func (r *Repo) Head(branch string) string {
	commit, _, _ := strings.Cut(r.local.Git("ls-remote", r.remote(), "refs/heads/"+branch), "\t")
	return commit
}

// OpenPull opens a pull request from a branch of head into main of r, as the user of head, and returns its number. head
// is r or a fork of it.
func (r *Repo) OpenPull(head *Repo, branch, title string) int {
	r.user.server.t.Helper()
	if head.Name != r.Name {
		branch = head.user.Name + ":" + branch
	}
	var pull struct{ Number int }
	head.retry(http.MethodPost, "/repos/"+r.Name+"/pulls", object{"head": branch, "base": "main", "title": title}, &pull)
	return pull.Number
}

// retry repeats a request until it succeeds, because Gitea registers branches and tests merges in the background.
func (r *Repo) retry(method, path string, in, out any) {
	r.user.server.t.Helper()
	await.Within(r.user.server.t, "Gitea accepts the request", 2*await.Timeout, func() string {
		if err := r.user.try(method, path, in, out); err != nil {
			return err.Error()
		}
		return ""
	})
}

// PushForReview opens a pull request by a push to refs/for/main, which needs only read access. topic becomes the
// request's branch name, although no such branch exists.
func (r *Repo) PushForReview(topic string, files Files) (number int, commit string) {
	r.user.server.t.Helper()
	commit = r.commit("for-review", files)
	r.local.Git("push", "--quiet", "-o", "topic="+topic, r.remote(), commit+":refs/for/main")
	_, ref, _ := strings.Cut(r.local.Git("ls-remote", r.remote(), "refs/pull/*/head"), commit+"\t")
	_, err := fmt.Sscanf(ref, "refs/pull/%d/head", &number)
	check(r.user.server.t, err)
	return number, commit
}

// ClosePull closes a pull request without merging it.
func (r *Repo) ClosePull(number int) {
	r.Call(http.MethodPatch, fmt.Sprint("/pulls/", number), object{"state": "closed"}, nil)
}

// MergePull merges a pull request, and returns the new commit of main.
func (r *Repo) MergePull(number int) string {
	r.user.server.t.Helper()
	r.retry(http.MethodPost, fmt.Sprintf("/repos/%s/pulls/%d/merge", r.Name, number), object{"Do": "merge"}, nil)
	return r.Head("main")
}

// SetStatus posts a commit status, as a CI system does.
func (r *Repo) SetStatus(commit, context string, state forge.State) {
	r.Call(http.MethodPost, "/statuses/"+commit, object{"context": context, "state": state}, nil)
}

// Status returns the newest status of a commit with a context, or the zero value.
func (r *Repo) Status(commit, context string) forge.Status {
	r.user.server.t.Helper()
	var combined struct {
		Statuses []struct {
			Context, Description string
			Status               forge.State
			URL                  string `json:"target_url"`
		}
	}
	r.Call(http.MethodGet, "/commits/"+commit+"/status", nil, &combined)
	for _, s := range combined.Statuses {
		if s.Context == context {
			return forge.Status{Context: context, State: s.Status, Description: s.Description, URL: s.URL}
		}
	}
	return forge.Status{}
}

// Hook is a webhook of a repository.
type Hook struct {
	ID     int
	Events []string
	Config struct{ URL string }
}

// Hooks returns the repository's webhooks.
func (r *Repo) Hooks() (all []Hook) {
	r.Call(http.MethodGet, "/hooks", nil, &all)
	return all
}

// DisableHooks switches all webhooks off.
func (r *Repo) DisableHooks() {
	for _, h := range r.Hooks() {
		r.Call(http.MethodPatch, fmt.Sprint("/hooks/", h.ID), object{"active": false}, nil)
	}
}

// AddDeployKey lets a public SSH key read the repository.
func (r *Repo) AddDeployKey(key string) {
	r.Call(http.MethodPost, "/keys", object{"title": "deploy", "key": key, "read_only": true}, nil)
}
