package githost

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"paas/cluster"
	"paas/internal/atomicfile"
	"paas/internal/wait"
	"paas/server/control"
	"paas/server/deploy"
	"paas/server/git"
)

const (
	// copyTime bounds one copy of a repository: what a child may compute, and as much
	// again for the line.
	copyTime = 2 * git.MaxSeconds * time.Second
	// copyStall is how long a copy may stand still. A large history is counted before
	// its first byte.
	copyStall = time.Minute
	// indexTime is how long a server that is told to copy waits until its state knows
	// what the leader's does.
	indexTime = 10 * time.Second
	// maxPeerRequest bounds what servers ask one another: a hash for each of MaxRefs
	// refs, twice.
	maxPeerRequest = 4 << 20
)

// packRequest asks a server for objects. Born is the app's, exactly.
type packRequest struct {
	Born time.Time `json:"born"`
	Want []string  `json:"want"`
	Have []string  `json:"have"` // what the one who asks holds, with everything behind it
}

// packHead is the answer's first line. A pack follows, unless Lacks: the server does
// not hold what is wanted.
type packHead struct {
	Lacks   bool     `json:"lacks,omitempty"`
	Shallow []string `json:"shallow,omitempty"`
	Large   bool     `json:"large,omitempty"` // there are files of Git LFS, too: see lfsRequest
}

// copyRequest asks a server to fetch tips from who asks, and to answer when it holds
// them.
type copyRequest struct {
	Index uint64    `json:"index"` // of the state that knows the app
	Born  time.Time `json:"born"`
	Tips  []string  `json:"tips"`
	Large bool      `json:"large,omitempty"` // who asks has files of Git LFS, too
}

// readPeerRequest reads the app's name, or its key, and the body.
func readPeerRequest[T ~string](r *http.Request, validate func(T) error, into any) (T, error) {
	name := T(r.PathValue("app"))
	if err := validate(name); err != nil {
		return "", err
	}
	return name, json.NewDecoder(io.LimitReader(r.Body, maxPeerRequest)).Decode(into)
}

func allHashes(list ...string) bool {
	return !slices.ContainsFunc(list, func(s string) bool { return !deploy.HashRE().MatchString(s) })
}

// servePack gives another server objects. It asks the disk alone, not the state:
// what it does not hold it says.
func (c *copier) servePack(w http.ResponseWriter, r *http.Request) {
	var in packRequest
	key, err := readPeerRequest(r, cluster.ValidateRepositoryKey, &in)
	if err != nil || !allHashes(in.Want...) || !allHashes(in.Have...) {
		http.Error(w, "bad request", http.StatusBadRequest)
		return
	}
	repo := c.git.repos.Path(key)
	known, err := c.knows(r.Context(), repo, in)
	if err != nil {
		http.Error(w, control.PlainLine(err.Error()), http.StatusInternalServerError)
		return
	}
	out := json.NewEncoder(w)
	if known == nil {
		_ = out.Encode(packHead{Lacks: true}) // who asked is gone: nothing to do about it
		return
	}
	ends, err := git.Shallow(repo)
	if err != nil {
		http.Error(w, control.PlainLine(err.Error()), http.StatusInternalServerError)
		return
	}
	if out.Encode(packHead{Shallow: ends, Large: git.UsesLFS(repo)}) != nil {
		return
	}
	cmd := c.git.repos.Command(r.Context(), []string{"GIT_DIR=" + repo}, "pack-objects", "--revs", "--stdout", "--thin", "--delta-base-offset", "-q")
	var stderr bytes.Buffer
	cmd.Stdin, cmd.Stdout, cmd.Stderr = strings.NewReader(strings.Join(known, "\n")+"\n"), w, &stderr
	if err := git.Run(r.Context(), cmd); err != nil {
		if r.Context().Err() == nil {
			c.Log.Warn("failed to send git objects to another server", "app", string(key), "err", err, "stderr", control.PlainLine(stderr.String()))
		}
		panic(http.ErrAbortHandler) // half a pack must not look like a whole one
	}
}

// knows returns what to tell pack-objects; nil when something wanted is not here.
func (c *copier) knows(ctx context.Context, repo string, in packRequest) ([]string, error) {
	if !git.Belongs(repo, in.Born) {
		return nil, nil
	}
	asked := slices.Concat(in.Want, in.Have)
	if len(asked) == 0 {
		return nil, nil
	}
	said, err := c.git.repos.Output(ctx, repo, asked, "cat-file", "--batch-check=%(objectname)")
	if err != nil {
		return nil, err
	}
	var lines []string
	for i, answer := range strings.Split(strings.TrimSuffix(said, "\n"), "\n") {
		missing := strings.HasSuffix(answer, " missing")
		switch {
		case i < len(in.Want) && missing:
			return nil, nil
		case i < len(in.Want):
			lines = append(lines, answer)
		case !missing:
			lines = append(lines, "^"+answer)
		}
	}
	return lines, nil
}

// errLacks is of a server that does not hold what was asked for.
var errLacks = errors.New("objects not found")

// errDamaged is of a repository that does not take what it is given.
var errDamaged = errors.New("the local repository is corrupt")

