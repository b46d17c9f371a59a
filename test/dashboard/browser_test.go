//go:build e2e

package main

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"paas/internal/testutil/browser"
	"paas/internal/testutil/fixture"
)

func TestMain(m *testing.M) {
	browser.Launch()
	m.Run()
}

// site is a fake cluster's dashboard with a browser.
type site struct {
	t    testing.TB
	base string
	tab  context.Context
	stop func() // closes the server and all of its connections
	// extra has the routes that a test adds to the dashboard.
	extra http.ServeMux
	*fakeCluster
}

func newSite(t testing.TB, nodes, apps, replicas int) *site {
	t.Helper()
	s := &site{t: t}
	s.start("127.0.0.1:0", newFakeCluster(nodes, apps, replicas))
	tab, end, err := browser.Start(context.Background(), browser.HeadlessShell)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { end(); s.stop() })
	s.tab = tab
	return s
}

// start serves a cluster at an address.
func (s *site) start(address string, m *fakeCluster) {
	s.t.Helper()
	l, err := net.Listen("tcp", address)
	if err != nil {
		s.t.Fatal(err)
	}
	srv, err := m.server(l.Addr().String())
	if err != nil {
		s.t.Fatal(err)
	}
	dashboard := srv.Handler
	srv.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if h, pattern := s.extra.Handler(r); pattern != "" {
			h.ServeHTTP(w, r)
		} else {
			dashboard.ServeHTTP(w, r)
		}
	})
	go func() { _ = srv.Serve(l) }() // stop ends it
	s.base, s.stop, s.fakeCluster = siteAt(l), func() { _ = srv.Close() }, m
}

func (s *site) open(path, theme string, width int64) {
	s.t.Helper()
	if err := open(s.tab, s.base, path, theme, width); err != nil {
		s.t.Fatal(err)
	}
}

// do runs steps in a tab, each of which may wait.
func do(t testing.TB, tab context.Context, steps ...chromedp.Action[chromedp.Void]) {
	t.Helper()
	ctx, cancel := context.WithTimeout(tab, 20*time.Second)
	defer cancel()
	if err := browser.Do(ctx, steps...); err != nil {
		looking, cancel := context.WithTimeout(tab, 5*time.Second)
		defer cancel()
		text, unseen := chromedp.Run(looking,
			chromedp.Evaluate[string](`"not loaded: [" + performance.getEntriesByType("resource").filter(r => !r.responseStatus).map(r => r.name) + "] " + document.body.innerText`))
		t.Fatalf("%v\nThe page shows (%v): %.1200q", err, unseen, text)
	}
}

// evaluate runs a script in the page and returns its result.
func evaluate[T any](s *site, script string) T {
	s.t.Helper()
	v, err := chromedp.Run(s.tab, chromedp.Evaluate[T](script, chromedp.EvalAwaitPromise))
	if err != nil {
		s.t.Fatal(err)
	}
	return v
}

// checkAccessibility runs axe, an accessibility checker, on the open page.
func (s *site) checkAccessibility(name string) {
	s.t.Helper()
	axe, err := os.ReadFile("node_modules/axe-core/axe.min.js")
	if err != nil {
		s.t.Fatalf("%v; scripts/host test installs it", err)
	}
	if err := showAll(s.tab); err != nil {
		s.t.Fatal(err)
	}
	evaluate[int](s, string(axe)+";0")
	s.violations(name, `["wcag2a", "wcag2aa", "wcag21aa", "wcag22aa", "best-practice"]`)
}

// violations fails the test for each violation of the given axe rules. checkAccessibility must have loaded axe.
func (s *site) violations(name, rules string) {
	s.t.Helper()
	for _, found := range evaluate[[]string](s,
		`axe.run({resultTypes: ["violations"], runOnly: `+rules+
			`}).then(r => r.violations.flatMap(v => v.nodes.map(n => v.id + ": " + n.html.slice(0, 160))))`) {
		s.t.Errorf("%s: %s", name, found)
	}
}

