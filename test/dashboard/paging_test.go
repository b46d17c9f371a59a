//go:build e2e

package main

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

func (s *site) awaitPager(text string) {
	s.t.Helper()
	do(s.t, s.tab, chromedp.WaitReady(fmt.Sprintf(`//nav[@id="pager"]/span[. = %q]`, text)))
}

func TestLargeClustersArePagedAndSearched(t *testing.T) {
	s := newSite(t, 1000, 500, 1000)
	for _, path := range []string{"/palette", "/builds", "/databases", "/domains", "/cluster", "/"} {
		s.open(path, "light", 360)
		size := evaluate[int](s, `performance.getEntriesByType("navigation")[0].decodedBodySize`)
		t.Logf("%s has %d bytes", path, size)
		if size == 0 || size > 50_000 {
			t.Errorf("%s has %d bytes", path, size)
		}
		if path != "/palette" && evaluate[int](s, `document.documentElement.scrollWidth`) > 360 { // that is shown in a dialog
			t.Errorf("%s is wider than the screen", path)
		}
		if path == "/cluster" {
			s.checkAccessibility("a page of nodes")
		}
	}
	s.open("/", "light", 1280)
	heading := evaluate[string](s, `document.querySelector("h1").textContent`)
	for _, step := range [][2]string{{"next", "26–50 of 499"}, {"next", "51–75 of 499"}, {"prev", "26–50 of 499"}} { // db is below shop
		evaluate[int](s, fmt.Sprintf(`document.querySelector("a[rel=%s]").click(), 0`, step[0]))
		s.awaitPager(step[1])
	}
	do(t, s.tab, chromedp.SendKeys(chromedp.CSS("#search"), "app-49"))
	s.awaitPager("1–11 of 11")
	do(t, s.tab, chromedp.KeyEvent("9")) // the field has kept the focus
	s.awaitPager("1–1 of 1")
	if got := evaluate[string](s, `location.search + " " + document.querySelector("h1").textContent`); got != "?q=app-499 "+heading {
		t.Errorf("after the search, the URL and the heading are %s", got)
	}
	s.fail("app-499")
	do(t, s.tab, chromedp.WaitReady(chromedp.CSS("#app-app-499 .st.warn")))

	do(t, s.tab, chromedp.Click(chromedp.CSS(".find")), chromedp.WaitReady(chromedp.CSS("#found a.on")),
		chromedp.SendKeys(chromedp.CSS("#palette input"), "app-487 releases"+kb.Enter),
		chromedp.WaitReady(chromedp.CSS(`body[data-topic="app-487"]`)))
	if got := evaluate[string](s, `location.pathname`); !strings.HasSuffix(got, "/deploys") {
		t.Errorf("the palette led to %s", got)
	}
}

func TestSearchResultsAreSortedUnderThePointer(t *testing.T) {
	s := newSite(t, 3, 60, 120)
	const names = `[...document.querySelectorAll("#apps tbody tr")].map(r => r.id).join()`
	s.open("/?q=app-2", "light", 1280)
	want, count := evaluate[string](s, names), evaluate[string](s, `document.querySelector("#pager span").textContent`)
	s.open("/?q=app-25", "light", 1280)
	at := evaluate[[2]float64](s, `{
		const field = document.getElementById("search"), row = document.querySelector("#apps tbody tr")
		field.focus(); field.setSelectionRange(6, 6); row.scrollIntoView({behavior: "instant", block: "center"})
		const box = row.getBoundingClientRect(); [box.x + box.width / 2, box.y + box.height / 2]
	}`)
	do(t, s.tab, chromedp.MouseEvent(input.DispatchMouseEventTypeMouseMoved, at[0], at[1]),
		chromedp.WaitReady(chromedp.CSS("#apps tbody:hover")), chromedp.KeyEvent(kb.Backspace))
	s.awaitPager(count)
	if got := evaluate[string](s, names); got != want {
		t.Errorf("the rows are %s, want %s", got, want)
	}
}

func TestEventsArePagedAndSearched(t *testing.T) {
	s := newSite(t, 3, 150, 300)
	s.open("/events", "light", 1280)
	const hasOld = `!!document.querySelector('#events [href="/apps/app-30"]')`
	if evaluate[bool](s, hasOld) {
		t.Fatal("the first page has an old event")
	}
	do(t, s.tab, chromedp.SendKeys(chromedp.CSS("#search"), "app-30"))
	s.awaitPager("1–1 of 1")
	if !evaluate[bool](s, hasOld) {
		t.Error("the search does not find an old event")
	}
	s.open("/events", "light", 1280)
	evaluate[int](s, `document.querySelector("a[rel=next]").click(), 0`)
	do(t, s.tab, chromedp.WaitReady(chromedp.CSS("#older")))
	if !evaluate[bool](s, hasOld) {
		t.Error("the last page lacks an old event")
	}
}

// timerScript defines delayAfter(changes), which returns the time after which the page would be fetched again. It also
// makes each response report 400 ms of the server's time.
const timerScript = `window.delayAfter = async (changes) => {
	const real = setTimeout, other = new BroadcastChannel("paas")
	const delay = await new Promise(done => {
		window.setTimeout = (f, ms, ...rest) => f.name === "load" ? (done(ms), 0) : real(f, ms, ...rest)
		other.postMessage({kind: "change", changes: {index: 0, ...changes}})
	})
	window.setTimeout = real
	return Math.round(delay)
}
window.fetch = (ask => async (to, how) => {
	const res = await ask(to, how), headers = new Headers(res.headers)
	if (/^page;dur=\d+$/.test(headers.get("Server-Timing"))) headers.set("Server-Timing", "page;dur=400")
	return new Response(await res.text(), {headers})
})(fetch)
0`

func TestRefreshWaitsForUnwatchedAppsAndSlowPages(t *testing.T) {
	s := newSite(t, 3, 4, 8)
	s.open("/databases", "light", 1280)
	do(t, s.tab, chromedp.WaitReady(chromedp.CSS("#live .st.ok")))
	evaluate[int](s, probe+";"+timerScript)
	if delay := evaluate[int](s, `delayAfter({apps: ["elsewhere"]})`); delay < 1000 {
		t.Errorf("a change of another app is fetched after %d ms", delay)
	}
	if delay := evaluate[int](s, `delayAfter({cluster: true})`); delay > 0 {
		t.Errorf("a change of the cluster is fetched after %d ms", delay)
	}
	evaluate[int](s, `window.shown = once(document, "shown"), 0`)
	s.fail("shop")
	if delay := evaluate[int](s, `shown.then(() => delayAfter({cluster: true}))`); delay < 4000 {
		t.Errorf("a page that took 400 ms is fetched again after %d ms", delay)
	}
}
