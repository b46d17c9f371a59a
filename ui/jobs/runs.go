package jobs

import (
	"context"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"time"

	"golang.org/x/sync/errgroup"

	"paas/api"
	"paas/api/mesh"
	"paas/api/paging"
	"paas/builder/detect"
	"paas/cluster"
	"paas/cluster/logline"
	"paas/ui/chart"
	"paas/ui/health"
	"paas/ui/humanize"
	"paas/ui/logs"
	"paas/ui/web"
)

const (
	// runsShown limits the finished commands on the page, and runEvents the events that are searched for them.
	runsShown, runEvents = 20, 500
	// runLines limits the lines of all commands together.
	runLines = 500
)

type runsPage struct {
	App     *api.AppInfo
	Heading string
	Rows    []runRow
}

// runRow is a one-off command that runs, or one that ended after it was started detached.
type runRow struct {
	Name      string // "run.4711"
	ID        string // unique on the page, since names are reused
	Condition health.Condition
	Word      string // "running", "exited with code 1"
	Text      string // by whom and where
	Began     time.Time
	Ended     time.Time  // zero while it runs
	Lines     []logs.Row // its last log lines
	Output    string     // the URL of its full log
}

// Recent reports whether more of the command's output may still arrive.
func (r runRow) Recent() bool { return r.Ended.IsZero() || time.Since(r.Ended) < 20*time.Second }

func showRuns(ctx context.Context, v *web.Visit) (*web.View, error) {
	a, err := v.App(ctx)
	if err != nil {
		return nil, err
	}
	var running []api.OneOffRun
	var events paging.Page[cluster.Event]
	q := api.EventQuery{App: a.Name, Limit: runEvents, Action: []string{"run"}}
	g, each := errgroup.WithContext(ctx)
	g.Go(func() (err error) { running, err = v.API.Runs(each, a.Name); return err })
	g.Go(func() (err error) { events, err = v.API.ListEvents(each, q); return err })
	if err := g.Wait(); err != nil {
		return nil, err
	}
	p := &runsPage{App: a, Heading: "No one-off jobs are running", Rows: runRows(running, events.Items)}
	if n := len(running); n > 0 {
		p.Heading = humanize.Capital(humanize.Count(n, "one-off job is running", "one-off jobs are running"))
	}
	if v.May("read-logs", a.Name) && len(p.Rows) > 0 {
		since := v.Now
		for i := range p.Rows {
			r := &p.Rows[i]
			r.Output = fmt.Sprintf("/apps/%s/logs?%s", a.Name,
				url.Values{"process": {string(logs.OneOffs)}, "mode": {logs.ModeLogsQL}, "q": {"instance:=" + strconv.Quote(r.Name)},
					"since": {chart.Since(r.Began, v.Now)}}.Encode())
			if r.Began.Before(since) {
				since = r.Began
			}
		}
		q := logline.Search{Apps: []cluster.AppName{a.Name}, Sources: []cluster.LogSource{cluster.LogSourceApp},
			Process: logs.OneOffs, Since: since, Last: runLines}
		_ = web.IgnoreMetricsError(v.API.SearchOutput(ctx, q, func(l mesh.LogLine) error {
			l.App = a.Name
			addOutput(p.Rows, l)
			return nil
		}))
	}
	page := v.AppView(a, "runs", "One-off jobs", "/runs")
	page.Command, page.Request, page.Body = "paas jobs runs -a "+string(a.Name), "/v1/apps/"+string(a.Name)+"/runs", p
	return page, nil
}

// runRows lists the running commands, then the finished ones, each newest first. events is in chronological order.
func runRows(running []api.OneOffRun, events []cluster.Event) []runRow {
	var rows, ended []runRow
	for _, r := range running {
		row := runRow{Name: r.Instance, ID: r.Instance, Condition: health.Changing, Word: "running",
			Text: fmt.Sprintf("%s on %s, by %s", r.Release, r.NodeName, r.StartedBy), Began: r.StartedAt}
		if !r.Detached {
			row.Word = "running, attached"
		}
		rows = append(rows, row)
	}
	slices.Reverse(rows)
	began := map[string]cluster.Event{}
	for _, e := range events {
		switch e.Action {
		case "run.started":
			began[e.Target] = e
		case "run.ended":
			ended = append(ended, endedRun(began[e.Target], e))
		}
	}
	slices.Reverse(ended)
	return append(rows, ended[:min(len(ended), runsShown)]...)
}

// endedRun returns the row of a finished command. began is zero if the start event is too old.
func endedRun(began, end cluster.Event) runRow {
	exit := end.Arguments()
	r := runRow{Name: end.Target, ID: fmt.Sprintf("%s-%d", end.Target, end.Index), Condition: health.Broken,
		Word: exit.Reason, Began: began.At, Ended: end.At}
	if began.At.IsZero() {
		r.Began = end.At
	} else {
		r.Text = "by " + began.Actor
	}
	switch exit.Result {
	case cluster.RunSucceeded:
		r.Condition = health.Healthy
	case cluster.RunStopped:
		r.Condition = health.Off
	}
	return r
}

// addOutput appends a line to the command that printed it. Lines arrive in order, and each command keeps the last few.
func addOutput(rows []runRow, l mesh.LogLine) {
	const late = time.Minute // clocks of hosts differ
	for i := range rows {
		r := &rows[i]
		if r.Name == l.Instance && !l.At.Before(r.Began.Add(-late)) && (r.Ended.IsZero() || !l.At.After(r.Ended.Add(late))) {
			r.Lines = append(r.Lines[max(0, len(r.Lines)-logs.LastLines+1):], logs.RowOf(l, ""))
			return
		}
	}
}

func stopRun(ctx context.Context, v *web.Visit) (string, error) {
	return fmt.Sprintf("/apps/%s/runs", v.AppName()), v.API.StopRun(ctx, v.AppName(), v.Request.PathValue("run"))
}

func startRun(ctx context.Context, v *web.Visit) (string, error) {
	f := v.Form()
	if f.Text("command") == "" {
		f.Reject("Command", "filled in")
		return "", f.Err()
	}
	_, err := v.API.StartRun(ctx, v.AppName(), api.StartRun{Command: detect.Argv(f.Text("command"))})
	return v.AppPath("/runs"), err
}
