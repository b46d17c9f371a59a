package deploy

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strconv"
	"time"

	"paas/cluster"
	"paas/internal/atomicfile"
	"paas/internal/wait"
	"paas/server/control"
)

const (
	// logTime bounds the copy of one log, of maxLogBytes at most.
	logTime = 30 * time.Second
	// logAgain is how often a log that a silent server may have is asked for.
	logAgain = time.Minute
)

// logNameRE are the files that servers give each other.
var logNameRE = cluster.Pattern(`^(b-[0-9]{1,20}(_[0-9]{1,3})?\.log|d-[0-9]{1,20}\.release\.log)$`)

// logCopier brings the logs of builds and release commands that ended to this
// server's disk. They are made where the leader is; whoever leads next can show them.
type logCopier struct {
	*control.Plane
	logs  *buildLogs
	peers *control.Peering
	tmp   string
}

// serveLog gives another server a log: 204 if it is not here.
func (c *logCopier) serveLog(w http.ResponseWriter, r *http.Request) {
	name := r.PathValue("name")
	if !logNameRE().MatchString(name) {
		http.Error(w, "bad request", http.StatusBadRequest)
		return
	}
	f, err := os.Open(c.logs.path(name))
	if err != nil {
		w.WriteHeader(http.StatusNoContent)
		return
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		http.Error(w, "cannot read it", http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Length", strconv.FormatInt(info.Size(), 10))
	_, _ = io.CopyN(w, f, info.Size()) // who asked counts the bytes
}

// endedLog is a log that nobody writes to any more.
type endedLog struct {
	name string
	node cluster.NodeID // where it was written, if that is known
}

func logOfBuild(b *cluster.Build) endedLog {
	return endedLog{resumedLogName(b.ID, b.Resumes), b.Node}
}

// updatePending adds the logs that have ended in d to pending, and removes those whose record is gone.
func updatePending(pending map[string]endedLog, d cluster.Diff) {
	for old, now := range d.Builds() {
		if now == nil {
			if _, err := d.New.Build(old.ID); err != nil { // otherwise its app was renamed
				delete(pending, logOfBuild(old).name)
			}
		} else if now.Settled() {
			pending[logOfBuild(now).name] = logOfBuild(now)
		}
	}
	for old, now := range d.Deployments() {
		if now == nil {
			if _, err := d.New.Deployment(old.ID); err != nil {
				delete(pending, releaseLogName(old.ID))
			}
		} else if !now.CommandAt.IsZero() && now.State != cluster.DeploymentReleasing {
			pending[releaseLogName(now.ID)] = endedLog{name: releaseLogName(now.ID)}
		}
	}
}

// Run copies until ctx ends.
func (c *logCopier) Run(ctx context.Context) error {
	if !wait.For(ctx, c.CaughtUp()) {
		return nil
	}
	var seen *cluster.State
	pending := map[string]endedLog{}
	var backoff wait.Backoff
	for {
		st := c.Store.State()
		delay := time.Hour
		updatePending(pending, st.Since(seen))
		if seen = st; c.pass(ctx, pending) {
			backoff.Reset()
		} else { // a busy cluster's changes make no storm of questions
			delay = logAgain
			_ = wait.Sleep(ctx, backoff.Next()) // newer sees the end
		}
		if c.AwaitChange(ctx, st, delay) != nil {
			return nil
		}
	}
}

// pass copies the pending logs, and removes those that are here now or on no server. It reports whether none is left.
func (c *logCopier) pass(ctx context.Context, pending map[string]endedLog) bool {
	silent := map[cluster.NodeID]bool{}
	for name, l := range pending {
		if _, err := c.bring(ctx, l, silent); err != nil {
			c.Log.Debug("log was not copied yet", "log", name, "err", err)
			continue
		}
		delete(pending, name)
	}
	return len(pending) == 0
}

// bring makes a log be here, if any server has it. Servers in silent are not asked;
// those that do not answer are added. An error says that one may have it.
func (c *logCopier) bring(ctx context.Context, l endedLog, silent map[cluster.NodeID]bool) (found bool, err error) {
	if _, err := os.Stat(c.logs.path(l.name)); err == nil {
		return true, nil
	}
	from := c.ServersLeaderFirst()
	if i := slices.Index(from, l.node); i > 0 {
		from[0], from[i] = from[i], from[0]
	}
	var errs []error
	for _, id := range from {
		if silent[id] {
			errs = append(errs, fmt.Errorf("server %s is not responding", id))
			continue
		}
		found, err := c.fetch(ctx, id, l.name)
		if found {
			return true, nil
		}
		if err != nil {
			silent[id] = true
			errs = append(errs, err)
		}
	}
	return false, errors.Join(errs...)
}

// fetch copies a log from another server, whole or not at all.
func (c *logCopier) fetch(ctx context.Context, from cluster.NodeID, name string) (found bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, logTime)
	defer cancel()
	resp, err := c.peers.Request(ctx, from, http.MethodGet, "/logs/"+name, nil)
	if err != nil {
		return false, err
	}
	defer resp.Body.Close()
	if resp.StatusCode == http.StatusNoContent {
		return false, nil
	}
	f, err := atomicfile.Create(c.tmp)
	if err != nil {
		return false, fmt.Errorf("copy log: %w", err)
	}
	defer f.Discard()
	if _, err := io.Copy(f, io.LimitReader(resp.Body, 2*maxLogBytes)); err != nil {
		return false, fmt.Errorf("copy log: %w", err)
	}
	if err := f.Commit(c.logs.path(name)); err != nil {
		return false, fmt.Errorf("copy log: %w", err)
	}
	return true, nil
}

// need is bring for a person who wants to read the log of what ended.
func (c *logCopier) need(ctx context.Context, l endedLog, of string) error {
	if _, err := c.bring(ctx, l, map[cluster.NodeID]bool{}); err != nil {
		return c.unavailable(l, of, err)
	}
	return nil
}

// needOfBuild is need for a build that has ended, and returns the name of its log. If no server provides the last leader's log,
// that is the newest part from an earlier leader.
func (c *logCopier) needOfBuild(ctx context.Context, b *cluster.Build) (string, error) {
	whole, silent := logOfBuild(b), map[cluster.NodeID]bool{}
	found, err := c.bring(ctx, whole, silent)
	for resumes := b.Resumes - 1; !found && resumes >= 0; resumes-- {
		part := endedLog{name: resumedLogName(b.ID, resumes)}
		if here, _ := c.bring(ctx, part, silent); here { // err already tells of the silent servers
			return part.name, nil
		}
	}
	if err != nil {
		return "", c.unavailable(whole, "build "+string(b.ID), err)
	}
	return whole.name, nil
}

func (c *logCopier) unavailable(l endedLog, of string, err error) error {
	why := "the server that stores it is not responding"
	if l.node != "" {
		why = "node " + control.NodeName(c.Store.State(), l.node) + " stores it and is not responding"
	}
	return cluster.Errorf(cluster.KindUnavailable, "log_away", "the log of %s is unavailable", of).Because("%s", why).
		WithFix("check which servers are up, then try again", "paas nodes").Wrap(err)
}
