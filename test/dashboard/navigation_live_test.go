//go:build e2e

package main

import (
	"io"
	"net/http"
	"testing"

	"github.com/chromedp/chromedp"
)

// holdScript delays responses: hold(path) blocks the responses for path until free[path]() is called, and held[path] is
// set while one is blocked.
const holdScript = `window.held = {}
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

// The test blocks the next page, and then a refresh of the previous page. The previous page stays live while it is
// visible, and does not come back afterwards.
func TestPagesStayLiveUntilTheNextOneIsThere(t *testing.T) {
	s := newSite(t, 3, 4, 8)
	s.open("/apps/shop", "light", 1280)
	do(t, s.tab, chromedp.WaitReady(chromedp.CSS("#live .st.ok")))
	evaluate[int](s, probe+";"+holdScript)
	evaluate[int](s, `hold("/apps/shop/metrics"); document.querySelector("#rail a[href$='/metrics']").click(); 0`)
	evaluate[any](s, `(async () => { while (!held["/apps/shop/metrics"]) await pause(10) })()`)
	s.fail("shop")
	do(t, s.tab, chromedp.WaitReady(chromedp.CSS("#replicas .st.bad")))
	if got := evaluate[string](s, `location.pathname + " " + document.getElementById("main").ariaBusy`); got != "/apps/shop/metrics true" {
		t.Errorf("on the way the browser is at %s", got)
	}
	evaluate[int](s, `hold("/apps/shop"); 0`)
	s.toggleReplica("shop")
	evaluate[any](s, `(async () => {
		while (!held["/apps/shop"]) await pause(10)
		const shown = once(document, "shown")
		free["/apps/shop/metrics"]()
		await shown
		free["/apps/shop"]()
		await pause(100)
	})()`)
	if got := evaluate[string](s, `document.title + ", " + document.getElementById("main").ariaBusy + ", " + !!document.getElementById("replicas")`); got != "Metrics · shop · paas, null, false" {
		t.Errorf("the next page became %s", got)
	}
}

// Creating the owner ends the browser's session before the response brings the new one. The page can notice that in two ways.
func TestAFormGetsItsResponseAfterItEndedTheSession(t *testing.T) {
	for name, news := range map[string]string{
		"the stream ends":         `{kind: "end"}`,
		"a refresh is redirected": `{kind: "change", changes: {index: 0, all: true}}`,
	} {
		t.Run(name, func(t *testing.T) {
			s, noticed := newSite(t, 1, 1, 1), make(chan struct{})
			s.extra.HandleFunc("/noticed", func(http.ResponseWriter, *http.Request) { close(noticed) })
			s.extra.HandleFunc("/form", func(w http.ResponseWriter, r *http.Request) {
				select {
				case <-noticed:
					_, _ = io.WriteString(w, "<p id=response>done")
				case <-r.Context().Done():
				}
			})
			s.open("/apps/shop", "light", 1280)
			do(t, s.tab, chromedp.WaitReady(chromedp.CSS("#live .st.ok")))
			evaluate[int](s, probe+`; setTimeout(async () => {
				const form = Object.assign(document.createElement("form"), {method: "post", action: "/form"})
				document.body.appendChild(form).requestSubmit()
				window.fetch = async () => ({redirected: true, url: "/login", headers: new Headers()})
				await pause(100)
				new BroadcastChannel("paas").postMessage(`+news+`)
				await pause(500)
				navigator.sendBeacon("/noticed")
			})`)
			do(t, s.tab, chromedp.WaitReady(chromedp.CSS("#response")))
		})
	}
}
