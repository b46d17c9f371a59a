//go:build e2e

package main

import (
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"paas/api"
	"paas/api/apitest"
	"paas/cluster"
	"paas/internal/testutil/await"
)

func TestThePageOfATaskSurvivesAReloadAndHasCancel(t *testing.T) {
	s := newSite(t, 1, 4, 8)
	shows := func(text string) {
		t.Helper()
		await.True(t, "the page shows "+text, func() bool {
			page, _ := chromedp.Run(s.tab, chromedp.Evaluate[string]("document.body.innerText")) // fails during a navigation
			return strings.Contains(page, text)
		})
	}
	click := func(button string) {
		evaluate[bool](s, `[...document.querySelectorAll("main button")].find(b => b.textContent === "`+button+`").click(); true`)
	}
	s.open("/new/sample", "light", 1280)
	click("Deploy")
	shows("In progress.")
	s.open(evaluate[string](s, "location.pathname"), "light", 1280)
	_ = s.Update(func(d *apitest.Data) error {
		d.Task.Output = []api.Progress{{Kind: api.ProgressLine, Text: "<b>compiling</b>"}}
		return nil
	})
	shows("<b>compiling</b>")
	_ = s.Update(func(d *apitest.Data) error { d.Task.WaitsFor = "t0"; return nil })
	shows("Waiting for an earlier task")
	s.fits("a waiting task")
	click("Cancel")
	await.True(t, "the task is cancelled", func() bool { return slices.Contains(s.Calls(), "CancelTask t1") })
	_ = s.Update(func(d *apitest.Data) error { d.Task.State = cluster.TaskCancelled; return nil })
	shows("The task was cancelled")
	s.fits("a cancelled task")
}