// textStyles is a script that lists the combinations of color, size and backgrounds in which a page shows text.
const textStyles = `{
	const behind = e => e ? getComputedStyle(e).backgroundColor.replace("rgba(0, 0, 0, 0)", "") + behind(e.parentElement) : ""
	const hasText = e => e.matches(".in") || [...e.childNodes].some(n => n.data?.trim());
	[...new Set([...document.querySelectorAll("body *")].filter(e => hasText(e) && e.checkVisibility()).map(e => {
		const s = getComputedStyle(e), link = e.matches("a") && e.parentElement.tagName + s.textDecorationLine
		return [s.color, parseFloat(s.fontSize) > 18, link, behind(e)].join()
	}))]
}`

// Every page passes axe in the light theme, and its contrast rules in the dark theme. At three widths, no page
// scrolls sideways and no control overlaps another.
func TestPagesAreAccessible(t *testing.T) {
	s := newSite(t, 9, 26, 68)
	s.addProjects(0)
	checked := map[string]bool{}
	for name, path := range pages() {
		s.open(path, "light", 1280)
		s.checkAccessibility(name + ", light")
		evaluate[string](s, `document.documentElement.dataset.theme = "dark"`)
		before := len(checked)
		for _, style := range evaluate[[]string](s, textStyles) {
			checked[style] = true
		}
		if len(checked) > before { // the contrast rules are slow, and most pages only repeat the styles of others
			s.violations(name+", dark", `["color-contrast", "link-in-text-block"]`)
		}
		s.checkLayout(name)
	}
}

// The browser has no routing socket. With one, containers of other tests would abort its requests.
func TestTheBrowserWatchesNoInterfaces(t *testing.T) {
	if os.Geteuid() != 0 {
		fixture.Missing(t, "only root can hide interfaces from it")
	}
	s := newSite(t, 3, 4, 8)
	s.open("/", "light", 1280)
	table, err := os.ReadFile("/proc/net/netlink")
	files, _ := filepath.Glob(fmt.Sprintf("/proc/%d/fd/*", chromedp.FromContext(s.tab).Browser.Process().Pid))
	if err != nil || len(files) == 0 {
		t.Fatalf("the browser has %d files: %v", len(files), err)
	}
	for _, file := range files {
		socket, _ := os.Readlink(file) // it may be closed by now
		for line := range strings.Lines(string(table)) {
			if f := strings.Fields(line); f[1] == "0" && socket == "socket:["+f[len(f)-1]+"]" {
				t.Errorf("it has the routing socket %s", line)
			}
		}
	}
}

// TestMarkupStaysText opens pages with markup and terminal sequences in names, lines and
// messages.
func TestMarkupStaysText(t *testing.T) {
	s := newSite(t, 3, 4, 8)
	for path, text := range map[string]string{"/apps/shop": "<b>Show taxes</b>",
		"/apps/shop/logs": "<script>alert(1)</script>", "/apps/shop/releases": "<b>Show taxes</b>",
		"/apps/shop/deploys/d-5": "<script>alert(1)</script>"} {
		s.open(path, "light", 1280)
		if !evaluate[bool](s, `!document.querySelector("main script, main td b, main .log b") && !document.querySelector("main").textContent.includes("\x1b")`) {
			t.Errorf("%s: text became something else", path)
		}
		if !strings.Contains(evaluate[string](s, `document.querySelector("main").textContent`), text) {
			t.Errorf("%s does not show %s", path, text)
		}
	}
}

func TestAServiceShowsItsBackupsAndApps(t *testing.T) {
	s := newSite(t, 3, 12, 24)
	s.open("/apps/db", "light", 1280)
	text := evaluate[string](s, `document.querySelector("main").textContent`)
	for _, want := range []string{"in sync, synchronous", "any point in time from", "access denied", "48211 rows", "Linked appsshop"} {
		if !strings.Contains(text, want) {
			t.Errorf("the page lacks %q: %s", want, text)
		}
	}
	if evaluate[bool](s, `!!document.querySelector('a[href="/apps/db/config"], a[href="/apps/db/scale"]')`) {
		t.Error("the page offers changes that a service refuses")
	}
}

