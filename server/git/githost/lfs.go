package githost

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"maps"
	"net/http"
	"time"

	"paas/api/rest"
	"paas/cluster"
	"paas/server/control"
	"paas/server/git"
)

const (
	// lfsPrefix begins the paths of LFS requests in a repository.
	lfsPrefix    = "info/lfs/objects/"
	lfsMediaType = "application/vnd.git-lfs+json"
	// maxBatch limits the bytes of a batch request; git-lfs sends 100 objects at a time.
	maxBatch = 1 << 20
)

// lfsBatchRequest is a request of the LFS batch API.
type lfsBatchRequest struct {
	Operation string        `json:"operation"` // "upload" or "download"
	Objects   []git.Pointer `json:"objects"`
}

// lfsBatchResponse is a response of the LFS batch API.
type lfsBatchResponse struct {
	Transfer string      `json:"transfer"`
	Objects  []lfsObject `json:"objects"`
}

type lfsObject struct {
	git.Pointer
	// Authenticated tells git-lfs not to look for credentials.
	Authenticated bool                 `json:"authenticated,omitempty"`
	Actions       map[string]lfsAction `json:"actions,omitempty"` // empty if no transfer is needed
	Error         *lfsError            `json:"error,omitempty"`
}

type lfsAction struct {
	Href   string            `json:"href"`
	Header map[string]string `json:"header,omitempty"`
}

type lfsError struct {
	Code    int    `json:"code"`
	Message string `json:"message"`
}

// serveLFS serves the LFS batch API and basic transfers. The objects are stored in the app's repository.
func (g *Host) serveLFS(w http.ResponseWriter, r *http.Request, name cluster.AppName, what string) {
	_ = http.NewResponseController(w).SetReadDeadline(time.Time{}) // fails only for a transport without deadlines
	if err := g.handleLFS(w, r, name, what); err != nil {
		g.writeLFSError(w, err)
	}
	if r.Method == http.MethodPut {
		readRest(w, r)
	}
}

func (g *Host) handleLFS(w http.ResponseWriter, r *http.Request, name cluster.AppName, what string) error {
	if err := g.admit(r, name); err != nil {
		return err
	}
	app, err := g.findOwner(r.Context(), name)
	if err != nil {
		return err
	}
	repo, err := g.repos.Open(r.Context(), app)
	if err != nil {
		return err
	}
	file := git.Pointer{ID: what}
	switch {
	case what == "batch" && r.Method == http.MethodPost:
		return g.batch(w, r, app, repo)
	case file.Valid() && r.Method == http.MethodGet:
		return g.downloadLFS(w, r, app, repo, file)
	case file.Valid() && r.Method == http.MethodPut:
		return g.uploadLFS(w, r, repo, file)
	}
	return cluster.NotFound("large_file", "file not found")
}

// writeLFSError writes an error in the format whose message git-lfs shows.
func (g *Host) writeLFSError(w http.ResponseWriter, err error) {
	var e *cluster.Error
	if !errors.As(err, &e) || e.Kind == cluster.KindInternal {
		g.Log.Error("internal error in git-lfs request", "err", err)
		e = cluster.Errorf(cluster.KindInternal, "internal", "internal error: see the server log")
	}
	text := e.Error()
	if e.Hint != "" {
		text += " (hint: " + e.Hint + ")"
	}
	w.Header().Set("Content-Type", lfsMediaType)
	w.WriteHeader(rest.StatusOf(e.Kind))
	_ = json.NewEncoder(w).Encode(map[string]string{"message": control.PlainLine(text)}) // the client has disconnected
}

