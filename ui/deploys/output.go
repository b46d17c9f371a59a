package deploys

import (
	"context"
	"io"
	"net/http"
	"strings"
	"time"

	"paas/api/mesh"
	"paas/cluster"
	"paas/cluster/logline"
	"paas/ui/logs"
	"paas/ui/web"
)

// logShown bounds the lines of a build's log that a page has.
const logShown = 2000

// BuildLog returns the last lines of a finished build's log. They are nil if the log was deleted, or if the user may
// not read it.
func BuildLog(ctx context.Context, v *web.Visit, b *cluster.Build) ([]string, error) {
	return lastLines(func(w io.Writer) error { return v.API.BuildLog(ctx, b.App, b.ID, w) })
}

func lastLines(read func(io.Writer) error) ([]string, error) {
	var text strings.Builder
	if err := web.IgnoreNotFound(web.IgnoreForbidden(read(&text))); err != nil || text.Len() == 0 {
		return nil, err
	}
	lines := strings.Split(strings.TrimRight(text.String(), "\n"), "\n")
	return lines[max(0, len(lines)-logShown):], nil
}

// CrashLog returns the last lines of the replica that made a deployment fail, as far as they are stored and the user may
// read them.
func CrashLog(ctx context.Context, v *web.Visit, d *cluster.Deployment) (rows []logs.Row) {
	q := logline.Search{Apps: []cluster.AppName{d.App}, Sources: []cluster.LogSource{cluster.LogSourceApp}, Release: d.Release,
		Since: d.CreatedAt.Add(-time.Minute), Last: 2 * logs.LastLines}
	if d.Failure != nil {
		q.Instance = d.Failure.Instance
	}
	_ = v.API.SearchOutput(ctx, q, func(l mesh.LogLine) error { // the page works without them
		rows = append(rows, logs.RowOf(l, ""))
		return nil
	})
	return rows
}

// followBuild streams a build's log as plain text.
func (h handler) followBuild(w http.ResponseWriter, r *http.Request) {
	v, err := h.Authenticate(r)
	if err == nil {
		w.Header().Set("Content-Type", "text/plain; charset=utf-8")
		err = v.API.BuildLog(r.Context(), cluster.AppName(r.PathValue("app")), cluster.BuildID(r.PathValue("id")), flushWriter{w})
	}
	if err != nil && r.Context().Err() == nil {
		panic(http.ErrAbortHandler) // the script resumes after a broken connection
	}
}

// flushWriter flushes after every write.
type flushWriter struct{ w http.ResponseWriter }

func (f flushWriter) Write(p []byte) (int, error) {
	n, err := f.w.Write(p)
	if err == nil {
		err = http.NewResponseController(f.w).Flush()
	}
	return n, err
}
