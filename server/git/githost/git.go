package githost

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os/exec"
	"strings"
	"sync"
	"time"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
	"paas/server/control"
	"paas/server/deploy"
	"paas/server/deploy/pipeline"
	"paas/server/git"
)

const (
	uploadPack  = "git-upload-pack"
	receivePack = "git-receive-pack"
	// maxFetchRequest bounds what a fetch may ask: it is a list of hashes.
	maxFetchRequest = 64 << 20
	// maxRest and maxRestTime bound what is read of a request that git is done with:
	// as much again as may be pushed.
	maxRest     = 2 << 30
	maxRestTime = 2 * time.Minute
	// sshRestPause is how long the rest may pause if it comes over SSH, where a client may never end its input.
	sshRestPause = 3 * time.Second
)

// Host serves the apps' repositories over smart HTTP.
type Host struct {
	*control.Plane
	repos    *git.Repositories
	deployer pipeline.Pipeline
	copies   *copier
	tmp      string
	hooks    *hookServer
	hook     string // socket that hooks meet the server at

	applyPush    ApplyPushFunc
	projectTurns *deploy.Queue // one push to a project is applied at a time

	mu       sync.Mutex
	pushes   map[string]*push     // by their secret name; guarded by mu
	stopping bool                 // a push that comes now ends at once; guarded by mu
	written  map[string]time.Time // the last push to each repository, for quietTime; guarded by mu
}

// protocolRE is what git says of protocol versions; it goes into an environment.
var protocolRE = cluster.Pattern(`^[a-z0-9=:._-]{1,64}$`)

// ServeHTTP serves git's smart HTTP protocol at /git/{app}.git/…. The API has
// authorised the request, except for the role in a project; the children get the repository's path from here alone.
func (g *Host) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	name, action, ok := strings.Cut(strings.TrimPrefix(r.URL.Path, PathPrefix), ".git/")
	if !ok {
		http.NotFound(w, r)
		return
	}
	if file, ok := strings.CutPrefix(action, lfsPrefix); ok {
		g.serveLFS(w, r, cluster.AppName(name), file)
		return
	}
	if err := g.admit(r, cluster.AppName(name)); err != nil {
		g.refuse(w, err)
		return
	}
	repo, app, err := g.open(r.Context(), cluster.AppName(name))
	if err != nil {
		g.refuse(w, err)
		return
	}
	h := w.Header()
	h.Set("Cache-Control", "no-cache, max-age=0, must-revalidate")
	h.Set("X-Accel-Buffering", "no") // git gives up if nginx holds the keep-alive packets back
	switch {
	case action == "info/refs" && r.Method == http.MethodGet:
		g.advertise(w, r, repo)
	case action == uploadPack && r.Method == http.MethodPost:
		g.fetch(w, r, repo)
	case action == receivePack && r.Method == http.MethodPost:
		g.receive(w, r, app, repo)
	default:
		http.NotFound(w, r)
	}
}

// open returns the repository of an app that is not being destroyed.
func (g *Host) open(ctx context.Context, name cluster.AppName) (string, *cluster.App, error) {
	app, err := g.findOwner(ctx, name)
	if cluster.KindOf(err) == cluster.KindNotFound && cluster.UnitOfRepository(name).Project == "" {
		var e *cluster.Error
		errors.As(err, &e)
		if now := g.Store.State().CurrentName(name); now != name {
			return "", nil, e.WithFix("update the git remote", "paas git remote -a %s", now)
		}
		return "", nil, e.WithFix("create it", "paas apps create %s", name)
	}
	if err != nil {
		return "", nil, err
	}
	repo, err := g.repos.Open(ctx, app)
	if err != nil {
		return "", nil, err
	}
	return repo, app, g.current(ctx, app, repo)
}

// current makes sure that a repository is what was acknowledged, before it is served.
func (g *Host) current(ctx context.Context, app *cluster.App, repo string) error {
	var err error
	if g.Store.State().Repository(app.Name) == nil {
		err = g.adopt(ctx, app, repo)
	} else {
		err = g.copies.align(ctx, app.Name)
	}
	var e *cluster.Error
	if err == nil || errors.As(err, &e) || ctx.Err() != nil {
		return err
	}
	return g.behind(app, err)
}

// behind says that a repository lacks something that another server may have.
func (g *Host) behind(app *cluster.App, err error) error {
	g.Log.Warn("a repository cannot be served yet", "app", string(app.Name), "err", err)
	return cluster.Errorf(cluster.KindUnavailable, "git_behind", "the git history of %s is incomplete on this server", app.Name).
		Because("the servers that have the rest are not responding").WithFix("check which servers are up, then try again", "paas nodes").Wrap(err)
}

// Sweep removes the repositories of apps that are gone.
func (g *Host) Sweep() error {
	keys := sync.OnceValue(func() map[cluster.AppKey]bool { // when the repositories are listed, not before
		all := map[cluster.AppKey]bool{}
		for app := range g.Store.State().RepositoryOwners() {
			all[app.Key()] = true
		}
		return all
	})
	return g.repos.Sweep(func(key cluster.AppKey) bool { return !keys()[key] })
}

