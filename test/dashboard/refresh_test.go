//go:build e2e

package main

import (
	"testing"

	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"
)

// quietScript silences the event stream, and collects interval timers so that a test can fire them.
const quietScript = `window.EventSource = class extends EventTarget { close() {} }
window.intervals = []
window.setInterval = f => intervals.push(f)`

func TestMetersAndRelativeTimesRefreshWithoutEvents(t *testing.T) {
	s := newSite(t, 3, 4, 8)
	if _, err := chromedp.Call(s.tab, page.AddScriptToEvaluateOnNewDocument,
		page.AddScriptToEvaluateOnNewDocumentParams{Source: quietScript}); err != nil {
		t.Fatal(err)
	}
	for path, selector := range map[string]string{"/cluster": "main dd.n", pages()["builds"]: "main time"} {
		s.open(path, "light", 1280)
		evaluate[int](s, `document.querySelector("`+selector+`").textContent = ""; intervals.forEach(f => f()); 0`)
		do(t, s.tab, chromedp.WaitNotPresent(chromedp.CSS(selector+":empty")))
	}
}
