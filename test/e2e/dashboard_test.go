//go:build e2e

package e2e

import (
	"bufio"
	"context"
	"errors"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"paas/internal/testutil/browser"
	"paas/internal/wait"
)

// tab is a page in the distribution's Chromium.
type tab struct {
	t   testing.TB
	ctx context.Context
}

func TestMain(m *testing.M) {
	browser.Launch()
	m.Run()
}

func newTab(t testing.TB, more ...chromedp.ExecAllocatorOption) *tab {
	t.Helper()
	ctx, end, err := browser.Start(context.Background(), more...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(end)
	return &tab{t, ctx}
}

// do runs steps, each of which may wait.
func (b *tab) do(within time.Duration, steps ...chromedp.Action[chromedp.Void]) {
	b.t.Helper()
	ctx, cancel := context.WithTimeout(b.ctx, within*patience)
	defer cancel()
	if err := browser.Do(ctx, steps...); err != nil {
		text, _ := chromedp.Run(b.ctx, chromedp.Evaluate[string](`location.href + "\n" + document.body.innerText`))
		b.t.Fatalf("%v\nThe page shows:\n%s", err, tail(text, 40))
	}
}

// shows waits until the page has a text, also on the way from one page to the next, and
// returns how long that took.
func (b *tab) shows(text string, within time.Duration) time.Duration {
	b.t.Helper()
	began := time.Now()
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	for {
		seen, err := chromedp.Run(b.ctx, chromedp.Evaluate[string](`document.body.innerText`))
		if err == nil && strings.Contains(strings.ToLower(seen), strings.ToLower(text)) {
			return time.Since(began)
		}
		if time.Since(began) > within*patience {
			b.t.Fatalf("the page does not show %q within %v (%v):\n%s", text, within, err, tail(seen, 60))
		}
		<-tick.C
	}
}

// press clicks the button or link with a text.
func (b *tab) press(text string) {
	b.t.Helper()
	b.do(10*time.Second, chromedp.Click(`//*[self::button or self::a][contains(normalize-space(.), "`+text+`")]`))
}

// keepKilling kills the replicas of an app until release is called. After a single kill, a replica is down for only a moment, and a
// page on a busy machine may load the state before and the state after that.
func keepKilling(h *host, app string) (release func()) {
	ctx, cancel := context.WithCancel(h.t.Context())
	var killer sync.WaitGroup
	killer.Go(func() {
		for ctx.Err() == nil {
			ids, _, _ := h.run(h.home, "", "docker", "ps", "-q", "--filter", "label=paas.app="+app, "--filter", "label=paas.cluster="+h.cluster())
			for id := range strings.FieldsSeq(ids) {
				h.run(h.home, "", "docker", "kill", id)
			}
			_ = wait.Sleep(ctx, 500*time.Millisecond) // the loop checks ctx
		}
	})
	return func() {
		cancel()
		killer.Wait()
	}
}

// TestDashboard is the first hour with the dashboard: from the printed address to the end of
// the session, in a real browser.
func TestDashboard(t *testing.T) {
	t.Parallel()
	h := newHost(t)
	b := newTab(t, browser.HeadlessShell)
	link := strings.TrimSpace(h.must(h.home, "open", "--dashboard", "--print"))
	b.do(20*time.Second, chromedp.Navigate(link))
	b.shows("Create the owner's account", 10*time.Second)
	b.press("Later")
	b.shows("has no apps yet", 10*time.Second)
	origin := strings.SplitAfter(link, h.httpAddr[strings.LastIndex(h.httpAddr, ":"):])[0]

	t.Run("the address works once", func(t *testing.T) {
		other := newTab(t, browser.HeadlessShell)
		other.do(20*time.Second, chromedp.Navigate(link))
		other.shows("already used", 10*time.Second)
	})

	b.do(20*time.Second, chromedp.Navigate(origin+"/new"), chromedp.SendKeys(chromedp.CSS("input[name=name]"), "shop"))
	b.press("Create")
	b.shows("is waiting for its first deployment", 10*time.Second)
	dir := h.repo("probe")
	h.must(dir, "git", "remote", "shop")
	if _, err := chromedp.Run(b.ctx, chromedp.Evaluate[int](`window.same = 1`)); err != nil {
		t.Fatal(err)
	}
	pushed := make(chan string, 1)
	go func() { pushed <- h.push(dir) }()
	t.Logf("live on the page %v after the push began", b.shows("shop is healthy on v1", 90*time.Second))
	<-pushed
	if same, err := chromedp.Run(b.ctx, chromedp.Evaluate[int](`window.same ?? 0`)); err != nil || same != 1 {
		t.Errorf("the page was loaded again (%v)", err)
	}

	t.Run("a replica that ends shows at once", func(t *testing.T) {
		release := keepKilling(h, "shop")
		defer release()
		b.do(10*time.Second, chromedp.WaitReady(chromedp.CSS("#replicas .st.bad")))
		release()
		b.do(60*time.Second, chromedp.WaitReady(chromedp.CSS("#replicas .st.ok")))
	})

	b.do(20*time.Second, chromedp.Navigate(origin+"/apps/shop/scale"), chromedp.SetValue(chromedp.CSS("#web"), "3"))
	b.press("Scale web")
	b.shows("3 replicas", 10*time.Second)
	b.do(20*time.Second, chromedp.Navigate(origin+"/apps/shop"))
	b.shows("3 of 3 replicas healthy", 60*time.Second)

	h.must(dir, "config", "set", "GREETING=hello", "-a", "shop")
	b.do(20*time.Second, chromedp.Navigate(origin+"/apps/shop/config"), chromedp.Click(chromedp.CSS("[data-reveal=GREETING]")),
		chromedp.WaitReady(chromedp.CSS("textarea.unchanged:not(:placeholder-shown)")))
	contains(t, "the audit log", h.must(dir, "events", "--json", "-a", "shop"), "config.revealed")
	b.do(20*time.Second, chromedp.Navigate(origin+"/apps/shop/releases"))
	b.press("Roll back…")
	b.press("Roll back to v1")
	b.shows("v3 is live", 90*time.Second)

	b.do(20*time.Second, chromedp.Navigate(origin+"/apps/shop/terminal"), chromedp.WaitReady(chromedp.CSS("#screen div")))

	t.Run("a viewer changes nothing", func(t *testing.T) {
		var viewer struct {
			Text string `json:"text"`
		}
		h.into(&viewer, h.home, "token", "create", "viewer", "--scope", "read")
		out, errs, code := h.run(h.home, "", "env", "PAAS_TOKEN="+viewer.Text, h.bin, "open", "--dashboard", "--print")
		if code != 0 {
			t.Fatal(out, errs)
		}
		other := newTab(t, browser.HeadlessShell)
		other.do(20*time.Second, chromedp.Navigate(strings.TrimSpace(out)))
		other.shows("shop is healthy", 10*time.Second)
		other.do(20*time.Second, chromedp.Navigate(origin+"/apps/shop/scale"))
		other.shows("Developers can change this", 10*time.Second)
		if buttons, err := chromedp.Run(other.ctx,
			chromedp.Evaluate[int](`document.querySelectorAll("main form").length`)); err != nil || buttons != 0 {
			t.Errorf("a viewer sees %d forms (%v)", buttons, err)
		}
	})

	t.Run("a command line logs in with the browser", func(t *testing.T) {
		ca, err := filepath.Glob(filepath.Join(h.home, "ca", "*.pem"))
		if err != nil || len(ca) != 1 {
			t.Fatal(ca, err)
		}
		cmd := h.command(context.Background(), h.bin, "login", "https://"+h.listen, "--ca", ca[0], "--name", "laptop")
		cmd.Env = append(h.env(), "PAAS_HOME="+t.TempDir())
		said, err := cmd.StderrPipe()
		if err == nil {
			err = cmd.Start()
		}
		if err != nil {
			t.Fatal(err)
		}
		lines := bufio.NewScanner(said)
		for lines.Scan() && !strings.Contains(lines.Text(), "/device?code=") { // the scan ends when the command exits
		}
		b.do(20*time.Second, chromedp.Navigate(strings.TrimSpace(lines.Text())))
		b.shows("Approve CLI login", 10*time.Second)
		b.press("Approve")
		b.shows("The CLI is logged in", 10*time.Second)
		for lines.Scan() { // until it ends
		}
		if err := errors.Join(lines.Err(), cmd.Wait()); err != nil {
			t.Error(err)
		}
	})

	t.Run("a person is invited", func(t *testing.T) {
		b.do(20*time.Second, chromedp.Navigate(origin+"/people"), chromedp.SendKeys(chromedp.CSS("input[name=name]"), "maria"))
		b.press("Create invitation")
		b.shows("Send this link to maria", 10*time.Second)
		link := b.read("#link")
		other := newTab(t, browser.HeadlessShell)
		other.do(20*time.Second, chromedp.Navigate(link))
		other.shows("Choose a password", 10*time.Second)
		other.do(10*time.Second, chromedp.SendKeys(chromedp.CSS("input[name=new]"), "correct horse battery"))
		other.press("Save")
		other.shows("Change password", 10*time.Second)
		other.press("Sign out")
		other.shows("Email or user name", 10*time.Second)
		other.do(10*time.Second, chromedp.SendKeys(chromedp.CSS("input[name=user]"), "maria"),
			chromedp.SendKeys(chromedp.CSS("input[name=password]"), "correct horse battery"))
		other.press("Sign in")
		other.shows("shop is healthy", 10*time.Second)
		h.must(h.home, "users", "remove", "maria")
		t.Logf("the browser of somebody who was removed noticed it after %v", other.shows("Email or user name", 10*time.Second))
	})

	b.checkLogSearch(h, origin)

	var tokens []struct {
		ID      string `json:"id"`
		Session bool   `json:"session"`
		Scope   string `json:"scope"`
	}
	h.into(&tokens, h.home, "token", "list")
	for _, x := range tokens {
		if x.Session && x.Scope == "admin" {
			h.must(h.home, "token", "revoke", x.ID)
		}
	}
	t.Logf("the browser noticed the end of its session after %v", b.shows("Sign in", 10*time.Second))
}
