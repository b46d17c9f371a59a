package ui

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"html/template"
	"maps"
	"net/http"
	"slices"
	"sync"
	"time"

	"paas/api"
	"paas/api/mesh"
	"paas/cluster"
	"paas/wait"
)

const (
	// linesShown limits the lines on a page of logs. The script keeps as many.
	linesShown = 300
	// linesSaved bounds a download.
	linesSaved = 1_000_000
)

type logsPage struct {
	App       *api.AppInfo
	Search    logSearch
	Spans     any
	Processes []string
	Lines     []logRow
	Follow    string
	Download  string
	Whole     bool // all lines that match are there
	Kept      bool // the servers store logs
	// Problem tells why the search was refused.
	Problem *cluster.Error
}

func showLogs(ctx context.Context, v *visit) (*view, error) {
	a, err := v.appOf(ctx)
	if err != nil {
		return nil, err
	}
	s := logSearchOf(v.request.URL.Query())
	p := &logsPage{App: a, Search: s, Spans: spans, Kept: true,
		Download: fmt.Sprintf("/apps/%s/logs/download?%s", a.Name, s.query())}
	if a.Release != nil {
		for t := range a.Release.Processes { // sorted below
			p.Processes = append(p.Processes, string(t))
		}
		p.Processes = append(p.Processes, string(oneOffs))
		slices.Sort(p.Processes)
	}
	if s.Process != "" && !slices.Contains(p.Processes, s.Process) {
		p.Processes = append(p.Processes, s.Process)
	}
	add := func(l mesh.LogLine) error {
		if l.App = a.Name; len(p.Lines) < linesShown { // a query with pipes is not limited
			p.Lines = append(p.Lines, rowOfLine(l, s.At))
		}
		return nil
	}
	q, err := s.search(a.Name, v.now, linesShown)
	if err == nil {
		err = v.api.SearchOutput(ctx, q, add)
	}
	if cluster.KindOf(err) == cluster.KindUnavailable || isNotFound(err) { // the servers store no logs: read the replicas' own
		p.Kept, err = false, v.api.Logs(ctx, mesh.LogsRequest{App: a.Name, Lines: linesShown}, func(l mesh.LogLine) error {
			l.App = a.Name
			p.Lines = append(p.Lines[max(0, len(p.Lines)-linesShown+1):], rowOfLine(l, s.At))
			return nil
		})
	}
	if e, ours := errors.AsType[*cluster.Error](err); ours && e.Kind == cluster.KindInvalid {
		p.Problem = e
	} else if err != nil {
		return nil, err
	}
	p.Whole = len(p.Lines) < linesShown
	if computed := len(p.Lines) > 0 && p.Lines[0].ID == ""; s.At == "" && p.Problem == nil && !computed {
		p.Follow = fmt.Sprintf("/apps/%s/logs/follow?%s", a.Name, s.query())
	}
	page := v.appView(a, "logs", "Logs", "/logs")
	page.Command = logsCommand(q, s.Since)
	page.Request, page.Body = "/v1/apps/"+string(a.Name)+"/logs", p
	return page, nil
}

// isNotFound reports whether err has KindNotFound.
func isNotFound(err error) bool { return cluster.KindOf(err) == cluster.KindNotFound }

// saveLogs sends all lines that match as a text file.
func (d *Dashboard) saveLogs(w http.ResponseWriter, r *http.Request) {
	v, err := d.visit(r)
	if err != nil {
		d.fail(w, r, v, err)
		return
	}
	app, s := cluster.AppName(r.PathValue("app")), logSearchOf(r.URL.Query())
	q, err := s.search(app, v.now, linesSaved)
	if err != nil {
		d.fail(w, r, v, err)
		return
	}
	begun := false
	err = v.api.SearchOutput(r.Context(), q, func(l mesh.LogLine) error {
		if !begun {
			begun = true
			w.Header().Set("Content-Type", "text/plain; charset=utf-8")
			w.Header().Set("Content-Disposition", fmt.Sprintf("attachment; filename=%q", string(app)+".log"))
		}
		_, err := fmt.Fprintf(w, "%s %s %s\n", l.At.UTC().Format(time.RFC3339Nano), cmp.Or(l.Instance, l.Source), l.Text)
		return err
	})
	switch {
	case err == nil && !begun:
		err = cluster.NotFound("logs", "nothing to download").Because("no log lines match")
		fallthrough
	case !begun:
		d.fail(w, r, v, err)
	case err != nil && r.Context().Err() == nil:
		panic(http.ErrAbortHandler) // the only way left to signal an incomplete file
	}
}

