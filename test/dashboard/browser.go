package main

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"

	"paas/cluster"
	"paas/internal/testutil/browser"
)

// siteAt returns the dashboard's URL on a loopback listener. It uses a host name, because passkeys do not work for IP
// addresses.
func siteAt(l net.Listener) string {
	return strings.Replace("http://"+l.Addr().String(), "127.0.0.1", "localhost", 1)
}

// open loads a page of the fake cluster as a signed-in user.
func open(tab context.Context, base, path, theme string, width int64) error {
	session := tokenOf(me)
	if name, rest, ok := strings.Cut(path, " /"); ok {
		path, session = "/"+rest, tokenOf(cluster.UserName(name))
	}
	for name, value := range map[string]string{"paas-sample": session, "paas-theme": theme} {
		if _, err := chromedp.Call(tab, network.SetCookie,
			network.SetCookieParams{Name: name, Value: value, URL: base}); err != nil {
			return err
		}
	}
	ctx, cancel := context.WithTimeout(tab, 30*time.Second)
	defer cancel()
	steps := strings.Split(path, "|")
	err := browser.Do(ctx, chromedp.EmulateViewport(width, 900), chromedp.Navigate(base+steps[0]),
		chromedp.WaitReady(chromedp.CSS("h1")))
	for _, button := range steps[1:] {
		if err == nil {
			err = press(ctx, button)
		}
	}
	if err != nil {
		return fmt.Errorf("open %s: %w", path, err)
	}
	return nil
}

// showAll makes the browser lay out content far from the viewport, and turns off colour transitions.
func showAll(tab context.Context) error {
	_, err := chromedp.Run(tab, chromedp.Evaluate[int](`document.adoptedStyleSheets[0] = new CSSStyleSheet(), document.adoptedStyleSheets[0].replaceSync("* { content-visibility: visible !important; transition: none !important }"), 0`))
	return err
}

// press clicks a button without validating its form, and waits for the next page.
func press(ctx context.Context, button string) error {
	found, err := chromedp.Run(ctx, chromedp.Evaluate[bool](fmt.Sprintf(`(b => {
		if (!b) return false
		document.body.id = "left"
		b.formNoValidate = true
		b.click()
		return true
	})([...document.querySelectorAll("button, a.btn")].find(b => b.textContent === %q))`, button)))
	if err == nil && !found {
		err = fmt.Errorf("there is no button %q", button)
	}
	if err != nil {
		return err
	}
	if err := browser.Do(ctx, chromedp.WaitReady(chromedp.CSS("body:not(#left) h1"))); err != nil {
		return err
	}
	_, err = chromedp.Run(ctx, chromedp.Evaluate[int](
		`new Promise(function look(done) { document.readyState == "complete" ? done(0) : setTimeout(look, 5, done) })`, chromedp.EvalAwaitPromise))
	return err
}

// takeShots saves screenshots of pages, keyed by file name, in the light and dark themes and at a phone's width.
func takeShots(ctx context.Context, base, dir string, pages map[string]string) error {
	tab, end, err := browser.Start(ctx)
	if err != nil {
		return err
	}
	defer end()
	for _, theme := range []string{"light", "dark"} {
		for _, width := range []int64{1280, 360} {
			for name, path := range pages {
				if err := open(tab, base, path, theme, width); err != nil {
					return err
				}
				if err := showAll(tab); err != nil {
					return err
				}
				picture, err := chromedp.Run(tab, chromedp.FullScreenshot(100))
				if err != nil {
					return fmt.Errorf("take a picture of %s: %w", path, err)
				}
				if err := os.WriteFile(shotPath(dir, name, theme, width), picture, 0o644); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// takeReadme saves the README's screenshots: one viewport each, at twice the resolution.
func takeReadme(ctx context.Context, base, dir string) error {
	tab, end, err := browser.Start(ctx)
	if err != nil {
		return err
	}
	defer end()
	for _, p := range []struct{ name, path, theme string }{{"overview", "/", "light"}, {"app", "/apps/checkout", "dark"}} {
		if err := open(tab, base, p.path, p.theme, 1280); err != nil {
			return err
		}
		if err := chromedp.Do(tab, chromedp.EmulateViewport(1280, 840, chromedp.EmulateScale(2)),
			chromedp.WaitReady(chromedp.CSS("#live .st.ok"))); err != nil {
			return err
		}
		quality := int64(70)
		picture, err := chromedp.Call(tab, page.CaptureScreenshot,
			page.CaptureScreenshotParams{Format: page.CaptureScreenshotFormatWebp, Quality: &quality})
		if err != nil {
			return fmt.Errorf("take a picture of %s: %w", p.path, err)
		}
		if err := os.WriteFile(filepath.Join(dir, "dashboard-"+p.name+".webp"), picture.Data, 0o644); err != nil {
			return err
		}
	}
	return nil
}
