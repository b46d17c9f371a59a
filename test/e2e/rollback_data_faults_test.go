//go:build e2e && faults

package e2e

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"paas/cluster"
	"paas/internal/testutil/browser"
)

// deployMigration deploys shop with SQL as its release command. Its page has the version, and the number of columns that
// the replica found when it started.
func (h *host) deployMigration(version, sql string) {
	h.t.Helper()
	dir := h.t.TempDir()
	h.write(dir, "Dockerfile", "FROM busybox:latest AS tools\nFROM postgres:17-trixie\nCOPY --from=tools /bin/busybox /busybox\n"+
		"COPY start migration.sql /\nENTRYPOINT []\nSTOPSIGNAL SIGTERM\n")
	h.write(dir, "Procfile", "web: sh /start\nrelease: psql $DATABASE_URL -v ON_ERROR_STOP=1 -f /migration.sql\n")
	h.write(dir, "migration.sql", sql)
	h.write(dir, "start", `set -e; mkdir -p /tmp/www
psql "$DATABASE_URL" -Atc "select '`+version+` sees ' || count(*) from information_schema.columns where table_name = 'users'" >/tmp/www/index.html
trap 'kill $!' TERM; /busybox httpd -f -p "$PORT" -h /tmp/www & wait
`)
	h.must(dir, "deploy", "-a", "shop")
}

// TestFaultRollbackWithData takes back a migration that has deleted a column of 1 million rows, and undoes that.
func TestFaultRollbackWithData(t *testing.T) {
	h := newServiceHost(t)
	h.must(h.home, "apps", "create", "shop")
	h.must(h.home, "databases", "create", "postgres", "db")
	h.must(h.home, "link", "shop", "db")
	h.deployMigration("one", "create table users as select n, md5(n::text) || '@example.com' email from generate_series(1, 999999) n")
	h.must(h.home, "databases", "backup", "db")
	h.sql("db", "insert into users values (1000000, 'only in the log')")
	checksum := func() string { return h.sql("db", "select count(*), sum(hashtextextended(users::text, 0)) from users") }
	older := checksum()
	h.deployMigration("two", "alter table users drop column email")
	h.sql("db", "insert into users values (1000001)")
	newer := checksum()
	var deployments []cluster.Deployment
	h.into(&deployments, h.home, "deployments", "-a", "shop", "--json")
	t.Logf("recording the moment took %s", deployments[0].CommandAt.Sub(deployments[0].CreatedAt))
	want := func(rows, page string) {
		t.Helper()
		if got := checksum(); got != rows {
			t.Fatalf("the rows have the count and checksum %s, want %s", got, rows)
		}
		h.await("the app serves", 10*time.Second, func() string { return ask(h.client, "https://shop.localhost/", page) })
		t.Logf("%s; rows and checksum: %s", page, rows)
	}
	h.fails("--confirm shop", "rollback", "--with-data", "--yes", "-a", "shop")
	contains(t, "the dry run", h.must(h.home, "rollback", "--with-data", "--dry-run", "-a", "shop"), "db returns to", "There is downtime")
	want(newer, "two sees 1")
	undo := h.rollBackData("rollback --with-data -a shop")
	want(older, "one sees 2")
	h.rollBackData(undo)
	want(newer, "two sees 1")

	b := newTab(t, browser.HeadlessShell)
	link := strings.TrimSpace(h.must(h.home, "open", "--dashboard", "--print"))
	origin, _, _ := strings.Cut(link, "/enter")
	b.do(time.Minute, chromedp.Navigate(link))
	b.shows("Create the owner's account", 20*time.Second)
	b.do(20*time.Second, chromedp.Navigate(origin+"/apps/shop/deploys"), chromedp.Click(`//a[@aria-label="Roll back to v1"]`))
	b.confirmDataRollback("Roll back with data…")
	want(older, "one sees 2")
	b.press("View deployment")
	b.confirmDataRollback("Undo…")
	want(newer, "two sees 1")
	h.archivedUntil("db", time.Time{})
	h.must(h.home, "databases", "backup", "db", "--verify")
}