// fetch brings tips and everything behind them from another server, but no files of Git
// LFS. It is durable when fetch returns.
func (c *copier) fetch(ctx context.Context, from cluster.NodeID, app *cluster.App, repo string, tips []string, have []string) error {
	ctx, cancel := context.WithTimeout(ctx, copyTime)
	defer cancel()
	body, err := json.Marshal(packRequest{Born: app.CreatedAt, Want: tips, Have: have})
	if err != nil {
		return fmt.Errorf("encode request: %w", err)
	}
	alive := time.AfterFunc(copyStall, cancel)
	defer alive.Stop()
	resp, err := c.peers.Request(ctx, from, http.MethodPost, "/git/"+string(app.Key())+"/pack", bytes.NewReader(body))
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	in := bufio.NewReader(wait.ResetOnRead(resp.Body, alive, copyStall))
	line, err := in.ReadBytes('\n')
	var head packHead
	if err == nil {
		err = json.Unmarshal(line, &head)
	}
	switch {
	case err != nil:
		return fmt.Errorf("read objects of %s: %w", from, err)
	case head.Lacks:
		return fmt.Errorf("request objects from %s: %w", from, errLacks)
	}
	if head.Large { // first, so that syncLFS knows of them whatever becomes of this copy
		if err := git.ExpectLFS(repo); err != nil {
			return err
		}
	}
	return c.take(ctx, repo, head, in, tips)
}

// take puts a pack into a repository and checks that nothing is missing.
func (c *copier) take(ctx context.Context, repo string, head packHead, pack io.Reader, tips []string) error {
	ends, err := git.Shallow(repo)
	if err != nil {
		return err
	}
	onlyHere := slices.DeleteFunc(ends, func(end string) bool { return slices.Contains(head.Shallow, end) })
	cmd := c.git.repos.Command(ctx, []string{"GIT_DIR=" + repo}, "index-pack", "--stdin", "--fix-thin")
	var stderr bytes.Buffer
	cmd.Dir, cmd.Stdin, cmd.Stderr = repo, pack, &stderr
	defer c.git.repos.BeginWrite(repo)()
	if err := git.Run(ctx, cmd); err != nil {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		return fmt.Errorf("%w: index-pack: %w: %.300s", errDamaged, err, control.PlainLine(stderr.String()))
	}
	if err := git.SetShallow(repo, slices.Concat(head.Shallow, onlyHere)); err != nil {
		return err
	}
	if err := atomicfile.SyncDir(filepath.Join(repo, "objects", "pack")); err != nil {
		return fmt.Errorf("store objects: %w", err)
	}
	if !c.git.repos.Complete(ctx, repo, tips) {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		return fmt.Errorf("%w: objects are missing", errDamaged)
	}
	return c.checkShallow(ctx, repo, onlyHere, tips)
}

// checkShallow fails if the refs or tips lead to a commit that is shallow only on this server: the other one has the
// history behind it, and has left that out of its pack. Other such commits are harmless, because the other server has
// only collected them earlier.
func (c *copier) checkShallow(ctx context.Context, repo string, onlyHere, tips []string) error {
	if len(onlyHere) == 0 {
		return nil
	}
	roots, err := c.git.repos.Roots(ctx, repo, tips)
	if err == nil && slices.ContainsFunc(onlyHere, func(commit string) bool { return slices.Contains(roots, commit) }) {
		return fmt.Errorf("%w: shallow commits differ", errDamaged)
	}
	return err
}

// serveCopy makes this server hold what the one who asks has. The leader asks before
// it acknowledges a push.
func (c *copier) serveCopy(w http.ResponseWriter, r *http.Request) {
	var in copyRequest
	name, err := readPeerRequest(r, cluster.ValidateRepositoryName, &in)
	peer := control.CallerOf(r)
	if err != nil || peer.ID == "" || !allHashes(in.Tips...) || len(in.Tips) == 0 {
		http.Error(w, "bad request", http.StatusBadRequest)
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), copyTime)
	defer cancel()
	if err := c.copyFrom(ctx, peer.ID, name, in); err != nil {
		if ctx.Err() == nil {
			c.Log.Warn("objects of a push were not copied", "app", string(name), "node", string(peer.ID), "err", err)
		}
		http.Error(w, control.PlainLine(err.Error()), http.StatusConflict)
		return
	}
	w.WriteHeader(http.StatusNoContent)
}

func (c *copier) copyFrom(ctx context.Context, from cluster.NodeID, name cluster.AppName, in copyRequest) error {
	waiting, cancel := context.WithTimeout(ctx, indexTime)
	defer cancel()
	if err := c.Until(waiting, func(st *cluster.State) (bool, error) { return st.Index() >= in.Index, nil }); err != nil {
		return fmt.Errorf("wait for the state: %w", err)
	}
	leave, err := c.turns.Enter(ctx, name, "a copy", func(string) {})
	if err != nil {
		return err
	}
	defer leave()
	app, err := c.Store.State().RepositoryOwner(name)
	if err != nil {
		return err
	}
	if !app.CreatedAt.Equal(in.Born) {
		return cluster.Conflict("app_anew", "app %s was recreated", name)
	}
	repo, err := c.git.repos.Open(ctx, app)
	if err != nil {
		return err
	}
	defer c.git.noteWrite(repo)
	err = c.obtain(ctx, app, repo, in.Tips, from)
	if errors.Is(err, errDamaged) && ctx.Err() == nil { // a look that was broken off says nothing
		if err = c.renew(ctx, app, repo, err); err == nil {
			err = c.obtain(ctx, app, repo, in.Tips, from)
		}
	}
	if err != nil || !in.Large {
		return err
	}
	return c.syncLFSFrom(ctx, from, app, repo)
}
