package observe

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"paas/cluster"
	"paas/identity"
	"paas/wait"
)

const (
	// linesSpan is the time whose lines are copied at once from a server's past.
	linesSpan = 24 * time.Hour
	// The oldest lines are younger than linesKept: the audit trail is kept for a year.
	linesKept = 367 * linesSpan
	// historyPause follows a step that failed.
	historyPause = time.Minute
)

// history notes what a server has yet to copy of the time before it came, or of a long time in which
// it was away: metrics and lines from Since on that are older than the other moments, in Unix ms.
// 0: all is copied.
type history struct {
	Since   int64 `json:"since"`
	Metrics int64 `json:"metrics"`
	Lines   int64 `json:"lines"`
}

// historyFile notes it across restarts.
func historyFile(dir string) string { return filepath.Join(dir, "history.json") }

// beginHistory notes that this server lacks everything before a moment (Unix ms), if it never kept
// any measurements. It has to run before the stores do.
func beginHistory(dir string, before int64) error {
	_, err := os.Stat(filepath.Join(dir, "metrics"))
	if !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return (&history{Metrics: before, Lines: before}).write(dir)
}

// wasAway notes what this server lacks if the newest that it has is older than what counts as a
// gap.
func (m *measurements) wasAway(newest int64) error {
	if newest == 0 || newest >= m.oldest {
		return nil
	}
	return m.lacks(newest, m.oldest)
}

// lacks notes that this server has to copy what is between two moments (Unix ms).
func (m *measurements) lacks(since, before int64) error {
	if _, err := os.Stat(historyFile(m.dir)); !errors.Is(err, fs.ErrNotExist) {
		return err // without one it copies already
	}
	return (&history{Since: since, Metrics: before, Lines: before}).write(m.dir)
}

func (h *history) write(dir string) error {
	if h.Metrics == 0 && h.Lines == 0 {
		return os.Remove(historyFile(dir))
	}
	text, err := json.Marshal(h)
	if err != nil {
		return err
	}
	return identity.WriteFile(historyFile(dir), text)
}

// inherit copies the next part of the history, the newest first. It reports false when there is
// none. It rests as long as it worked, so that other servers have time for the cluster.
func (m *measurements) inherit(ctx context.Context) (more bool) {
	text, err := os.ReadFile(historyFile(m.dir))
	if err != nil {
		return false // it is complete
	}
	var h history
	began, rest := time.Now(), time.Duration(0)
	if err = json.Unmarshal(text, &h); err == nil {
		err = m.copyHistory(ctx, &h)
	}
	if err == nil {
		err = h.write(m.dir)
		rest = time.Since(began)
	}
	if err != nil {
		m.Log.Debug("older measurements wait to be copied", "err", err)
		rest = historyPause
	}
	return wait.Sleep(ctx, rest) == nil
}

// copyHistory copies one block of metrics, or the lines of one day, from the first server that
// answers.
func (m *measurements) copyHistory(ctx context.Context, h *history) error {
	var errs []error
	for _, id := range m.NearestServers() {
		if id == m.Self {
			continue
		}
		var err error
		if h.Metrics > 0 {
			err = m.copyBlock(ctx, id, h)
		} else {
			err = m.copyDay(ctx, id, h)
		}
		if err == nil {
			return nil
		}
		errs = append(errs, err)
	}
	if len(errs) == 0 {
		*h = history{} // this server is the cluster's only one, and its past is its own
	}
	return errors.Join(errs...)
}

// copyBlock copies the newest block of metrics that is missing.
func (m *measurements) copyBlock(ctx context.Context, id cluster.NodeID, h *history) error {
	resp, err := m.peers.Request(ctx, id, http.MethodGet, fmt.Sprintf("/measurements/block?before=%d", h.Metrics), nil)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	begins, err := m.stores.FillBlock(ctx, resp.Body)
	if err != nil {
		return err
	}
	if h.Metrics = begins; begins <= h.Since {
		h.Metrics = 0
	}
	return nil
}

// copyDay copies the lines of the newest day that is missing.
func (m *measurements) copyDay(ctx context.Context, id cluster.NodeID, h *history) error {
	since := max(h.Since, time.Now().Add(-linesKept).UnixMilli())
	day := gap{from: max(since, h.Lines-linesSpan.Milliseconds()), to: h.Lines}
	if _, err := m.copyLines(ctx, id, day); err != nil {
		return err
	}
	if h.Lines = day.from; h.Lines <= since {
		h.Lines = 0
	}
	return nil
}
