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
	"paas/internal/atomicfile"
)

const (
	// linesSpan is the time range of old logs that one step copies.
	linesSpan = 24 * time.Hour
	// maxLineAge exceeds the age of the oldest lines: the audit trail is kept for a year.
	maxLineAge = 367 * linesSpan
	// historyRetryDelay is the delay after a failed step.
	historyRetryDelay = time.Minute
)

// history is the range of old data that a server has yet to copy, after it joined or was down for long. Metrics are
// missing from Since to Metrics, and logs from Since to Lines. Times are in Unix ms; an end of 0 means complete.
type history struct {
	Since   int64 `json:"since"`
	Metrics int64 `json:"metrics"`
	Lines   int64 `json:"lines"`
}

// historyFile returns the path of the file that keeps the history across restarts.
func historyFile(dir string) string { return filepath.Join(dir, "history.json") }

// beginHistory records that a server without stored metrics lacks all data before a time in Unix ms. It must run before
// the stores start.
func beginHistory(dir string, before int64) error {
	_, err := os.Stat(filepath.Join(dir, "metrics"))
	if !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return (&history{Metrics: before, Lines: before}).write(dir)
}

// recordDowntime records missing history if the newest local sample is too old to be handled as a gap.
func (c *collector) recordDowntime(newest int64) error {
	if newest == 0 || newest >= c.oldest {
		return nil
	}
	return c.recordMissingHistory(newest, c.oldest)
}

// recordMissingHistory records that this server must copy the data between two times in Unix ms.
func (c *collector) recordMissingHistory(since, before int64) error {
	if _, err := os.Stat(historyFile(c.dir)); !errors.Is(err, fs.ErrNotExist) {
		return err // nil if a copy is already in progress
	}
	return (&history{Since: since, Metrics: before, Lines: before}).write(c.dir)
}

func (h *history) write(dir string) error {
	if h.Metrics == 0 && h.Lines == 0 {
		return os.Remove(historyFile(dir))
	}
	text, err := json.Marshal(h)
	if err != nil {
		return err
	}
	return atomicfile.Write(historyFile(dir), text, 0o600)
}

// stepHistory copies the newest missing part of the history. It returns when to take the next step, or nil if the
// history is complete. The pause is as long as the copy took, to limit the load on the other servers.
func (c *collector) stepHistory(ctx context.Context) <-chan time.Time {
	text, err := os.ReadFile(historyFile(c.dir))
	if err != nil {
		return nil
	}
	var h history
	began, rest := time.Now(), time.Duration(0)
	if err = json.Unmarshal(text, &h); err == nil {
		err = c.copyHistory(ctx, &h)
	}
	if err == nil {
		err = h.write(c.dir)
		rest = time.Since(began)
	}
	if err != nil {
		c.Log.Debug("older metrics are not backfilled yet", "err", err)
		rest = historyRetryDelay
	}
	return time.After(rest)
}

// copyHistory copies one block of metrics or one day of logs from the first server that responds.
func (c *collector) copyHistory(ctx context.Context, h *history) error {
	var errs []error
	for _, id := range c.NearestServers() {
		if id == c.Self {
			continue
		}
		var err error
		if h.Metrics > 0 {
			err = c.copyBlock(ctx, id, h)
		} else {
			err = c.copyDay(ctx, id, h)
		}
		if err == nil {
			return nil
		}
		errs = append(errs, err)
	}
	if len(errs) == 0 {
		*h = history{} // there is no other server to copy from
	}
	return errors.Join(errs...)
}

// copyBlock copies the newest block of metrics that is missing.
func (c *collector) copyBlock(ctx context.Context, id cluster.NodeID, h *history) error {
	resp, err := c.peers.Request(ctx, id, http.MethodGet, fmt.Sprintf("/measurements/block?before=%d", h.Metrics), nil)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	begins, err := c.stores.FillBlock(ctx, resp.Body)
	if err != nil {
		return err
	}
	h.Metrics = begins
	if begins <= h.Since {
		h.Metrics = 0
	}
	return nil
}

// copyDay copies the lines of the newest day that is missing.
func (c *collector) copyDay(ctx context.Context, id cluster.NodeID, h *history) error {
	since := max(h.Since, time.Now().Add(-maxLineAge).UnixMilli())
	day := gap{from: max(since, h.Lines-linesSpan.Milliseconds()), to: h.Lines}
	if _, err := c.copyLines(ctx, id, day); err != nil {
		return err
	}
	if h.Lines = day.from; h.Lines <= since {
		h.Lines = 0
	}
	return nil
}