// TestFaultRollbackWithStandby requires that the standby follows each swap, so that a failover has the right data.
func TestFaultRollbackWithStandby(t *testing.T) {
	f := newFleet(t, plan{kind: "swap", servers: 1, agents: 1})
	f.loadImage("postgres:17-trixie")
	f.loadImage("busybox:latest")
	defer f.logsIfFailed("db")
	f.must(f.home, "apps", "create", "shop")
	f.must(f.home, "databases", "create", "postgres", "db", "--plan", "tiny", "--standby")
	f.must(f.home, "link", "shop", "db")
	f.sql("db", "create table marks as select 'none' name")
	f.must(f.home, "databases", "backup", "db")
	for _, name := range []string{"older", "newer"} {
		dir := t.TempDir()
		f.write(dir, "Dockerfile", "FROM busybox:latest\nENV NAME="+name+"\n")
		f.write(dir, "Procfile", "web: httpd -f -p $PORT\nrelease: true\n")
		f.must(dir, "deploy", "-a", "shop")
		f.sql("db", "update marks set name = '"+name+"'")
	}
	for i, want := range []string{"older", "newer", "older"} {
		f.must(f.home, "rollback", cluster.ReleaseVersion(i+1).String(), "--with-data", "--confirm", "shop", "-a", "shop")
		f.awaitInSync("db")
		if i == 2 {
			f.must(f.home, "databases", "fail-over", "db")
		}
		if got := f.sql("db", "select name from marks"); got != want {
			t.Fatalf("after rollback %d the database has %q, want %q", i+1, got, want)
		}
	}
	f.fails("an undo needs a version", "rollback", "--with-data", "--dry-run", "-a", "shop")
	contains(t, "the undo", f.told("rollback", "v4", "--with-data", "--confirm", "shop", "-a", "shop"), "is copied from node")
	f.equal("the data after the undo", f.sql("db", "select name from marks"), "newer")
	f.awaitInSync("db")
	f.must(f.home, "databases", "fail-over", "db")
	f.equal("the data of the standby", f.sql("db", "select name from marks"), "newer")
}

// rollBackData confirms a command, logs its output and the downtime, and returns the command that it prints for an undo.
func (h *host) rollBackData(line string) string {
	h.t.Helper()
	done, downtime := make(chan struct{}), make(chan time.Duration, 1)
	go func() {
		var down time.Duration
		for last := time.Now(); ; last = time.Now() {
			select {
			case <-done:
				downtime <- down
				return
			case <-time.After(50 * time.Millisecond):
			}
			if ask(h.client, "https://shop.localhost/", "sees") != "" || time.Since(last) > time.Second {
				down += time.Since(last)
			}
		}
	}()
	out, errs, code := h.paas(h.home, strings.Fields(line+" --confirm shop")...)
	close(done)
	h.t.Logf("paas %s\n%s%sdowntime: %s", line, errs, out, <-downtime)
	undo := regexp.MustCompile(`to undo .*: paas (.*)`).FindStringSubmatch(errs)
	if code != 0 || undo == nil {
		h.t.Fatalf("exit %d", code)
	}
	return undo[1]
}

func (b *tab) confirmDataRollback(button string) {
	b.t.Helper()
	b.do(10*time.Second, chromedp.EmulateViewport(360, 740))
	b.press(button)
	b.shows("stay behind in volume", 20*time.Second)
	const visible = `{ const field = document.querySelector('.confirm [name=name]'), box = field.getBoundingClientRect()
!field.closest('dialog') || document.elementFromPoint(box.x + 9, box.bottom - 2) == field }`
	if ok, err := chromedp.Run(b.ctx, chromedp.Evaluate[bool](visible)); !ok {
		b.t.Errorf("a phone does not show the field for the name (%v)", err)
	}
	b.do(10*time.Second, chromedp.SetValue(`//form[@class="confirm"]//input[@name="name"]`, "shop"))
	b.press("Roll back code and data")
	b.shows("shop is rolled back with its data", 3*time.Minute)
}