const (
	// followPause is the interval between searches for new lines.
	followPause = 500 * time.Millisecond
	// lateLines bounds the delay with which a node's lines reach the servers.
	lateLines = 5 * time.Second
	// feedPause is the interval between batches of lines. The first line after an idle time is sent immediately.
	feedPause = 250 * time.Millisecond
	// busyPause replaces feedPause while lines are dropped. Each batch then replaces the whole page, and users need
	// time to read.
	busyPause = time.Second
	// feedLines and feedNotices limit the lines of a batch, so that a page has room for all of it.
	feedLines, feedNotices = linesShown - feedNotices - 1, 49
)

// followLogs streams new lines as HTML list items. Without a filter they come from the replicas, otherwise from the
// stored logs.
func (d *Dashboard) followLogs(w http.ResponseWriter, r *http.Request) {
	v, err := d.visit(r)
	if err != nil {
		http.Error(w, "sign in first", http.StatusUnauthorized)
		return
	}
	app, s := cluster.AppName(r.PathValue("app")), logSearchOf(r.URL.Query())
	q, err := s.search(app, v.now, 0) // all lines, so that the feed can count the dropped ones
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
		f.write(ctx, w, d.pages.all["logs"].Lookup("log-row"))
	})
	send := func(l mesh.LogLine) error {
		if l.At.After(since.Add(-lateLines)) { // the script skips duplicates
			l.App = app
			f.add(l)
		}
		return nil
	}
	if s.needsStore() {
		err = v.followSearch(ctx, q, since, send)
	} else {
		err = v.api.Logs(ctx, mesh.LogsRequest{App: app, Follow: true, Lines: linesShown, Instance: q.Instance, Type: q.Process}, send)
	}
	close(f.more)
	writing.Wait()
	if err != nil && !errors.Is(err, context.Canceled) {
		d.log.Debug("log stream closed", "app", string(app), "err", err)
	}
}

// followSearch polls for lines after the last one, and sends each line once.
func (v *visit) followSearch(ctx context.Context, q cluster.LogSearch, since time.Time, send func(mesh.LogLine) error) error {
	if since.IsZero() {
		since = v.now
	}
	shown, late := map[string]time.Time{}, lateLines
	tick := time.NewTicker(followPause)
	defer tick.Stop()
	for {
		q.Since = since.Add(-late)
		found := 0
		err := v.api.SearchOutput(ctx, q, func(l mesh.LogLine) error {
			key := l.At.String() + l.Instance + l.Text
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

	mu    sync.Mutex
	lines []mesh.LogLine // guarded by mu
	left  int            // lines dropped before them, guarded by mu
}

func newFeed() *feed { return &feed{more: make(chan struct{}, 1)} }

func (f *feed) add(l mesh.LogLine) {
	f.mu.Lock()
	f.lines = append(f.lines, l)
	if len(f.lines) > 2*linesShown {
		f.cut()
	}
	f.mu.Unlock()
	wait.Notify(f.more)
}

// cut drops excess lines, but keeps notices about lines that were lost elsewhere. The caller holds mu.
func (f *feed) cut() {
	over, notices := len(f.lines)-feedLines, 0
	f.lines = slices.DeleteFunc(f.lines, func(l mesh.LogLine) bool {
		if over--; over < 0 {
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

// write sends lines as rows of HTML until the last one was sent or the browser is gone.
func (f *feed) write(ctx context.Context, w http.ResponseWriter, row *template.Template) {
	rest := time.NewTimer(0)
	defer rest.Stop()
	for range f.more {
		select {
		case <-rest.C:
		case <-ctx.Done():
		}
		lines, left := f.take()
		for i, l := range lines {
			r := rowOfLine(l, "")
			if i == 0 && left > 0 {
				gap := rowOfLine(mesh.LogLine{At: l.At, App: l.App, Source: "paas",
					Text: fmt.Sprintf("… %d lines skipped because they arrived too fast to display. Search or "+
						"download the logs to see them.", left)}, "")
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
