//go:build e2e

package main

import (
	"testing"

	"github.com/chromedp/chromedp"
)

// holding keeps answers from a page: hold(path) delays the texts that come from there until
// free[path]() is called, and held[path] says that one waits.
const holding = `window.held = {}
window.free = {}
window.gates = {}
window.hold = path => { held[path] = false; gates[path] = new Promise(done => { free[path] = done }) }
window.fetch = (ask => async (to, how) => {
	const answer = await ask(to, how), path = new URL(to, location).pathname, text = answer.text.bind(answer)
	answer.text = async () => {
		const all = await text()
		held[path] = true
		await gates[path]
		return all
	}
	return answer
})(fetch)
0`

// TestPagesStayLiveUntilTheNextOneIsThere keeps the next page waiting, and then an answer for the
// one before it: that shows what changes for as long as it is seen, and does not come back.
func TestPagesStayLiveUntilTheNextOneIsThere(t *testing.T) {
	s := newSite(t, 3, 4, 8)
	s.open("/apps/shop", "light", 1280)
	do(t, s.tab, chromedp.WaitReady(chromedp.CSS("#live .st.ok")))
	ask[int](s, probe+";"+holding)
	ask[int](s, `hold("/apps/shop/metrics"); document.querySelector("#rail a[href$='/metrics']").click(); 0`)
	ask[any](s, `(async () => { while (!held["/apps/shop/metrics"]) await pause(10) })()`)
	s.fail("shop")
	do(t, s.tab, chromedp.WaitReady(chromedp.CSS("#replicas .st.bad")))
	if got := ask[string](s, `location.pathname + " " + document.getElementById("main").ariaBusy`); got != "/apps/shop/metrics true" {
		t.Errorf("on the way the browser is at %s", got)
	}
	ask[int](s, `hold("/apps/shop"); 0`)
	s.turn("shop")
	ask[any](s, `(async () => {
		while (!held["/apps/shop"]) await pause(10)
		const shown = once(document, "shown")
		free["/apps/shop/metrics"]()
		await shown
		free["/apps/shop"]()
		await pause(100)
	})()`)
	if got := ask[string](s, `document.title + ", " + document.getElementById("main").ariaBusy + ", " + !!document.getElementById("replicas")`); got != "Metrics · shop · paas, null, false" {
		t.Errorf("the next page became %s", got)
	}
}
