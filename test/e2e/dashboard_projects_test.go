//go:build e2e

package e2e

import (
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"paas/internal/testutil/browser"
)

func TestAPastedProjectIsEditedProtectedAndDestroyedInTheDashboard(t *testing.T) {
	t.Parallel()
	h, b := newServiceHost(t), newTab(t, browser.HeadlessShell)
	link := strings.TrimSpace(h.must(h.home, "open", "--dashboard", "--print"))
	origin, _, _ := strings.Cut(link, "/enter")
	b.do(20*time.Second, chromedp.Navigate(link))
	b.shows("Create the owner's account", 10*time.Second)
	const file = `
services:
  web:
    image: busybox:latest
    ports: ["3000"]
    command: [sh, -c, "mkdir /www; echo first > /www/index.html; trap exit TERM; httpd -f -p 3000 -h /www & wait"]
`
	apply := func(page string) {
		t.Helper()
		b.shows("project shop?", 20*time.Second)
		b.press("Apply")
		h.await("the page has "+page, time.Minute, func() string { return ask(h.client, "https://shop-web.localhost/", page) })
	}

	b.submit(origin+"/new/project", "Create", "name", "shop")
	h.awaitTrue("the project exists", 10*time.Second, func() bool { return strings.Contains(h.must(h.home, "projects"), "shop") })
	b.submit(origin+"/new/compose", "Review plan", "compose", file, "name", "shop")
	apply("first")
	b.submit(origin+"/projects/shop/file", "Edit")
	b.shows("You review the plan", 10*time.Second)
	b.do(10*time.Second, chromedp.SetValue(`//textarea[@name="compose"]`, strings.Replace(file, "first", "second", 1)))
	b.press("Review plan")
	apply("second")

	b.submit(origin+"/projects/shop/settings", "Protect")
	b.shows("Unprotect", 10*time.Second)
	b.submit(origin+"/projects/shop/destroy", "Destroy", "name", "shop")
	b.shows("it is protected", 10*time.Second)
	b.submit(origin+"/projects/shop/settings", "Unprotect")
	h.awaitTrue("the protection has ended", 10*time.Second, func() bool { return !strings.Contains(h.must(h.home, "projects"), "protected") })
	b.submit(origin+"/projects/shop/destroy", "Destroy", "name", "shop")
	h.awaitTrue("the project is gone", time.Minute, func() bool { return h.must(h.home, "projects")+h.must(h.home, "apps") == "" })
}
