//go:build e2e

package main

import (
	"fmt"
	"testing"

	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

func TestTerminalOnAPhone(t *testing.T) {
	s := newSite(t, 1, 1, 1)
	s.open("/apps/shop/terminal", "light", 360)
	shows := func(text string) {
		t.Helper()
		do(t, s.tab, chromedp.WaitReady(fmt.Sprintf(`//*[@id="console"][contains(., %q)]`, text)))
	}
	do(t, s.tab, chromedp.WaitReady(chromedp.CSS("#term-input:focus")), chromedp.KeyEvent("gtx"+kb.Backspace+kb.Tab))
	shows("$ gt^I")
	if n := evaluate[int](s, `term.textContent.match(/line \d+ <script>/g).length`); n != 100 {
		t.Errorf("the terminal has %d of 100 lines", n)
	}

	if _, err := chromedp.Call(s.tab, input.ImeSetComposition, input.ImeSetCompositionParams{Text: "nihon"}); err != nil {
		t.Fatal(err)
	}
	if _, err := chromedp.Call(s.tab, input.InsertText, input.InsertTextParams{Text: "日本"}); err != nil {
		t.Fatal(err)
	}
	do(t, s.tab, chromedp.Click(chromedp.CSS("[data-key=ArrowUp]")), chromedp.Click(chromedp.CSS("#term-ctrl")), chromedp.KeyEvent("cc"))
	shows("^I日本^[[A^Cc")

	evaluate[bool](s, `{
		const clipboardData = new DataTransfer()
		clipboardData.setData("text", "x".repeat(34000) + "\npasted")
		document.activeElement.dispatchEvent(new ClipboardEvent("paste", {clipboardData, bubbles: true}))
	}`)
	shows("$ pasted")

	do(t, s.tab, chromedp.KeyEvent(kb.Tab, chromedp.KeyModifiers(kb.ModifierShift)),
		chromedp.WaitReady(chromedp.CSS("[name=replica]:focus")))
	do(t, s.tab, chromedp.Click(chromedp.CSS("#term-ctrl")), chromedp.KeyEvent("d"))
	shows("The shell has exited.")
	shows("pastedlogout")
}
