package web

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"sync"
	"time"

	"paas/cluster"
)

// liveHeartbeat is the interval between heartbeats on an idle change stream. The script considers the stream lost after
// two missed heartbeats.
const liveHeartbeat = 2 * time.Second

// liveEnd makes the script reload its page when the session has ended, which shows the login page.
const liveEnd = "event: end\ndata: {}\n\n"

// live streams the names of changed apps as server-sent events whose IDs are Raft indexes. One tab reads it for the
// whole browser.
func (s *Site) live(w http.ResponseWriter, r *http.Request) {
	v, err := s.Authenticate(r)
	w.Header().Set("Content-Type", "text/event-stream")
	if errors.Is(err, ErrLoggedOut) { // an error status would only make the script retry
		_, _ = io.WriteString(w, liveEnd)
		return
	}
	if err != nil {
		http.Error(w, "cannot verify the session; try again", http.StatusServiceUnavailable)
		return
	}
	since, _ := strconv.ParseUint(r.URL.Query().Get("since"), 10, 64) // an invalid number requests all changes
	if last, err := strconv.ParseUint(r.Header.Get("Last-Event-ID"), 10, 64); err == nil {
		since = max(since, last)
	}
	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	out := &eventWriter{w: w, rc: http.NewResponseController(w), gone: cancel}
	out.send("retry: 500\n\n")
	if v.OnlyVisits() {
		out.beat(ctx)
		return
	}
	var beat sync.WaitGroup
	var granted sync.Once
	err = v.API.FollowChanges(ctx, since, func(c cluster.Changes) error {
		granted.Do(func() { beat.Go(func() { out.beat(ctx) }) }) // an earlier heartbeat would hide that there is no leader
		body, err := json.Marshal(c)
		if err == nil {
			out.send(fmt.Sprintf("id: %d\ndata: %s\n\n", c.Index, body))
		}
		return err
	})
	cancel()
	beat.Wait()
	if cluster.KindOf(err) == cluster.KindUnauthenticated {
		out.send(liveEnd)
	}
}

// eventWriter serializes the writes of two goroutines to a stream.
type eventWriter struct {
	mu   sync.Mutex
	w    http.ResponseWriter // guarded by mu
	rc   *http.ResponseController
	gone context.CancelFunc
}

func (e *eventWriter) send(text string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	_ = e.rc.SetWriteDeadline(time.Now().Add(6 * liveHeartbeat)) // fails only on a dead connection
	if _, err := e.w.Write([]byte(text)); err != nil || e.rc.Flush() != nil {
		e.gone()
	}
}

func (e *eventWriter) beat(ctx context.Context) {
	tick := time.NewTicker(liveHeartbeat)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
			e.send("event: beat\ndata: {}\n\n")
		case <-ctx.Done():
			return
		}
	}
}
