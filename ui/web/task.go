package web

import (
	"cmp"
	"context"
	"fmt"
	"html/template"
	"io"
	"log/slog"
	"net/http"
	"strings"
	"sync"
	"time"

	"paas/api"
	"paas/cluster/format"
	"paas/ui/humanize"
	"paas/wait"
)

// Task is long work that a form starts, such as a deploy or a restore. The response to the form streams its progress
// and then its outcome, so no server has to remember it. The work continues if the browser leaves, but not if the
// server dies. A page whose response ends without an outcome reports the interruption.
type Task struct {
	// Page has the navigation and the CLI command. Its Template and Body are not used.
	Page    *View
	Heading string
	// Back is the page to offer after a failure.
	Back string
	// Run may call report concurrently. If it fails before its first report, the form is shown again with the error.
	Run func(ctx context.Context, report func(api.Progress)) (*Outcome, error)
	// Extend adds to the outcome, also after a failure. It may be nil.
	Extend func(*Outcome)
	// Resume is offered after an interruption. It may be nil.
	Resume *Resume
}

// Resume is a form that finishes an interrupted task. The page has the only copy of its fields.
type Resume struct {
	Action, Button string
	Fields         map[string]string
}

const (
	// taskLines limits the lines of output that a task sends. Steps and warnings are always sent.
	taskLines = 5000
	// taskHeartbeat keeps proxies from closing the response of a silent task, and tells task.js that it is alive.
	taskHeartbeat = 3 * time.Second
	// taskWriteTime is how long a browser may take to read.
	taskWriteTime = 30 * time.Second
	// taskGap marks the places in the page at which the progress and the outcome are inserted. User input cannot
	// produce it, because it is markup.
	taskGap = "<template></template>"
)

// Task serves a form that starts long work. prepare validates the form, and must change nothing.
func (s *Site) Task(pattern string, prepare func(context.Context, *Visit) (*Task, error)) {
	s.mux.HandleFunc("POST "+pattern, func(w http.ResponseWriter, r *http.Request) {
		v, err := s.Authenticate(r)
		if err == nil {
			err = v.CheckForm()
		}
		var t *Task
		if err == nil {
			t, err = prepare(r.Context(), v)
		}
		if err == nil {
			err = s.runTask(w, r, v, t)
		}
		if err != nil {
			s.Fail(w, r, v, err)
		}
	})
}