// A replica exits while a page shows it.
func TestChangesShowWithoutReload(t *testing.T) {
	s := newSite(t, 3, 4, 8)
	s.open("/apps/shop", "light", 1280)
	do(t, s.tab, chromedp.WaitReady(chromedp.CSS("#live .st.ok")))
	evaluate[int](s, `window.same = 1`)
	began := time.Now()
	s.fail("shop")
	do(t, s.tab, chromedp.WaitReady(chromedp.CSS("#replicas .st.bad")))
	t.Logf("seen after %v", time.Since(began))
	if evaluate[int](s, `window.same ?? 0`) != 1 {
		t.Error("the page was loaded again")
	}
}

// TestHiddenPagesMissNothing hides a tab while something changes.
func TestHiddenPagesMissNothing(t *testing.T) {
	s := newSite(t, 3, 4, 8)
	s.open("/apps/shop", "light", 1280)
	do(t, s.tab, chromedp.WaitReady(chromedp.CSS("#live .st.ok")))
	hide := func(hidden string) {
		evaluate[int](s, `Object.defineProperty(document, "hidden", {value: `+hidden+
			`, configurable: true}); document.dispatchEvent(new Event("visibilitychange")); 0`)
	}
	hide("true")
	s.fail("shop")
	hide("false")
	do(t, s.tab, chromedp.WaitReady(chromedp.CSS("#replicas .st.bad")))
}

// The server stops and another server of the same cluster takes its address, as with a name that has several addresses.
func TestPagesOutliveTheirServer(t *testing.T) {
	s := newSite(t, 3, 4, 8)
	s.open("/apps/shop", "light", 1280)
	do(t, s.tab, chromedp.WaitReady(chromedp.CSS("#live .st.ok")))
	s.stop()
	do(t, s.tab, chromedp.WaitVisible(chromedp.CSS("#stale")))
	if text := evaluate[string](s, `document.getElementById("stale").textContent`); !strings.Contains(text, "seconds ago") {
		t.Errorf("the banner says %q", text)
	}
	s.start(strings.TrimPrefix(s.base, "http://"), s.fakeCluster)
	do(t, s.tab, chromedp.WaitNotVisible(chromedp.CSS("#stale")))
	s.fail("shop")
	do(t, s.tab, chromedp.WaitReady(chromedp.CSS("#replicas .st.bad")))
}

// TestManyTabsStayLive opens eight tabs over HTTP/1.1, which allows six connections.
func TestManyTabsStayLive(t *testing.T) {
	s := newSite(t, 3, 4, 8)
	s.open("/apps/shop", "light", 1280)
	tabs := []context.Context{s.tab}
	for range 7 {
		tab, end := chromedp.NewContext(s.tab)
		defer end()
		if err := open(tab, s.base, "/apps/shop", "light", 1280); err != nil {
			t.Fatal(err)
		}
		tabs = append(tabs, tab)
	}
	s.fail("shop")
	for _, tab := range tabs {
		do(t, tab, chromedp.WaitReady(chromedp.CSS("#replicas .st.bad")))
	}
}

// BenchmarkLargeCluster loads pages of 50 nodes and 1,000 replicas.
func BenchmarkLargeCluster(b *testing.B) {
	s := newSite(b, 50, 200, 1000)
	for _, path := range []string{"/", "/cluster", "/apps/shop"} {
		s.open(path, "light", 1280)
		b.Run("of="+path, func(b *testing.B) {
			paint := 0.
			for b.Loop() {
				do(b, s.tab, chromedp.Navigate(s.base+path))
				paint += evaluate[float64](s,
					`new Promise(done => new PerformanceObserver(l => done(l.getEntries()[0].startTime)).observe({type: "paint", buffered: true}))`)
			}
			b.ReportMetric(paint/float64(b.N), "ms-to-paint")
		})
	}
}
