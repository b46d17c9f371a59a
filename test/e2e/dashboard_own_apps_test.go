//go:build e2e

package e2e

import (
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"paas/internal/testutil/browser"
)

// TestAppsThatWereNotWrittenForPaasGoLiveByClicking has no paas.toml, Procfile or Dockerfile. The CLI only prints the link.
func TestAppsThatWereNotWrittenForPaasGoLiveByClicking(t *testing.T) {
	t.Parallel()
	h, b := newServiceHost(t), newTab(t, browser.HeadlessShell)
	link := strings.TrimSpace(h.must(h.home, "open", "--dashboard", "--print"))
	origin, _, _ := strings.Cut(link, "/enter")
	b.do(20*time.Second, chromedp.Navigate(link))
	b.shows("Create the owner's account", 10*time.Second)

	const manifest = `{"engines": {"node": "20.x"}}`
	serve := func(body, port string) string {
		return "require('http').createServer((q, r) => r.end('' + " + body + ")).listen(" + port + ")"
	}
	start := func(name, button string, files map[string]string) {
		b.submit(origin+"/new/git", button, "url", h.serveRepository(files), "name", name)
	}
	click := func(text string) { t.Helper(); b.shows(text, 2*time.Minute); b.press(text) }
	enter := func(field, text string) {
		b.do(20*time.Second, chromedp.SendKeys(chromedp.CSS(`main [name="`+field+`"]`), text))
	}
	serves := func(name, want string) {
		t.Helper()
		b.shows(name+" is live on", 2*time.Minute)
		h.await(name+" serves", 20*time.Second, func() string { return ask(h.client, "https://"+name+".localhost/", want) })
	}

	start("large", "Deploy", map[string]string{"package.json": manifest,
		"server.js": "const cache = Buffer.alloc(700e6, 1);" + serve("cache.length", "process.env.PORT")})
	click("Retry with 1.0 GiB")
	serves("large", "700000000")

	start("fixed", "Deploy", map[string]string{"package.json": manifest, "server.js": serve("'on 3000'", "3000")})
	b.shows("paas uses port 3000", time.Minute)
	serves("fixed", "on 3000")

	start("bare", "Deploy", map[string]string{"package.json": manifest, "lib/http.js": serve("'started'", "process.env.PORT")})
	click("Set the start command")
	enter("command", "node built.js")
	enter("build-command", "cp lib/http.js built.js")
	click("Save and deploy")
	serves("bare", "started")

	start("notes", "Deploy", map[string]string{"package.json": manifest,
		"server.js": "const db = new URL(process.env.DATABASE_URL ?? 'postgres://127.0.0.1:5432');\n" +
			"require('net').connect(db.port, db.hostname, function () { this.end(); " + serve("db.hostname", "process.env.PORT") + " })"})
	click("Add Postgres and retry")
	serves("notes", "notes-db")

	start("nested", "Detect settings", map[string]string{"README.md": "", "services/shop/package.json": manifest,
		"services/shop/.env.example": "GREETING=hi\n", "services/shop/server.js": serve("process.env.GREETING", "process.env.PORT")})
	click("Use services/shop")
	b.shows("It starts with node server.js", 20*time.Second)
	enter("var:GREETING", "hello from a subfolder")
	b.press("Deploy")
	serves("nested", "hello from a subfolder")
}
