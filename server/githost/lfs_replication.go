package githost

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"time"

	"paas/cluster"
	"paas/server/control"
	"paas/server/git"
)

// maxLargeList bounds a server's list of an app's files of Git LFS: some 300,000.
const maxLargeList = 32 << 20

// largeRequest asks a server for one of an app's files of Git LFS, or, without an ID, for
// the list of them.
type largeRequest struct {
	Born time.Time `json:"born"` // the app's, exactly
	ID   string    `json:"id,omitempty"`
}

// serveLarge gives another server files of Git LFS.
func (c *copier) serveLarge(w http.ResponseWriter, r *http.Request) {
	var in largeRequest
	key, err := readPeerRequest[cluster.AppKey](r, &in)
	if err != nil || in.ID != "" && !(git.Pointer{ID: in.ID}).Valid() {
		http.Error(w, "bad request", http.StatusBadRequest)
		return
	}
	repo := c.git.repos.Path(key)
	here := git.Belongs(repo, in.Born)
	if in.ID == "" {
		all := []git.Pointer{}
		if here {
			all, err = git.ListLarge(repo)
		}
		if err != nil {
			http.Error(w, control.PlainLine(err.Error()), http.StatusInternalServerError)
			return
		}
		_ = json.NewEncoder(w).Encode(all) // who asked is gone: nothing to do about it
		return
	}
	if !here {
		http.Error(w, "no such app", http.StatusNotFound)
		return
	}
	f, err := git.OpenLarge(repo, in.ID)
	if err != nil {
		http.Error(w, "no such file", http.StatusNotFound)
		return
	}
	defer f.Close()
	http.ServeContent(w, r, "", time.Time{}, f)
}

// askLarge sends a largeRequest. The answer ends when nothing more comes.
func (c *copier) askLarge(ctx context.Context, from cluster.NodeID, app *cluster.App, id string, read func(io.Reader) error) error {
	ctx, cancel := context.WithTimeout(ctx, copyTime)
	defer cancel()
	body, err := json.Marshal(largeRequest{Born: app.CreatedAt, ID: id})
	if err != nil {
		return fmt.Errorf("encode request: %w", err)
	}
	alive := time.AfterFunc(copyStall, cancel)
	defer alive.Stop()
	resp, err := c.peers.Request(ctx, from, http.MethodPost, "/git/"+string(app.Key())+"/large", bytes.NewReader(body))
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	return read(&livelyReader{resp.Body, alive})
}

// alignLarge fetches the files of Git LFS that this server lacks from the first one that
// gives its own. A push waits for a majority only: the copy of a slower server may end
// between the commits and these files.
func (c *copier) alignLarge(ctx context.Context, app *cluster.App) error {
	repo := c.git.repos.Path(app.Key())
	if !git.HasAnyLarge(repo) {
		return nil
	}
	var errs []error
	for _, from := range c.ServersLeaderFirst() {
		err := c.followLarge(ctx, from, app, repo)
		if err == nil {
			return nil
		}
		errs = append(errs, err)
	}
	err := errors.Join(errs...)
	if errors.Is(err, git.ErrOtherFile) { // it would be as damaged the next time
		c.Log.Warn("files of Git LFS were not copied", "app", string(app.Name), "err", err)
		return nil
	}
	return err
}

// followLarge fetches the files of Git LFS that another server has and this one lacks.
func (c *copier) followLarge(ctx context.Context, from cluster.NodeID, app *cluster.App, repo string) error {
	var all []git.Pointer
	err := c.askLarge(ctx, from, app, "", func(r io.Reader) error { return json.NewDecoder(io.LimitReader(r, maxLargeList)).Decode(&all) })
	if err != nil {
		return fmt.Errorf("list large files: %w", err)
	}
	for _, file := range all {
		if !file.Valid() || git.HasLarge(repo, file.ID) {
			continue
		}
		if err := c.fetchLarge(ctx, from, app, repo, file.ID); err != nil {
			return err
		}
	}
	return nil
}

func (c *copier) fetchLarge(ctx context.Context, from cluster.NodeID, app *cluster.App, repo, id string) error {
	err := c.askLarge(ctx, from, app, id, func(r io.Reader) error { return git.KeepLarge(repo, c.git.tmp, id, r) })
	if err != nil {
		return fmt.Errorf("copy large file %.12s: %w", id, err)
	}
	return nil
}

// needLarge reports whether this server has a file, fetched from another one if need be:
// one that has just taken the lead may lack what was pushed to the one before.
func (c *copier) needLarge(ctx context.Context, app *cluster.App, repo, id string) bool {
	if git.HasLarge(repo, id) {
		return true
	}
	for _, from := range c.ServersLeaderFirst() {
		if c.fetchLarge(ctx, from, app, repo, id) == nil {
			return true
		}
	}
	return false
}

// openLarge opens a file of Git LFS that any server has; the error of others is
// fs.ErrNotExist.
func (g *Host) openLarge(ctx context.Context, app *cluster.App, repo, id string) (*os.File, error) {
	f, err := git.OpenLarge(repo, id)
	if errors.Is(err, fs.ErrNotExist) && g.copies.needLarge(ctx, app, repo, id) {
		return git.OpenLarge(repo, id)
	}
	return f, err
}
