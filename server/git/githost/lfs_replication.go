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
	"paas/internal/wait"
	"paas/server/control"
	"paas/server/git"
)

// maxLFSList limits the bytes of an app's list of LFS objects, to about 300,000 objects.
const maxLFSList = 32 << 20

// lfsRequest requests one of an app's LFS objects from a server, or without an ID their list.
type lfsRequest struct {
	Born time.Time `json:"born"` // the app's exact creation time
	ID   string    `json:"id,omitempty"`
}

// serveLFS sends LFS objects to another server.
func (c *copier) serveLFS(w http.ResponseWriter, r *http.Request) {
	var in lfsRequest
	key, err := readPeerRequest(r, cluster.ValidateRepositoryKey, &in)
	if err != nil || in.ID != "" && !(git.Pointer{ID: in.ID}).Valid() {
		http.Error(w, "bad request", http.StatusBadRequest)
		return
	}
	repo := c.git.repos.Path(key)
	here := git.Belongs(repo, in.Born)
	if in.ID == "" {
		all := []git.Pointer{}
		if here {
			all, err = git.ListUsedLFS(repo)
		}
		if err != nil {
			http.Error(w, control.PlainLine(err.Error()), http.StatusInternalServerError)
			return
		}
		_ = json.NewEncoder(w).Encode(all) // the caller has disconnected
		return
	}
	if !here {
		http.Error(w, "no such app", http.StatusNotFound)
		return
	}
	f, err := git.OpenLFS(repo, in.ID)
	if err != nil {
		http.Error(w, "no such file", http.StatusNotFound)
		return
	}
	defer f.Close()
	http.ServeContent(w, r, "", time.Time{}, f)
}

// requestLFS sends an lfsRequest. It gives up when the response stalls.
func (c *copier) requestLFS(ctx context.Context, from cluster.NodeID, app *cluster.App, id string, read func(io.Reader) error) error {
	ctx, cancel := context.WithTimeout(ctx, copyTime)
	defer cancel()
	body, err := json.Marshal(lfsRequest{Born: app.CreatedAt, ID: id})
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
	return read(wait.ResetOnRead(resp.Body, alive, copyStall))
}

// syncLFS fetches missing LFS objects from the first server that responds. A push waits only for a majority, so a
// slower server may have the commits without their objects.
func (c *copier) syncLFS(ctx context.Context, app *cluster.App) error {
	repo := c.git.repos.Path(app.Key())
	if !git.UsesLFS(repo) {
		return nil
	}
	var errs []error
	for _, from := range c.ServersLeaderFirst() {
		err := c.syncLFSFrom(ctx, from, app, repo)
		if err == nil {
			return nil
		}
		errs = append(errs, err)
	}
	err := errors.Join(errs...)
	if errors.Is(err, git.ErrHashMismatch) { // a retry would get the same damaged object
		c.Log.Warn("failed to copy Git LFS files", "app", string(app.Name), "err", err)
		return nil
	}
	return err
}

// syncLFSFrom fetches the LFS objects that another server has and this one lacks.
func (c *copier) syncLFSFrom(ctx context.Context, from cluster.NodeID, app *cluster.App, repo string) error {
	var all []git.Pointer
	err := c.requestLFS(ctx, from, app, "", func(r io.Reader) error { return json.NewDecoder(io.LimitReader(r, maxLFSList)).Decode(&all) })
	if err != nil {
		return fmt.Errorf("list LFS files: %w", err)
	}
	for _, file := range all {
		if !file.Valid() || git.HasLFS(repo, file.ID) {
			continue
		}
		if err := c.fetchLFS(ctx, from, app, repo, file.ID); err != nil {
			return err
		}
	}
	return nil
}

func (c *copier) fetchLFS(ctx context.Context, from cluster.NodeID, app *cluster.App, repo, id string) error {
	err := c.requestLFS(ctx, from, app, id, func(r io.Reader) error { return git.StoreLFS(repo, c.git.tmp, id, r) })
	if err != nil {
		return fmt.Errorf("copy LFS file %.12s: %w", id, err)
	}
	return nil
}

// ensureLFS reports whether this server has an object, and fetches it if necessary. A new leader may lack objects that
// were pushed to its predecessor.
func (c *copier) ensureLFS(ctx context.Context, app *cluster.App, repo, id string) bool {
	if git.HasLFS(repo, id) {
		return true
	}
	for _, from := range c.ServersLeaderFirst() {
		if c.fetchLFS(ctx, from, app, repo, id) == nil {
			return true
		}
	}
	return false
}

// openLFS opens an LFS object. The error is fs.ErrNotExist if no server has it.
func (g *Host) openLFS(ctx context.Context, app *cluster.App, repo, id string) (*os.File, error) {
	f, err := git.OpenLFS(repo, id)
	if errors.Is(err, fs.ErrNotExist) && g.copies.ensureLFS(ctx, app, repo, id) {
		return git.OpenLFS(repo, id)
	}
	return f, err
}
