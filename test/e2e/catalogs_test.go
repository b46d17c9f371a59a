//go:build e2e

package e2e

import (
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"paas/internal/testutil/browser"
)

// guestbookCatalog has a template in Dokploy's layout. Its app has psql and Perl from the image of managed databases,
// and logs in twice for each request: with a URL, and with separate variables.
func guestbookCatalog() map[string]string {
	return map[string]string{
		"blueprints/broken/docker-compose.yml": "services: [",
		"blueprints/guest/meta.json":           `{"description": "A <b>guestbook</b>", "tags": ["visitors"]}`,
		"blueprints/guest/docker-compose.yml": `services:
  app:
    image: postgres:17-trixie
    entrypoint: [perl, /app/serve.pl]
    volumes: ["../files/serve.pl:/app/serve.pl:ro"]
    env_file: [.env]
    environment:
      DATABASE_URL: postgres://guest:${PGPASSWORD}@store:5432/guestbook
      PGHOST: store
      PGUSER: guest
      PGDATABASE: guestbook
  store:
    image: postgres:16-alpine
    volumes: ["data:/var/lib/postgresql/data"]
    environment: {POSTGRES_USER: guest, POSTGRES_PASSWORD: "${PGPASSWORD}", POSTGRES_DB: guestbook}
volumes: {data: {}}
`,
		"blueprints/guest/template.toml": `variables = {host = "${domain}"}
[config]
env = ["PGPASSWORD=${password:24}", "SELF=${host}"]
domains = [{serviceName = "app", port = 8000, host = "${host}"}]
[[config.mounts]]
filePath = "serve.pl"
content = '''
use IO::Socket::INET;
$SIG{TERM} = sub { exit };
my $listener = IO::Socket::INET->new(LocalPort => 8000, Listen => 9);
while (my $client = $listener->accept) {
  while (<$client>) { last if /^\r?$/ }
  my $user = qx(psql "\$DATABASE_URL" -Atc "select current_user" 2>&1);
  my $name = qx(psql -Atc "select current_database()" 2>&1);
  chomp($user, $name);
  print $client "HTTP/1.0 200 OK\r\n\r\n$user in $name at $ENV{SELF}";
}
'''
`}
}

func TestACatalogsTemplateReachesItsManagedDatabase(t *testing.T) {
	t.Parallel()
	h, b := newServiceHost(t), newTab(t, browser.HeadlessShell)
	link := strings.TrimSpace(h.must(h.home, "open", "--dashboard", "--print"))
	origin, _, _ := strings.Cut(link, "/enter")
	b.do(20*time.Second, chromedp.Navigate(link))
	b.shows("Create the owner's account", 10*time.Second)
	serves := func(project string) {
		t.Helper()
		host := project + "-app.localhost"
		h.await(host+" reaches its database", 2*time.Minute, func() string { return ask(h.client, "https://"+host+"/", "app in app at "+host) })
	}

	b.submit(origin+"/new/catalogs", "Add catalog", "name", "acme", "url", h.serveRepository(guestbookCatalog()))
	b.shows("1 accepted, 1 refused", 20*time.Second)
	b.do(20*time.Second, chromedp.Navigate(origin+"/new/template"))
	b.shows("Refused: broken.yaml", 10*time.Second)
	b.do(10*time.Second, chromedp.SendKeys(chromedp.CSS("#search"), "visitors"))
	b.shows("1–1 of 1", 10*time.Second)
	b.press("A <b>guestbook</b>")
	b.shows("Use managed databases", 10*time.Second)
	b.do(10*time.Second, chromedp.Click(`//input[@name="managed_databases"]`))
	b.press("Review plan")
	b.shows("a managed Postgres 17 replaces postgres:16-alpine", 20*time.Second)
	b.press("Apply")
	serves("guest")

	if plan := h.must(h.home, "plan", "--template", "guest", "-p", "second"); !strings.Contains(plan, "--managed-databases") {
		t.Errorf("the plan has no offer:\n%s", plan)
	}
	h.must(h.home, "apply", "--template", "acme/guest", "-p", "second", "--managed-databases", "--yes")
	serves("second")
	if plan := h.must(h.home, "plan", "--template", "acme/guest", "-p", "second"); !strings.Contains(plan, "No changes") {
		t.Errorf("without the flag, the plan is:\n%s", plan)
	}

	h.pressAndReload(b, origin+"/new/catalogs", "Update")
	b.shows("1 accepted, 1 refused", 20*time.Second)
	b.submit(origin+"/new/catalogs/acme/remove", "Remove")
	b.shows("No catalogs yet", 10*time.Second)
	serves("guest")
}
