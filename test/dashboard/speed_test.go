//go:build e2e

package main

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp"
)

// probe measures, in the page, the time from an event to the frame that shows its result.
const probe = `window.painted = () => new Promise(done => requestAnimationFrame(() => {
	const c = new MessageChannel()
	c.port1.onmessage = done
	c.port2.postMessage(0)
}))
window.pause = ms => new Promise(done => setTimeout(done, ms))
window.once = (to, name) => new Promise(done => to.addEventListener(name, done, {once: true, capture: true}))
0`

// follow clicks a link as a user does, and returns the time from the click to the frame that shows the page. The
// pointer rests on the link for 100 ms, and the button is down for 60 ms.
func (s *site) follow(link string) time.Duration {
	s.t.Helper()
	at := evaluate[[]float64](s, fmt.Sprintf(`(async () => {
		const link = document.querySelector(%q)
		link.scrollIntoView({block: "center"})
		await painted()
		const r = link.getBoundingClientRect()
		const shown = once(document, "shown")
		window.took = once(document, "click").then(async e => { await shown; await painted(); return performance.now() - e.timeStamp })
		return [r.x + r.width / 2, r.y + r.height / 2]
	})()`, link))
	do(s.t, s.tab, chromedp.MouseEvent(input.DispatchMouseEventTypeMouseMoved, at[0], at[1]))
	evaluate[any](s, `pause(100)`)
	do(s.t, s.tab, chromedp.MouseEvent(input.DispatchMouseEventTypeMousePressed, at[0], at[1], chromedp.ClickCount(1),
		chromedp.ButtonLeft))
	evaluate[any](s, `pause(60)`)
	do(s.t, s.tab, chromedp.MouseEvent(input.DispatchMouseEventTypeMouseReleased, at[0], at[1], chromedp.ClickCount(1),
		chromedp.ButtonLeft))
	return time.Duration(evaluate[float64](s, `took`) * float64(time.Millisecond))
}

// enter follows a link by keyboard, so the page is not prefetched.
func (s *site) enter(link string) time.Duration {
	s.t.Helper()
	return time.Duration(evaluate[float64](s, fmt.Sprintf(`(async () => {
		const shown = once(document, "shown"), at = performance.now()
		document.querySelector(%q).click()
		await shown
		await painted()
		return performance.now() - at
	})()`, link)) * float64(time.Millisecond))
}

func report(b *testing.B, took []time.Duration) {
	slices.Sort(took)
	ms := func(share float64) float64 {
		return float64(took[int(share*float64(len(took)-1))].Microseconds()) / 1000
	}
	b.ReportMetric(ms(0.5), "p50-ms")
	b.ReportMetric(ms(0.95), "p95-ms")
	b.ReportMetric(0, "ns/op")
}

// BenchmarkNavigation goes from page to page of a cluster with 50 nodes and 1,000 replicas.
func BenchmarkNavigation(b *testing.B) {
	s := newSite(b, 50, 200, 1000)
	for _, c := range []struct{ from, link, to string }{
		{"/cluster", ".mark", "/"},
		{"/", "#rail a[href='/cluster']", "/cluster"},
		{"/", "#app-accounts a", "/apps/accounts"},
		{"/apps/accounts", "#rail a[href$='/logs']", "/apps/accounts/logs"},
		{"/apps/accounts", "#rail a[href$='/metrics']", "/apps/accounts/metrics"},
		{"/apps/accounts", "#rail a[href$='/deploys']", "/apps/accounts/deploys"},
	} {
		for by, click := range map[string]func(string) time.Duration{"pointer": s.follow, "key": s.enter} {
			b.Run("to="+c.to+"/by="+by, func(b *testing.B) {
				s.open(c.from, "light", 1280)
				evaluate[int](s, probe)
				var took []time.Duration
				for b.Loop() {
					took = append(took, click(c.link))
					evaluate[any](s,
						`(async () => { const shown = once(document, "shown"); history.back(); await shown; await pause(50) })()`)
				}
				report(b, took)
			})
		}
	}
}

// BenchmarkEvent measures from a change in the cluster to the frame that shows it.
func BenchmarkEvent(b *testing.B) {
	s := newSite(b, 50, 200, 1000)
	for path, state := range map[string]string{"/": "#app-accounts .st", "/apps/accounts": "#replicas tbody .st"} {
		b.Run("on="+path, func(b *testing.B) {
			s.open(path, "light", 1280)
			do(b, s.tab, chromedp.WaitReady(chromedp.CSS("#live .st.ok")))
			evaluate[int](s, probe)
			var took []time.Duration
			for b.Loop() {
				evaluate[int](s, fmt.Sprintf(`(() => {
					const state = () => document.querySelector(%q).className, was = state()
					window.took = new Promise(done => new MutationObserver(async (_, o) => {
						if (state() === was) return
						o.disconnect()
						await painted()
						done(Date.now())
					}).observe(document.getElementById("main"), {subtree: true, childList: true, attributes: true}))
					return 0
				})()`, state))
				began := time.Now()
				s.toggleReplica("accounts")
				took = append(took, time.UnixMilli(evaluate[int64](s, `took`)).Sub(began))
				evaluate[any](s, `pause(300)`) // the page rests between two fetches
			}
			report(b, took)
		})
	}
}

// BenchmarkTyping measures from a key press to the frame that shows it, on a logs page that is streaming.
func BenchmarkTyping(b *testing.B) {
	for _, lines := range []int{0, 5000} {
		s := newSite(b, 3, 4, 8)
		s.printed = lines
		b.Run(fmt.Sprintf("lines=%d", lines), func(b *testing.B) {
			s.open("/apps/shop/logs", "light", 1280)
			if lines > 0 {
				do(b, s.tab, chromedp.WaitReady(chromedp.CSS("#log [data-left]")))
			}
			evaluate[int](s, probe)
			do(b, s.tab, chromedp.Focus(chromedp.CSS("input[name=q]")))
			var took []time.Duration
			for b.Loop() {
				evaluate[int](s, `window.took = once(document, "keydown").then(async e => { await painted(); return performance.now() - e.timeStamp }), 0`)
				do(b, s.tab, chromedp.KeyEvent("x"))
				took = append(took, time.Duration(evaluate[float64](s, `took`)*float64(time.Millisecond)))
			}
			report(b, took)
		})
	}
}
