package web

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"paas/api"
	"paas/cluster"
)

// run serves a task to a browser, which has left if gone is set.
func run(t *testing.T, gone bool, work func(context.Context, func(api.Progress)) (*Outcome, error)) (page string, err error) {
	s, err := New(Config{Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	ctx, leave := context.WithCancel(t.Context())
	defer leave()
	if gone {
		leave()
	}
	w, r := httptest.NewRecorder(), httptest.NewRequestWithContext(ctx, http.MethodPost, "/", nil)
	err = s.runTask(w, r, &Visit{Request: r}, &Task{Page: &View{}, Heading: "Deploying " + taskGap, Back: "/back", Run: work})
	return w.Body.String(), err
}

func TestTaskThatFailsAtOnceSendsNothing(t *testing.T) {
	refusal := cluster.Invalid("name", "the name is taken")
	page, err := run(t, false, func(_ context.Context, report func(api.Progress)) (*Outcome, error) {
		report(api.Progress{Kind: api.ProgressFailed, Error: refusal})
		return nil, refusal
	})
	if page != "" || !errors.Is(err, refusal) {
		t.Errorf("got %v and %q", err, page)
	}
}

func TestTaskShowsItsOutputAndItsFailureAsText(t *testing.T) {
	page, err := run(t, false, func(_ context.Context, report func(api.Progress)) (*Outcome, error) {
		for range 2 * taskLines {
			report(api.Progress{Kind: api.ProgressLine, Text: "<b>\x1b[31mcompiling"})
		}
		Step(report, "Releasing")
		report(api.Progress{Kind: api.ProgressFailed, Log: []string{"<i>no GREETING"}, Result: &api.DeployResult{App: "shop", Release: 2}})
		return &Outcome{Heading: "It is live"}, cluster.Conflict("rollout", "v2 did not start")
	})
	if err != nil || strings.Count(page, "&lt;b&gt;compiling") != taskLines || strings.Contains(page, "It is live") {
		t.Errorf("got %v and %d lines", err, strings.Count(page, "compiling"))
	}
	rest := page
	for _, want := range []string{"Deploying &lt;template", "output is omitted", "Releasing", "</ol>", "v2 did not start", "&lt;i&gt;no GREETING",
		"/apps/shop/logs?release=v2", `href="/back"`, "</html>"} {
		var found bool
		if _, rest, found = strings.Cut(rest, want); !found {
			t.Fatalf("the page lacks %q at its place", want)
		}
	}
}

func TestTaskContinuesWithoutTheBrowser(t *testing.T) {
	page, err := run(t, true, func(ctx context.Context, _ func(api.Progress)) (*Outcome, error) {
		return &Outcome{Heading: "Restored"}, ctx.Err()
	})
	if err != nil || !strings.Contains(page, "Restored") {
		t.Errorf("got %v and %q", err, page)
	}
}
