package ui

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"html/template"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"paas/api"
	"paas/api/mesh"
	"paas/cluster"
	"paas/cluster/format"
	"paas/wait"
)

const (
	// linesShown limits the lines on a page of logs. The script keeps as many.
	linesShown = 300
	// linesSaved bounds a download.
	linesSaved = 1_000_000
)

// logSearch holds the search parameters in the page's URL.
type logSearch struct {
	Words, Level, Process, Since string
	At                           string // the line that a link points to
}

func logSearchOf(q url.Values) logSearch {
	return logSearch{Words: strings.TrimSpace(q.Get("q")), Level: q.Get("level"), Process: q.Get("process"),
		Since: cmp.Or(q.Get("since"), "1h"), At: q.Get("at")}
}

// spans are the time ranges that the page offers.
var spans = []struct {
	Value, Name string
	d           time.Duration
}{{"15m", "Last 15 minutes", 15 * time.Minute}, {"1h", "Last hour", time.Hour}, {"24h", "Last day", 24 * time.Hour},
	{"168h", "Last week", 7 * 24 * time.Hour}}

func spanOf(value string) time.Duration {
	for _, s := range spans {
		if s.Value == value {
			return s.d
		}
	}
	return time.Hour
}

// search converts s to an API request.
func (s logSearch) search(app cluster.AppName, now time.Time, last int) cluster.LogSearch {
	q := cluster.LogSearch{Apps: []cluster.AppName{app}, Sources: []cluster.LogSource{cluster.LogSourceApp},
		Level: s.Level, Query: s.Words, Since: now.Add(-spanOf(s.Since)), Last: last}
	if process, _, one := strings.Cut(s.Process, "."); one {
		q.Instance = s.Process
	} else {
		q.Process = cluster.ProcessType(process)
	}
	if at, err := time.Parse(time.RFC3339Nano, s.At); err == nil { // show the context of a line
		q.Since, q.Until = at.Add(-time.Minute), at.Add(time.Minute)
	}
	return q
}

// query encodes s as a URL query.
func (s logSearch) query() string {
	q := url.Values{}
	for k, v := range map[string]string{"q": s.Words, "level": s.Level, "process": s.Process, "since": s.Since, "at": s.At} {
		if v != "" {
			q.Set(k, v)
		}
	}
	return q.Encode()
}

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
}

// logRow is a line as the page shows it.
type logRow struct {
	ID, Clock, Millis string
	Class, Level      string // of the icon
	Source, Text      string
	Address           string // shows the line's context
	Here              bool
	Left              int // the number of lines dropped here
}

func rowOfLine(l mesh.LogLine, at string) logRow {
	r := logRow{ID: l.At.UTC().Format(time.RFC3339Nano), Clock: l.At.UTC().Format("15:04:05"),
		Millis: l.At.UTC().Format(".000"), Source: cmp.Or(l.Instance, l.Source), Text: api.PlainText(l.Text)}
	switch l.Level {
	case "error", "fatal":
		r.Class, r.Level = "e", "error"
	case "warn", "warning":
		r.Class, r.Level = "w", "warning"
	}
	r.Address, r.Here = "/apps/"+string(l.App)+"/logs?"+url.Values{"at": {r.ID}}.Encode(), r.ID == at
	return r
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
	err = v.api.SearchOutput(ctx, s.search(a.Name, v.now, linesShown), func(l mesh.LogLine) error {
		l.App = a.Name
		p.Lines = append(p.Lines, rowOfLine(l, s.At))
		return nil
	})
	if cluster.KindOf(err) == cluster.KindUnavailable || isNotFound(err) { // the servers store no logs: read the replicas' own
		p.Kept, err = false, v.api.Logs(ctx, mesh.LogsRequest{App: a.Name, Lines: linesShown}, func(l mesh.LogLine) error {
			l.App = a.Name
			p.Lines = append(p.Lines, rowOfLine(l, s.At))
			return nil
		})
	}
	if err != nil {
		return nil, err
	}
	p.Whole = len(p.Lines) < linesShown
	if s.At == "" {
		p.Follow = fmt.Sprintf("/apps/%s/logs/follow?%s", a.Name, s.query())
	}
	page := v.appView(a, "logs", "Logs", "/logs")
	page.Command = fmt.Sprintf("paas logs -a %s --since %s", a.Name, s.Since)
	if s.Words != "" {
		page.Command += " --query " + format.ShellQuote(s.Words)
	}
	if s.Level != "" {
		page.Command += " --level " + format.ShellQuote(s.Level)
	}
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
	begun := false
	err = v.api.SearchOutput(r.Context(), s.search(app, v.now, linesSaved), func(l mesh.LogLine) error {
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
	if s.Words == "" && s.Level == "" {
		q := mesh.LogsRequest{App: app, Follow: true, Lines: linesShown}
		if process, _, one := strings.Cut(s.Process, "."); one {
			q.Instance = s.Process
		} else {
			q.Type = cluster.ProcessType(process)
		}
		err = v.api.Logs(ctx, q, send)
	} else {
		err = v.followSearch(ctx, s.search(app, v.now, 0), since, send) // all lines, so that the feed can count the dropped ones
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
