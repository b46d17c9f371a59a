//go:build e2e

package main

import (
	"testing"

	"github.com/chromedp/chromedp"
)

func TestTheLogFollowsUntilTheUserScrollsUp(t *testing.T) {
	s := newSite(t, 3, 4, 8)
	s.printed = 20
	s.open("/apps/shop/logs", "light", 1280)
	evaluate[int](s, probe)
	evaluate[int](s, `window.newest = () => document.querySelector("#log").lastElementChild
		window.inView = e => e.getBoundingClientRect().top >= 0 && e.getBoundingClientRect().bottom <= innerHeight
		window.next = async () => { const was = newest(); while (newest() === was) await pause(20) }; 0`)
	follows := func(step string) {
		t.Helper()
		if !evaluate[bool](s, `next().then(next).then(() => [newest(), ...document.querySelectorAll("#pause, [name=q]")].every(inView))`) {
			t.Errorf("%s: the newest line, Pause and the search are not all in view", step)
		}
	}
	follows("at first")

	evaluate[int](s, `document.querySelector("#tail").scrollBy(0, -400), 0`)
	do(t, s.tab, chromedp.WaitVisible(chromedp.CSS("#latest")))
	if !evaluate[bool](s, `(async () => { const was = newest(); await pause(600); return newest() === was })()`) {
		t.Error("lines were added while the user read older ones")
	}
	do(t, s.tab, chromedp.Click(chromedp.CSS("#latest")))
	follows("after the jump")
}

func TestAnErrorRateLeadsToTheFailedRequests(t *testing.T) {
	s := newSite(t, 9, 26, 68)
	s.open("/", "light", 1280)
	do(t, s.tab, chromedp.Click(chromedp.CSS("#need-search-api .btn")), chromedp.WaitReady(chromedp.CSS("#log")))
	if got := evaluate[string](s, `["source", "level"].map(n => document.querySelector("[name=" + n + "]").value).join()`); got != "router,error" {
		t.Errorf("the filters are %s", got)
	}
}
