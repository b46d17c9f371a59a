package logs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"time"

	"paas/api"
	"paas/api/mesh"
	"paas/cluster"
	"paas/cluster/format"
	"paas/cluster/logline"
	"paas/ui/chart"
	"paas/ui/web"
)

const (
	// linesShown limits the rows on a page of logs. The script keeps as many.
	linesShown = 300
	// linesSaved bounds a download.
	linesSaved = 1_000_000
)

type logsPage struct {
	web.Subject
	Search    Search
	Period    chart.Period
	Processes []string
	Lines     []Row
	Moment    *moment
	Follow    string
	Download  string
	Whole     bool // all lines that match are there
	Kept      bool // the servers store logs
	// Problem tells why the search was refused.
	Problem *cluster.Error
}

// processesOf returns the choices of the process filter, which include the chosen one. a is nil for a project.
func processesOf(a *api.AppInfo, chosen string) (all []string) {
	if a != nil && a.Release != nil {
		all = append(format.Strings(slices.Collect(maps.Keys(a.Release.Processes))), string(OneOffs))
		slices.Sort(all)
	}
	if chosen != "" && !slices.Contains(all, chosen) {
		all = append(all, chosen)
	}
	return all
}

func showLogs(ctx context.Context, v *web.Visit) (*web.View, error) {
	subject, err := v.Subject(ctx)
	if err != nil {
		return nil, err
	}
	s := SearchOf(v.Request.URL.Query())
	p := &logsPage{Subject: subject, Search: s, Period: v.Period(), Kept: true, Processes: processesOf(subject.App, s.Process),
		Download: fmt.Sprintf("%s/logs/download?%s", subject.Unit.Page(), s.Query())}
	page := v.SubjectView(subject, "logs", "Logs", "/logs")
	apps, err := appsOf(subject, s)
	var q logline.Search
	if err == nil {
		q, err = s.Request(apps, v.Now, linesShown)
		page.Command = logsCommand(q, p.Period)
	}
	if err == nil {
		err = p.load(ctx, v, q)
	}
	if e, ours := errors.AsType[*cluster.Error](err); ours && e.Kind == cluster.KindInvalid {
		p.Problem = e
	} else if err != nil {
		return nil, err
	}
	if computed := len(p.Lines) > 0 && p.Lines[0].ID == ""; s.At == "" && !p.Period.Fixed && p.Problem == nil && !computed {
		p.Follow = fmt.Sprintf("%s/logs/follow?%s", subject.Unit.Page(), s.Query())
	}
	page.Body = p
	if subject.App != nil {
		page.Request = "/v1" + page.Here
	}
	return page, nil
}

// saveLogs sends all lines that match as a text file.
func (h handler) saveLogs(w http.ResponseWriter, r *http.Request) {
	v, err := h.Authenticate(r)
	if err != nil {
		h.Fail(w, r, v, err)
		return
	}
	q, err := requestOf(r.Context(), v, SearchOf(r.URL.Query()), linesSaved)
	if err != nil {
		h.Fail(w, r, v, err)
		return
	}
	begun := false
	err = v.API.SearchOutput(r.Context(), q, func(l mesh.LogLine) error {
		if !begun {
			begun = true
			w.Header().Set("Content-Type", "text/plain; charset=utf-8")
			w.Header().Set("Content-Disposition", fmt.Sprintf("attachment; filename=%q", v.Unit().Name()+".log"))
		}
		l = labelled(l, q, v.ProjectName())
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
