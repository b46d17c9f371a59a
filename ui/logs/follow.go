package logs

import (
	"context"
	"errors"
	"fmt"
	"html/template"
	"maps"
	"net/http"
	"slices"
	"sync"
	"time"

	"paas/api/mesh"
	"paas/cluster/format"
	"paas/cluster/logline"
	"paas/internal/wait"
	"paas/ui/web"
)

const (
	// followPause is the interval between searches for new lines.
	followPause = 500 * time.Millisecond
	// lateLines bounds the delay with which a node's lines reach the servers.
	lateLines = 5 * time.Second
	// feedPause is the interval between batches of lines. The first line after an idle time only waits for tracePause.
	feedPause = 250 * time.Millisecond
	// tracePause is the time without a line after which a stack trace counts as complete. A batch waits for that at most
	// traceWaits times.
	tracePause, traceWaits = 30 * time.Millisecond, 4
	// busyPause replaces feedPause while lines are dropped. Each batch then replaces the whole page, and users need
	// time to read.
	busyPause = time.Second
	// feedLines and feedNotices limit the entries of a batch, so that a page has room for all of it.
	feedLines, feedNotices = linesShown - feedNotices - 1, 49
)

// followLogs streams new lines as HTML list items. Those of one app without a filter come from its replicas, and all
// others from the stored logs.
func (h handler) followLogs(w http.ResponseWriter, r *http.Request) {
	v, err := h.Authenticate(r)
	if err != nil {
		http.Error(w, "sign in first", http.StatusUnauthorized)
		return
	}
	s := SearchOf(r.URL.Query())
	q, err := requestOf(r.Context(), v, s, 0) // all lines, so that the feed can count the dropped ones
	if err != nil {
		http.Error(w, "the search is not valid", http.StatusUnprocessableEntity)
		return
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	since, _ := time.Parse(time.RFC3339Nano, r.URL.Query().Get("after")) // zero: everything new
	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	f := newFeed()
	var writing sync.WaitGroup
	writing.Go(func() {
		defer cancel()
		f.write(ctx, w, h.Part("log-row"))
	})
	send := func(l mesh.LogLine) error {
		if l.At.After(since.Add(-lateLines)) { // the script skips duplicates
			f.add(labelled(l, q, v.ProjectName()))
		}
		return nil
	}
	if s.needsStore() || len(q.Apps) > 1 {
		err = followSearch(ctx, v, q, since, send)
	} else {
		err = v.API.Logs(ctx, mesh.LogsRequest{App: q.Apps[0], Follow: true, Lines: linesShown, Instance: q.Instance, Type: q.Process}, send)
	}
	close(f.more)
	writing.Wait()
	if err != nil && !errors.Is(err, context.Canceled) {
		h.Log.Debug("log stream closed", "app", string(q.Apps[0]), "err", err)
	}
}

// followSearch polls for lines after the last one, and sends each line once.
func followSearch(ctx context.Context, v *web.Visit, q logline.Search, since time.Time, send func(mesh.LogLine) error) error {
	if since.IsZero() {
		since = v.Now
	}
	shown, late := map[string]time.Time{}, lateLines
	tick := time.NewTicker(followPause)
	defer tick.Stop()
	for {
		q.Since = since.Add(-late)
		found := 0
		err := v.API.SearchOutput(ctx, q, func(l mesh.LogLine) error {
			key := l.At.String() + string(l.App) + l.Instance + l.Text
			if _, again := shown[key]; again {
				return nil
			}
			found++
			shown[key] = l.At
			if l.At.After(since) {
				since = l.At
			}
			return send(l)
		})
		if err != nil {
			return err
		}
		late = lateLines
		if found > linesShown { // more than the page shows: rereading them all would cost more than late lines are worth
			late = 0
		}
		maps.DeleteFunc(shown, func(_ string, at time.Time) bool { return at.Before(since.Add(-2 * lateLines)) })
		select {
		case <-tick.C:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// feed buffers lines on their way to a page. When more arrive than a page shows, the oldest are dropped and counted,
// because they would scroll away unread.
type feed struct {
	more chan struct{} // has a value when there are lines; closed after the last one

	mu      sync.Mutex
	lines   []mesh.LogLine // guarded by mu
	left    int            // lines dropped before them, guarded by mu
	added   int            // lines since the last cut, guarded by mu
	last    time.Time      // when the newest line came, guarded by mu
	tracers tracers        // guarded by mu
}

func newFeed() *feed { return &feed{more: make(chan struct{}, 1), tracers: tracers{}} }

func (f *feed) add(l mesh.LogLine) {
	f.mu.Lock()
	f.lines, f.last = f.tracers.appendTo(f.lines, l), time.Now()
	f.added++
	if f.added > linesShown {
		f.cut()
	}
	f.mu.Unlock()
	wait.Notify(f.more)
}

// cut drops excess lines, but keeps notices about lines that were lost elsewhere. The caller holds mu.
func (f *feed) cut() {
	over, notices := len(f.lines), 0
	for entries := 0; over > 0 && entries < feedLines && len(f.lines)-over < linesRead; over-- {
		if continued(f.lines[over-1]) == "" {
			entries++
		}
	}
	f.added = 0
	f.lines = slices.DeleteFunc(f.lines, func(l mesh.LogLine) bool {
		over--
		if over < 0 {
			return false
		}
		if l.Source == "paas" && notices < feedNotices {
			notices++
			return false
		}
		f.left++
		return true
	})
}

// take returns the buffered lines and the number of dropped ones, and resets both.
func (f *feed) take() (lines []mesh.LogLine, left int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.cut()
	lines, left = f.lines, f.left
	f.lines, f.left = nil, 0
	return lines, left
}

// awaitTrace waits while lines keep coming, so that a batch does not end within a stack trace.
func (f *feed) awaitTrace(ctx context.Context) {
	for range traceWaits {
		f.mu.Lock()
		rest := tracePause - time.Since(f.last)
		f.mu.Unlock()
		if rest <= 0 || wait.Sleep(ctx, rest) != nil {
			return
		}
	}
}

// write sends lines as rows of HTML until the last one was sent or the browser is gone.
func (f *feed) write(ctx context.Context, w http.ResponseWriter, row *template.Template) {
	rest := time.NewTimer(0)
	defer rest.Stop()
	for range f.more {
		select {
		case <-rest.C:
		case <-ctx.Done():
		}
		f.awaitTrace(ctx)
		lines, left := f.take()
		for i, e := range entriesOf(lines) {
			l, r := e[0], e.row("")
			if i == 0 && left > 0 {
				gap := RowOf(mesh.LogLine{At: l.At, App: l.App, Source: "paas",
					Text: fmt.Sprintf("… %s skipped because the logs arrived too fast to display. Search or "+
						"download them to see everything.", format.Count(left, "line"))}, "")
				gap.Left = left
				if row.Execute(w, gap) != nil {
					return
				}
			}
			if row.Execute(w, r) != nil {
				return
			}
		}
		if http.NewResponseController(w).Flush() != nil {
			return
		}
		rest.Reset(map[bool]time.Duration{true: busyPause, false: feedPause}[left > 0])
	}
}
