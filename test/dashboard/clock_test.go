//go:build e2e

package main

import (
	"testing"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"
)

func TestTimesInMessagesAreLocal(t *testing.T) {
	s := newSite(t, 1, 8, 8)
	if _, err := chromedp.Call(s.tab, emulation.SetTimezoneOverride, emulation.SetTimezoneOverrideParams{TimezoneID: "Asia/Tokyo"}); err != nil {
		t.Fatal(err)
	}
	s.open("/tokens", "light", 1280)
	got := evaluate[string](s, `(() => {
		const p = document.querySelector(".say p")
		p.textContent = "2027-01-05 20:00 UTC; until 23:10:05 UTC; daily at 03:30 UTC; 99:00 UTC"
		for (let i = 0; i < 2; i++) document.dispatchEvent(new Event("shown"))
		return p.textContent
	})()`)
	if want := "6 Jan, 05:00; until 08:10:05; daily at 03:30 UTC (12:30 local time); 99:00 UTC"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