// refuse answers in plain text, which git shows to its user line by line.
func (g *Host) refuse(w http.ResponseWriter, err error) {
	var e *cluster.Error
	if !errors.As(err, &e) || e.Kind == cluster.KindInternal {
		g.Log.Error("internal error in git request", "err", err)
		e = cluster.Errorf(cluster.KindInternal, "internal", "internal error: see the server log")
	}
	WriteError(w, e)
}

// PathPrefix begins the paths of repositories: /git/APP.git/…
const PathPrefix = "/git/"

// WriteError is an answer that git shows.
func WriteError(w http.ResponseWriter, e *cluster.Error) {
	var text bytes.Buffer
	api.RenderPlain(&text, api.Progress{Kind: api.ProgressFailed, Error: e})
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.WriteHeader(rest.StatusOf(e.Kind))
	_, _ = w.Write(text.Bytes()) // the client is gone: nothing to do about it
}

// advertise lists refs.
func (g *Host) advertise(w http.ResponseWriter, r *http.Request, repo string) {
	service := r.URL.Query().Get("service")
	if service != uploadPack && service != receivePack {
		http.NotFound(w, r)
		return
	}
	if service == receivePack { // before anything is sent
		g.noteWrite(repo)
		if err := g.deployer.CheckRoom(); err != nil {
			g.refuse(w, err)
			return
		}
	}
	env := protocol(r)
	w.Header().Set("Content-Type", "application/x-"+service+"-advertisement")
	ctx, cancel := context.WithCancel(r.Context())
	out := answerTo(w, cancel, nothing)
	if service != uploadPack || !strings.Contains(strings.Join(env, ""), "version=2") {
		line := "# service=" + service + "\n"
		_, _ = fmt.Fprintf(out, "%04x%s0000", len(line)+4, line) // never fails
	}
	defer cancel()
	g.serve(ctx, out, http.NoBody, g.repos.Command(ctx, env, strings.TrimPrefix(service, "git-"), "--stateless-rpc", "--advertise-refs", repo))
}

// fetch sends objects.
func (g *Host) fetch(w http.ResponseWriter, r *http.Request, repo string) {
	body, err := plainBody(r)
	if err != nil {
		g.refuse(w, err)
		return
	}
	defer readRest(w, r)
	w.Header().Set("Content-Type", "application/x-git-upload-pack-result")
	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	g.serve(ctx, answerTo(w, cancel, nothing), io.LimitReader(body, maxFetchRequest),
		g.repos.Command(ctx, protocol(r), "upload-pack", "--stateless-rpc", repo))
}

// receive takes a push. Its hook finds its way back to this request by the secret
// name that is in the child's environment.
func (g *Host) receive(w http.ResponseWriter, r *http.Request, app *cluster.App, repo string) {
	if err := g.deployer.CheckRoom(); err != nil {
		g.refuse(w, err)
		return
	}
	body, err := plainBody(r)
	if err != nil {
		g.refuse(w, err)
		return
	}
	defer readRest(w, r)
	tenure, _ := g.CurrentTerm()
	if tenure == nil {
		g.refuse(w, control.ErrNotLeading)
		return
	}
	ctx, cancel := context.WithCancelCause(context.WithoutCancel(r.Context()))
	defer cancel(nil)
	defer context.AfterFunc(tenure, func() { cancel(control.ErrNotLeading) })() // what comes of it is the next leader's to say
	p := &push{actor: rest.ActorFrom(ctx), app: app.Name, repo: repo, gone: ctx.Done(), cancel: cancel, why: func() error { return context.Cause(ctx) }}
	defer context.AfterFunc(r.Context(), p.hangUp)()
	secret := g.expect(p)
	defer g.leave(ctx, secret, p)
	w.Header().Set("Content-Type", "application/x-git-receive-pack-result")
	env := append(protocol(r), envSocket+"="+g.hook, envPush+"="+secret)
	out := answerTo(w, p.hangUp, func() error {
		err := g.acknowledge(ctx, app, p)
		if err != nil {
			g.Log.Warn("push not acknowledged", "app", string(p.app), "err", err)
		}
		return err
	})
	if isOverSSH(ctx) && r.TLS != nil {
		// This push came over SSH to another server. Its body may stay open until the client has the result, and after
		// "Expect: 100-continue", net/http cannot send the header of a response while a Read waits.
		w.WriteHeader(http.StatusContinue)
		out.begin()
	}
	g.serve(ctx, out, body, g.repos.Command(ctx, env, "receive-pack", "--stateless-rpc", repo))
}