// batch responds with the action for each object.
func (g *Host) batch(w http.ResponseWriter, r *http.Request, app *cluster.App, repo string) error {
	var in lfsBatchRequest
	if err := json.NewDecoder(io.LimitReader(r.Body, maxBatch)).Decode(&in); err != nil {
		return cluster.Invalid("body", "the file list is not valid").Wrap(err)
	}
	if in.Operation != "upload" && in.Operation != "download" {
		return cluster.Invalid("operation", "the git-lfs operation must be upload or download")
	}
	if in.Operation == "upload" {
		if err := g.deployer.CheckRoom(); err != nil {
			return err
		}
	}
	out := lfsBatchResponse{Transfer: "basic", Objects: []lfsObject{}}
	left := int64(git.MaxLFSBytes)
	header, overSSH := map[string]string{}, rest.ActorFrom(r.Context()).GitOnly
	if overSSH { // git-lfs sends what git-lfs-authenticate returned only to the batch API
		header["Authorization"] = r.Header.Get("Authorization")
	}
	uploadHeader := maps.Clone(header)
	uploadHeader["Content-Type"] = "application/octet-stream"
	for _, file := range in.Objects {
		if !file.Valid() {
			return cluster.Invalid("objects", "the file list is not valid").Because("an entry has no SHA-256 or no size")
		}
		has := g.repos.UseLFS(repo, file.ID) || in.Operation == "download" && g.copies.ensureLFS(r.Context(), app, repo, file.ID)
		object := lfsObject{Pointer: file, Authenticated: overSSH}
		switch {
		case in.Operation == "upload" && has:
		case in.Operation == "upload":
			if left -= file.Bytes; left < 0 {
				return cluster.Invalid("size", "the files were rejected").Because("the limit is %d GiB per push", git.MaxLFSBytes>>30).
					WithHint("push them in several steps, or store them in a volume")
			}
			object.Actions = map[string]lfsAction{"upload": {Href: lfsHref(r, app.Name, file.ID), Header: uploadHeader}}
		case has:
			object.Actions = map[string]lfsAction{"download": {Href: lfsHref(r, app.Name, file.ID), Header: header}}
		default:
			object.Error = &lfsError{Code: http.StatusNotFound,
				Message: "not found on the server; push it from a work tree that has it: git lfs push --all paas"}
		}
		out.Objects = append(out.Objects, object)
	}
	w.Header().Set("Content-Type", lfsMediaType)
	_ = json.NewEncoder(w).Encode(out) // the client has disconnected
	return nil
}

// lfsHref returns the URL of an object, with the host name of the request.
func lfsHref(r *http.Request, app cluster.AppName, id string) string {
	return "https://" + r.Host + PathPrefix + string(app) + ".git/" + lfsPrefix + id
}

// uploadLFS stores an uploaded object.
func (g *Host) uploadLFS(w http.ResponseWriter, r *http.Request, repo string, file git.Pointer) error {
	if err := g.deployer.CheckRoom(); err != nil {
		return err
	}
	err := git.StoreLFS(repo, g.tmp, file.ID, r.Body)
	if errors.Is(err, git.ErrHashMismatch) || r.Context().Err() != nil {
		return cluster.Invalid("file", "the file was rejected").Because("the upload is incomplete").WithHint("push again").Wrap(err)
	}
	if err == nil {
		w.WriteHeader(http.StatusOK)
	}
	return err
}

// downloadLFS responds with an object, or with the requested range.
func (g *Host) downloadLFS(w http.ResponseWriter, r *http.Request, app *cluster.App, repo string, file git.Pointer) error {
	f, err := g.openLFS(r.Context(), app, repo, file.ID)
	if errors.Is(err, fs.ErrNotExist) {
		return cluster.NotFound("large_file", "file not found")
	}
	if err != nil {
		return err
	}
	defer f.Close()
	w.Header().Set("Content-Type", "application/octet-stream")
	http.ServeContent(w, r, "", time.Time{}, f)
	return nil
}

// resolvePointers replaces LFS pointers by their objects. The pointer of an object that no server has stays, and the
// builder reports it.
func (g *Host) resolvePointers(ctx context.Context, app *cluster.App, repo, dir string) error {
	return git.ResolvePointers(ctx, dir, func(p git.Pointer) (io.ReadCloser, error) { return g.openLFS(ctx, app, repo, p.ID) })
}
