package githost

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"net/http"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/server/control"
	"paas/server/git"
)

const (
	// largePrefix begins what git-lfs asks of a repository.
	largePrefix = "info/lfs/objects/"
	largeType   = "application/vnd.git-lfs+json"
	// maxBatch bounds a list of files; git-lfs sends 100 at once.
	maxBatch = 1 << 20
)

// largeBatch holds the first question of git-lfs: which files it may send, or get.
type largeBatch struct {
	Operation string        `json:"operation"` // "upload" or "download"
	Objects   []git.Pointer `json:"objects"`
}

// largeAnswer says where the files go, or are.
type largeAnswer struct {
	Transfer string        `json:"transfer"`
	Objects  []largeObject `json:"objects"`
}

type largeObject struct {
	git.Pointer
	Actions map[string]largeAction `json:"actions,omitempty"` // none: nothing is to be done
	Error   *largeError            `json:"error,omitempty"`
}

type largeAction struct {
	Href   string            `json:"href"`
	Header map[string]string `json:"header,omitempty"`
}

type largeError struct {
	Code    int    `json:"code"`
	Message string `json:"message"`
}

// serveLarge serves files of Git LFS: its batch API, with transfers of the basic kind.
// They lie in the app's repository and share its fate.
func (g *Host) serveLarge(w http.ResponseWriter, r *http.Request, name cluster.AppName, what string) {
	_ = http.NewResponseController(w).SetReadDeadline(time.Time{}) // transports without deadlines need none lifted
	if err := g.answerLarge(w, r, name, what); err != nil {
		g.refuseLarge(w, err)
	}
	if r.Method == http.MethodPut {
		readRest(w, r)
	}
}

func (g *Host) answerLarge(w http.ResponseWriter, r *http.Request, name cluster.AppName, what string) error {
	_, app, err := g.FindApp(r.Context(), name)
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
		return g.sendLarge(w, r, app, repo, file)
	case file.Valid() && r.Method == http.MethodPut:
		return g.takeLarge(w, r, repo, file)
	}
	return cluster.NotFound("large_file", "there is no such file")
}

// refuseLarge answers in the form whose message git-lfs shows.
func (g *Host) refuseLarge(w http.ResponseWriter, err error) {
	var e *cluster.Error
	if !errors.As(err, &e) || e.Kind == cluster.KindInternal {
		g.Log.Error("git-lfs request met an internal error", "err", err)
		e = cluster.Errorf(cluster.KindInternal, "internal", "internal error: the server's log says more")
	}
	text := e.Error()
	if e.Hint != "" {
		text += " (hint: " + e.Hint + ")"
	}
	w.Header().Set("Content-Type", largeType)
	w.WriteHeader(api.StatusOf(e.Kind))
	_ = json.NewEncoder(w).Encode(map[string]string{"message": control.PlainLine(text)}) // the client is gone: nothing to do about it
}

// batch says for each file what is to be done about it.
func (g *Host) batch(w http.ResponseWriter, r *http.Request, app *cluster.App, repo string) error {
	var in largeBatch
	if err := json.NewDecoder(io.LimitReader(r.Body, maxBatch)).Decode(&in); err != nil {
		return cluster.Invalid("body", "the list of files cannot be read").Wrap(err)
	}
	if in.Operation != "upload" && in.Operation != "download" {
		return cluster.Invalid("operation", "git-lfs asks for something else than upload and download")
	}
	if in.Operation == "upload" {
		if err := g.deployer.CheckRoom(); err != nil {
			return err
		}
	}
	out := largeAnswer{Transfer: "basic", Objects: []largeObject{}}
	left := int64(git.MaxLargeBytes)
	for _, file := range in.Objects {
		if !file.Valid() {
			return cluster.Invalid("objects", "the list of files cannot be read").Because("one has no SHA-256, or no size")
		}
		has := git.HasLarge(repo, file.ID) || in.Operation == "download" && g.copies.needLarge(r.Context(), app, repo, file.ID)
		object := largeObject{Pointer: file}
		switch {
		case in.Operation == "upload" && has:
		case in.Operation == "upload":
			if left -= file.Bytes; left < 0 {
				return cluster.Invalid("size", "the files were not taken").Because("a push may bring %d GiB at once", git.MaxLargeBytes>>30).
					WithHint("push them in several steps, or keep them in a volume")
			}
			object.Actions = map[string]largeAction{"upload": {Href: largeHref(r, app.Name, file.ID), Header: map[string]string{"Content-Type": "application/octet-stream"}}}
		case has:
			object.Actions = map[string]largeAction{"download": {Href: largeHref(r, app.Name, file.ID)}}
		default:
			object.Error = &largeError{Code: http.StatusNotFound, Message: "the server does not have it; send it from a work tree that has it: git lfs push --all paas"}
		}
		out.Objects = append(out.Objects, object)
	}
	w.Header().Set("Content-Type", largeType)
	_ = json.NewEncoder(w).Encode(out) // the client is gone: nothing to do about it
	return nil
}

// largeHref returns the address of a file: on the server that git-lfs asked, under the name that it used.
func largeHref(r *http.Request, app cluster.AppName, id string) string {
	return "https://" + r.Host + PathPrefix + string(app) + ".git/" + largePrefix + id
}

// takeLarge stores a file that is pushed.
func (g *Host) takeLarge(w http.ResponseWriter, r *http.Request, repo string, file git.Pointer) error {
	if err := g.deployer.CheckRoom(); err != nil {
		return err
	}
	err := git.KeepLarge(repo, g.tmp, file.ID, r.Body)
	if errors.Is(err, git.ErrOtherFile) || r.Context().Err() != nil {
		return cluster.Invalid("file", "the file was not taken").Because("it did not arrive whole").WithHint("push again").Wrap(err)
	}
	if err == nil {
		w.WriteHeader(http.StatusOK)
	}
	return err
}

// sendLarge answers with a file, or the part of it that a download goes on with.
func (g *Host) sendLarge(w http.ResponseWriter, r *http.Request, app *cluster.App, repo string, file git.Pointer) error {
	f, err := g.openLarge(r.Context(), app, repo, file.ID)
	if errors.Is(err, fs.ErrNotExist) {
		return cluster.NotFound("large_file", "there is no such file")
	}
	if err != nil {
		return err
	}
	defer f.Close()
	w.Header().Set("Content-Type", "application/octet-stream")
	http.ServeContent(w, r, "", time.Time{}, f)
	return nil
}

// fillIn puts files of Git LFS in the places of their pointers. What no server has stays a
// pointer, and the builder says so.
func (g *Host) fillIn(ctx context.Context, app *cluster.App, repo, dir string) error {
	return git.FillIn(ctx, dir, func(p git.Pointer) (io.ReadCloser, error) { return g.openLarge(ctx, app, repo, p.ID) })
}
