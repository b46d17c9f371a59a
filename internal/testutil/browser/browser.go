package browser

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"time"

	"github.com/chromedp/chromedp"
)

// onlyLoopback holds resolver rules that keep Chromium from contacting external hosts.
const onlyLoopback = "MAP *.localhost 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE localhost, EXCLUDE 127.0.0.1" // not ::1, where UDP gets no response

// Start opens a headless browser. It returns the context of the first tab and a function that closes the browser. The
// program must call Launch first.
func Start(ctx context.Context, more ...chromedp.ExecAllocatorOption) (context.Context, context.CancelFunc, error) {
	options := append(chromedp.DefaultExecAllocatorOptions[:], chromedp.ExecPath("chromium"),
		chromedp.Flag("disable-component-update", true), chromedp.WSURLReadTimeout(time.Minute),
		chromedp.Flag("host-resolver-rules", onlyLoopback))
	if os.Geteuid() == 0 {
		options = append(options, chromedp.NoSandbox, chromedp.ModifyCmdFunc(throughLaunch)) // with its sandbox it does not start as root
	}
	ctx, end := chromedp.NewExecAllocator(ctx, append(options, more...)...)
	tab, closeTab := chromedp.NewContext(ctx)
	stop := func() { closeTab(); end() }
	if err := chromedp.Do(tab); err != nil {
		stop()
		return nil, nil, fmt.Errorf("start Chromium: %w", err)
	}
	return tab, stop, nil
}

// HeadlessShell is an option of Start that selects Chromium's headless shell if it is installed. It renders pages with
// the same engine, and needs much less CPU time because it lacks the rest of the browser.
func HeadlessShell(a *chromedp.ExecAllocator) {
	if path, err := exec.LookPath("chromium-headless-shell"); err == nil {
		chromedp.ExecPath(path)(a)
	}
}

// replaced matches Chromium's errors for an element that left the page after it was found.
var replaced = regexp.MustCompile(`(?i)node with given id|node is detached|could not compute (box model|content quads)|does not have a layout object`)

// Do runs steps in order. It retries a step whose element was replaced before the step could act on it, because live
// pages change at any time.
func Do(ctx context.Context, steps ...chromedp.Action[chromedp.Void]) error {
	for _, step := range steps {
		err := chromedp.Do(ctx, step)
		for err != nil && replaced.MatchString(err.Error()) && ctx.Err() == nil {
			<-time.After(20 * time.Millisecond)
			err = chromedp.Do(ctx, step)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
