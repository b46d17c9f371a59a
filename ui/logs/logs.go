package logs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"paas/api"
	"paas/api/mesh"
	"paas/cluster"
	"paas/ui/chart"
	"paas/ui/web"
)

const (
	// linesShown limits the lines on a page of logs. The script keeps as many.
	linesShown = 300
	// linesSaved bounds a download.
	linesSaved = 1_000_000
)

type logsPage struct {
	App       *api.AppInfo
	Search    Search
	Period    chart.Period
	Processes []string
	Lines     []Row
	Follow    string
	Download  string
	Whole     bool // all lines that match are there
	Kept      bool // the servers store logs
	// Problem tells why the search was refused.
	Problem *cluster.Error
}

func showLogs(ctx context.Context, v *web.Visit) (*web.View, error) {
	a, err := v.App(ctx)
	if err != nil {
		return nil, err
	}
	s := SearchOf(v.Request.URL.Query())
	p := &logsPage{App: a, Search: s, Period: v.Period(), Kept: true,
		Download: fmt.Sprintf("/apps/%s/logs/download?%s", a.Name, s.Query())}
	if a.Release != nil {
		for t := range a.Release.Processes { // sorted below
			p.Processes = append(p.Processes, string(t))
		}
		p.Processes = append(p.Processes, string(OneOffs))
		slices.Sort(p.Processes)
	}
	if s.Process != "" && !slices.Contains(p.Processes, s.Process) {
		p.Processes = append(p.Processes, s.Process)
	}
	add := func(l mesh.LogLine) error {
		if l.App = a.Name; len(p.Lines) < linesShown { // a query with pipes is not limited
			p.Lines = append(p.Lines, RowOf(l, s.At))
		}
		return nil
	}
	q, err := s.Request(a.Name, v.Now, linesShown)
	if err == nil {
		err = v.API.SearchOutput(ctx, q, add)
	}
	if cluster.KindOf(err) == cluster.KindUnavailable || web.IsNotFound(err) { // the servers store no logs: read the replicas' own
		p.Kept, err = false, v.API.Logs(ctx, mesh.LogsRequest{App: a.Name, Lines: linesShown}, func(l mesh.LogLine) error {
			l.App = a.Name
			p.Lines = append(p.Lines[max(0, len(p.Lines)-linesShown+1):], RowOf(l, s.At))
			return nil
		})
	}
	if e, ours := errors.AsType[*cluster.Error](err); ours && e.Kind == cluster.KindInvalid {
		p.Problem = e
	} else if err != nil {
		return nil, err
	}
	p.Whole = len(p.Lines) < linesShown
	if computed := len(p.Lines) > 0 && p.Lines[0].ID == ""; s.At == "" && !p.Period.Fixed && p.Problem == nil && !computed {
		p.Follow = fmt.Sprintf("/apps/%s/logs/follow?%s", a.Name, s.Query())
	}
	page := v.AppView(a, "logs", "Logs", "/logs")
	page.Command = logsCommand(q, p.Period)
	page.Request, page.Body = "/v1/apps/"+string(a.Name)+"/logs", p
	return page, nil
}

// saveLogs sends all lines that match as a text file.
func (h handler) saveLogs(w http.ResponseWriter, r *http.Request) {
	v, err := h.Authenticate(r)
	if err != nil {
		h.Fail(w, r, v, err)
		return
	}
	app, s := cluster.AppName(r.PathValue("app")), SearchOf(r.URL.Query())
	q, err := s.Request(app, v.Now, linesSaved)
	if err != nil {
		h.Fail(w, r, v, err)
		return
	}
	begun := false
	err = v.API.SearchOutput(r.Context(), q, func(l mesh.LogLine) error {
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
		h.Fail(w, r, v, err)
	case err != nil && r.Context().Err() == nil:
		panic(http.ErrAbortHandler) // the only way left to signal an incomplete file
	}
}