// readRest takes what a client still sends when git is done with the request, with a
// push because of its size for one: the answer to somebody who is cut off while they
// send does not arrive.
func readRest(w http.ResponseWriter, r *http.Request) {
	rc, body, piece := http.NewResponseController(w), io.LimitReader(r.Body, maxRest), make([]byte, 32<<10)
	for end := time.Now().Add(maxRestTime); time.Now().Before(end); {
		_ = rc.SetReadDeadline(time.Now().Add(min(restPause(r.Context()), time.Until(end)))) // as in serve
		if _, err := body.Read(piece); err != nil {
			return
		}
	}
}

// restPause returns how long to wait for more of a request's body when git has ended.
func restPause(ctx context.Context) time.Duration {
	if isOverSSH(ctx) {
		return sshRestPause
	}
	return maxRestTime
}

// isOverSSH reports whether a request has the ticket of an SSH key.
func isOverSSH(ctx context.Context) bool { return rest.ActorFrom(ctx).GitOnly }

// serve connects a child with a request. The child ends with ctx. An answer that cannot be whole is cut off:
// after one that only ends too early git waits for ever for the rest.
func (g *Host) serve(ctx context.Context, out *flushWriter, body io.Reader, cmd *exec.Cmd) {
	// HTTP/2 is always full duplex and says that it cannot be enabled.
	_ = out.rc.EnableFullDuplex()
	_ = out.rc.SetReadDeadline(time.Time{}) // transports without deadlines need none lifted
	var stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = out, &stderr
	var readers sync.WaitGroup
	defer readers.Wait()
	err := git.RunInteractive(ctx, cmd, body, &readers)
	_ = out.rc.SetReadDeadline(time.Now().Add(restPause(ctx))) // transports without deadlines end with the bytes
	if err != nil && ctx.Err() == nil {
		// What the user must know, git itself has said; this is for the operator.
		g.Log.Debug("git process exited", "err", err, "stderr", control.PlainLine(stderr.String()))
	}
	switch {
	case err == nil && !out.mute:
	case out.said || out.mute || ctx.Err() != nil:
		panic(http.ErrAbortHandler)
	default:
		reason, _, _ := strings.Cut(strings.TrimPrefix(cmp.Or(stderr.String(), err.Error()), "fatal: "), "\n")
		out.reject(cluster.Invalid("git", "git rejected the request").Because("%.300s", control.PlainLine(reason)))
	}
}

// nothing is what has to be settled before the answer to somebody who reads.
func nothing() error { return nil }

// flushWriter sends every piece at once. What cannot be sent is dropped: an error
// here would kill a child that may have to go on.
type flushWriter struct {
	w    http.ResponseWriter
	rc   *http.ResponseController
	gone func() // called when somebody hung up
	// settle makes true what the next piece may promise; if it cannot, nothing more
	// is sent.
	settle     func() error
	said, mute bool
	begun      bool // the header was sent before any output
}

// answerTo is the way of a child's output to a client; settle comes before each
// piece, gone when somebody hung up.
func answerTo(w http.ResponseWriter, gone func(), settle func() error) *flushWriter {
	return &flushWriter{w: w, rc: http.NewResponseController(w), gone: gone, settle: settle}
}

// begin sends the header of a successful response.
func (f *flushWriter) begin() {
	f.begun = true
	_ = f.rc.EnableFullDuplex() // only HTTP/1 needs it
	_ = f.rc.Flush()            // the next write fails too
}

// reject responds with an error in place of any output. After begin, that is the error packet of gitprotocol-pack(5).
func (f *flushWriter) reject(e *cluster.Error) {
	if !f.begun {
		WriteError(f.w, e)
		return
	}
	text := bytes.NewBufferString("ERR ")
	api.RenderPlain(text, api.Progress{Kind: api.ProgressFailed, Error: e})
	_, _ = fmt.Fprintf(f.w, "%04x%s", text.Len()+4, text) // these fail only if the client has left
	_ = f.rc.Flush()
}

func (f *flushWriter) Write(p []byte) (int, error) {
	if f.mute {
		return len(p), nil
	}
	err := f.settle()
	if err == nil {
		f.said = true
		_, err = f.w.Write(p)
	}
	if err == nil {
		err = f.rc.Flush()
	}
	if err != nil {
		f.mute = true
		f.gone()
	}
	return len(p), nil
}

// protocol passes git's wish for a protocol version on, if it is one.
func protocol(r *http.Request) []string {
	if v := r.Header.Get("Git-Protocol"); protocolRE().MatchString(v) {
		return []string{"GIT_PROTOCOL=" + v}
	}
	return nil
}

// plainBody undoes the compression that git uses for large requests.
func plainBody(r *http.Request) (io.Reader, error) {
	switch r.Header.Get("Content-Encoding") {
	case "", "identity":
		return r.Body, nil
	case "gzip", "x-gzip":
		z, err := gzip.NewReader(r.Body)
		if err != nil {
			return nil, cluster.Invalid("body", "the request body is not valid gzip").Wrap(err)
		}
		return z, nil
	}
	return nil, cluster.Invalid("content_encoding", "unsupported content encoding").Because("it must be gzip or none")
}
