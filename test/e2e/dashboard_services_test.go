//go:build e2e

package e2e

import (
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"paas/internal/testutil/browser"
)

func TestAnEmptyProjectGetsWebWorkerAndPostgresInTheDashboard(t *testing.T) {
	t.Parallel()
	h, b := newServiceHost(t), newTab(t, browser.HeadlessShell)
	link := strings.TrimSpace(h.must(h.home, "open", "--dashboard", "--print"))
	origin, _, _ := strings.Cut(link, "/enter")
	b.do(20*time.Second, chromedp.Navigate(link))
	b.shows("Create the owner's account", 10*time.Second)
	b.submit(origin+"/new/project", "Create", "name", "shop")
	b.shows("Add service", 10*time.Second)
	at := origin + "/projects/shop"
	fill := func(page, command, name string) {
		b.do(20*time.Second, chromedp.Navigate(at+page), chromedp.SetValue(`//input[@name="image"]`, "busybox:latest"),
			chromedp.SetValue(`//input[@name="name"]`, name), chromedp.SetValue(`//input[@name="command"]`, command))
	}
	idle := func(created string) {
		h.await("the task has ended", 2*time.Minute, func() string {
			all := h.must(h.home, "apps", "-p", "shop") + h.must(h.home, "databases", "-p", "shop")
			tasks := h.must(h.home, "tasks", "--json")
			if !strings.Contains(all, created) || !strings.Contains(tasks, created) || strings.Contains(tasks, `"running"`) {
				return all + tasks
			}
			return ""
		})
	}

	fill("/new/image", "mkdir /www; echo open > /www/index.html; trap exit TERM; httpd -f -p $PORT -h /www & wait", "web")
	b.press("Deploy")
	idle("shop-web")
	fill("/new/image", `echo "working on ${DATABASE_URL%%:*}"; trap exit TERM; sleep 3600 & wait`, "worker")
	b.do(10*time.Second, chromedp.Click(`//input[@name="worker"]`))
	b.press("Deploy")
	idle("shop-worker")
	b.do(20*time.Second, chromedp.Navigate(at+"/new/database"), chromedp.Click(`//input[@value="shop-web"]`),
		chromedp.Click(`//input[@value="shop-worker"]`))
	b.press("Create")
	idle("shop-db")
	h.serves("https://shop-web.localhost/", "open")
	b.do(20*time.Second, chromedp.Navigate(at))
	b.shows("shop is healthy", time.Minute)
	contains(t, "the replicas", h.must(h.home, "ps", "-p", "shop"), "web.1", "worker.1", "postgres.1")
	contains(t, "the releases", h.must(h.home, "releases", "-p", "shop", "--json"), `"shop-db"`, `"shop-worker"`)
	h.fails("shop is a project", "config", "-a", "shop")
	h.fails("it works on one app", "rollback", "-p", "shop")
	b.do(20*time.Second, chromedp.Navigate(at+"/logs"))
	b.shows("working on postgres", time.Minute)

	h.sql("shop-db", "create table orders (id int primary key, note text); insert into orders values (1, '<b>first</b>')")
	b.submit(origin+"/apps/shop-db/data", "orders")
	b.shows("<b>first</b>", 20*time.Second)

	for _, path := range []string{"products/1", "products/4"} {
		ask(h.client, "https://shop-web.localhost/"+path, "")
	}
	h.awaitTrue("the requests are stored", time.Minute, func() bool {
		return strings.Contains(h.must(h.home, "logs", "-a", "shop-web", "--status", "4xx"), "/products/4")
	})
	b.do(20*time.Second, chromedp.Navigate(origin+"/apps/shop-web/requests?path=/products/:id"))
	b.shows("GET /products/:id", 10*time.Second)
}
