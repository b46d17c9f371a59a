//go:build e2e

package main

import (
	"context"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"paas/api"
	"paas/api/apitest"
	"paas/cluster"
	"paas/scripts/await"
	"paas/ui"
)

// stuckApply never finishes a release, not even when its request ends.
type stuckApply struct {
	api.ComposeService
	end <-chan struct{}
}

func (s stuckApply) ApplyService(context.Context, cluster.AppName, api.ApplyService, func(api.Progress)) (*api.DeployResult, error) {
	<-s.end
	return nil, context.Canceled
}

// startStuck replaces the site's server with one whose applies hang. It returns the address.
func (s *site) startStuck() string {
	check := func(err error) {
		if err != nil {
			s.t.Fatal(err)
		}
	}
	s.stop()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	check(err)
	services, log := apitest.Services(s.fakeCluster), slog.New(slog.DiscardHandler)
	services.Projects = stuckApply{services.Projects, s.t.Context().Done()}
	paths, routes, err := api.NewHandler(api.HandlerConfig{Services: services, Logger: log, Authenticate: authenticate})
	check(err)
	backend := httptest.NewServer(paths) // it outlives the pages, so that the task cannot report its failure
	s.t.Cleanup(backend.Close)
	client, err := api.NewClient(api.ClientConfig{URL: backend.URL})
	check(err)
	pages, err := ui.New(ui.Config{API: client, Routes: routes, Cluster: "sample", Logger: log})
	check(err)
	srv := &http.Server{Handler: api.WithDashboard(pages, paths)}
	go func() { _ = srv.Serve(l) }() // stop ends it
	s.base, s.stop = siteAt(l), func() { _ = srv.Close() }
	s.t.Cleanup(s.stop)
	return l.Addr().String()
}

func TestATaskWhoseServerDiesSaysSoAndCanBeFinished(t *testing.T) {
	s := newSite(t, 1, 4, 8)
	address := s.startStuck()
	shows := func(text string) {
		t.Helper()
		await.True(t, "the page shows "+text, func() bool {
			page, _ := chromedp.Run(s.tab, chromedp.Evaluate[string]("document.body.innerText")) // fails during a navigation
			return strings.Contains(page, text)
		})
	}
	click := func(button, then string) {
		t.Helper()
		evaluate[bool](s, `[...document.querySelectorAll("button")].find(b => b.textContent === "`+button+`").click(); true`)
		shows(then)
	}
	s.open("/new/compose", "light", 1280)
	do(t, s.tab, chromedp.SendKeys(chromedp.CSS("[name=compose]"), "services:\n one: {image: x}"), chromedp.SendKeys(chromedp.CSS("main [name=name]"), "pasted"))
	click("Review plan", "Apply project pasted?")
	click("Apply", "In progress.")
	await.True(t, "a heartbeat arrives", func() bool {
		return evaluate[bool](s, `document.querySelector(".task ol").innerHTML.includes("<!--")`)
	})
	s.stop()
	shows("Interrupted.")
	s.start(address, s.fakeCluster)
	click("Plan the remaining changes", "Apply project pasted?")
	click("Apply", "Project pasted is applied")
}