// runTask returns an error only if it has sent nothing.
func (s *Site) runTask(w http.ResponseWriter, r *http.Request, v *Visit, t *Task) error {
	t.Page.Title, t.Page.Body = t.Heading, t
	var page strings.Builder
	if err := s.pages["task"].ExecuteTemplate(&page, "frame", v.frame(t.Page)); err != nil {
		return err
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	out := &taskWriter{w: w, parts: strings.SplitN(page.String(), taskGap, 3), templates: s.pages["task"], log: s.Log}
	ctx, cancel := context.WithCancel(context.WithoutCancel(r.Context()))
	var beat sync.WaitGroup
	defer beat.Wait()
	defer cancel()
	beat.Go(func() { out.beat(ctx) })
	outcome, err := t.Run(ctx, out.report)

	out.mu.Lock()
	defer out.mu.Unlock()
	if err != nil && !out.started {
		out.ended = true
		return err
	}
	if err != nil {
		outcome = s.failureOf(r, t, out.failure, err)
	}
	if t.Extend != nil {
		t.Extend(outcome)
	}
	out.write(out.parts[1])
	out.render("task-outcome", outcome)
	out.write(out.parts[2])
	out.ended = true
	return nil
}

// failureOf returns the outcome of a failed task. last is its failure report, if it had one.
func (s *Site) failureOf(r *http.Request, t *Task, last api.Progress, err error) *Outcome {
	p := s.problemOf(r, err)
	o := &Outcome{Failed: true, Heading: humanize.Capital(p.Message), Line: humanize.Capital(p.Reason), Hint: humanize.Capital(p.Hint)}
	for _, line := range last.Log {
		o.Output = append(o.Output, format.PlainText(line))
	}
	if res := last.Result; res != nil && res.App != "" {
		at := "/apps/" + string(res.App)
		if id := cmp.Or(string(res.Deployment), string(res.Build)); id != "" {
			o.Links = append(o.Links, Link{Address: at + "/deploys/" + id, Name: "View deployment"})
		}
		if res.Release != 0 {
			o.Links = append(o.Links, Link{Address: at + "/logs?release=" + res.Release.String(), Name: "Logs of " + res.Release.String()})
		}
	}
	o.Links = append(o.Links, Link{Address: t.Back, Name: "Back"})
	return o
}

// taskWriter sends the page of a task, starting with the first report.
type taskWriter struct {
	w         http.ResponseWriter
	parts     []string // of the page, around the two gaps
	templates *template.Template
	log       *slog.Logger

	mu      sync.Mutex // guards the fields below, and w
	started bool
	ended   bool // the browser has left, or the page is complete
	lines   int
	failure api.Progress
}

// taskLine is a line of progress.
type taskLine struct{ Class, Text string }

func (o *taskWriter) report(p api.Progress) {
	o.mu.Lock()
	defer o.mu.Unlock()
	line := taskLine{Text: p.Text}
	switch p.Kind {
	case api.ProgressFailed:
		if o.failure.Kind == "" {
			o.failure = p
		}
		return
	case api.ProgressStep:
		line.Class = "cut"
	case api.ProgressWarning:
		line = taskLine{"w", "Warning: " + p.Text}
	case api.ProgressInstance:
		if n := p.Instance; n != nil {
			line.Text = strings.TrimSuffix(fmt.Sprintf("%s on %s: %s, %s", n.Name, n.Node, n.Word(), n.Reason), ", ")
		}
	case api.ProgressLine:
		if o.lines++; o.lines == taskLines+1 {
			line = taskLine{"w", "Further output is omitted here. The deployment's page has its end."}
		} else if o.lines > taskLines {
			return
		}
	}
	if line.Text = format.PlainText(line.Text); line.Text != "" {
		o.render("task-line", line)
	}
}

func (o *taskWriter) render(name string, data any) {
	var b strings.Builder
	if err := o.templates.ExecuteTemplate(&b, name, data); err != nil {
		o.log.Error("cannot render page", "page", name, "err", err)
		return
	}
	o.write(b.String())
}

// write sends text, and first the start of the page. A browser that does not read is dropped, so that it cannot hold up
// the work.
func (o *taskWriter) write(text string) {
	if o.ended {
		return
	}
	if !o.started {
		o.started, text = true, o.parts[0]+text
	}
	rc := http.NewResponseController(o.w)
	_ = rc.SetWriteDeadline(time.Now().Add(taskWriteTime)) // fails only on a dead connection
	_, err := io.WriteString(o.w, text)
	o.ended = err != nil || rc.Flush() != nil
}

func (o *taskWriter) beat(ctx context.Context) {
	for wait.Sleep(ctx, taskHeartbeat) == nil {
		o.mu.Lock()
		if o.started {
			o.write("<!---->\n")
		}
		o.mu.Unlock()
	}
}

// Step reports the start of a phase of a task.
func Step(report func(api.Progress), format string, args ...any) {
	report(api.Progress{Kind: api.ProgressStep, Text: fmt.Sprintf(format, args...)})
}

// Watch follows the deployment that a change has started, if any.
func (v *Visit) Watch(ctx context.Context, res *api.DeployResult, report func(api.Progress)) error {
	if res.Deployment == "" {
		return nil
	}
	return v.API.WatchDeployment(ctx, res.App, res.Deployment, report)
}

// AppTask returns a task of an app that leads back to the page under. done is the heading after a success.
func (v *Visit) AppTask(
	a *api.AppInfo, under, heading, done string, run func(context.Context, func(api.Progress)) (*api.DeployResult, error),
) *Task {
	page := v.AppView(a, "", "", under)
	return &Task{Page: page, Heading: heading, Back: page.Here, Run: func(ctx context.Context, report func(api.Progress)) (*Outcome, error) {
		_, err := run(ctx, report)
		return &Outcome{Heading: done, Links: []Link{{Address: page.Here, Name: "Continue"}}}, err
	}}
}
