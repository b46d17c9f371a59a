//go:build e2e

package e2e

import (
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"paas/internal/testutil/fixture"
)

// rehearsalBed is a host with the app shop, whose source is in dir, and with its Postgres db.
type rehearsalBed struct {
	*host
	dir string
}

// newRehearsalBed deploys the app with customers of whom the first and the last have the same address.
func newRehearsalBed(h *host, customers int) *rehearsalBed {
	b := &rehearsalBed{h, filepath.Join(h.home, "shop")}
	if err := os.CopyFS(b.dir, os.DirFS("testdata/migrating")); err != nil {
		h.t.Fatal(err)
	}
	b.must(b.home, "databases", "create", "postgres", "db")
	b.sql("db", fmt.Sprintf(`create table customers (id int primary key, email text, fax text, points int);
insert into customers select n, 'c' || n %% (%d - 1) || '@example.com', 'fax ' || n, n from generate_series(1, %[1]d) n`, customers))
	b.must(b.home, "apps", "create", "shop", "--no-remote")
	b.must(b.home, "link", "shop", "db")
	b.change("select 1", "email, fax", "")
	b.must(b.dir, "deploy", "-a", "shop")
	return b
}

// change sets the migration, the columns that the code reads, and the keys of [deploy].
func (b *rehearsalBed) change(migration, columns, settings string) {
	b.write(b.dir, "migration.sql", migration)
	b.write(b.dir, "columns.txt", columns)
	b.write(b.dir, "paas.toml", "[process.web]\ncheck = { path = \"/\", boot = \"20s\" }\n[deploy]\n"+settings)
}

// deploy requires an exit code and the removal of all copies, and returns the output.
func (b *rehearsalBed) deploy(wantCode int, flags ...string) string {
	b.t.Helper()
	out, errs, code := b.paas(b.dir, append([]string{"deploy", "-a", "shop"}, flags...)...)
	b.t.Logf("paas deploy %v\n%s%s", flags, errs, out)
	if code != wantCode {
		b.t.Fatalf("exit %d, want %d", code, wantCode)
	}
	b.awaitRemoval()
	return errs + out
}

func (b *rehearsalBed) awaitRemoval() {
	b.t.Helper()
	own := "--filter label=paas.cluster=" + b.cluster()
	b.await("the copies are removed", time.Minute, func() string {
		left, _, _ := b.run(b.home, "", "sh", "-c", "{ docker volume ls "+own+"; docker ps -a "+own+"; } | grep -e -rehearsal")
		return left
	})
}

// outsideServers starts a web server in a network namespace, and one on this host's end of the link to that.
func outsideServers(t *testing.T) (remote string, local *httptest.Server) {
	name, network := fmt.Sprint("reh", os.Getpid()), fmt.Sprintf("198.18.%d.", os.Getpid()%256)
	fixture.RunIn(t, ".", "ip", "netns", "add", name)
	t.Cleanup(func() { _ = exec.Command("ip", "netns", "delete", name).Run() })
	fixture.RunIn(t, ".", "sh", "-ec", `ip link add $0 type veth peer eth0 netns $0
ip address add ${1}1/30 dev $0; ip link set $0 up; ip -n $0 address add ${1}2/30 dev eth0; ip -n $0 link set eth0 up`, name, network)
	server := exec.CommandContext(t.Context(), "ip", "netns", "exec", name, "busybox", "httpd", "-f", "-h", t.TempDir())
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = server.Wait() })
	listener, err := net.Listen("tcp", network+"1:0")
	if err != nil {
		t.Fatal(err)
	}
	local = &httptest.Server{Listener: listener, Config: &http.Server{Handler: http.NotFoundHandler()}}
	local.Start()
	t.Cleanup(local.Close)
	return "http://" + network + "2", local
}

// The test is not parallel, because a new interface can abort the requests of a browser.
func TestARehearsalReachesOnlyItsCopy(t *testing.T) {
	remote, local := outsideServers(t)
	port := local.URL[strings.LastIndex(local.URL, ":")+1:]
	b := newRehearsalBed(newServiceHost(t, "--build-network", "host", "--offer", port), 100)
	b.must(b.home, "config", "set", "-a", "shop", "NOTIFY="+remote+" "+local.URL)
	b.change("alter table customers add note text; delete from customers where id > 7; select pg_sleep(1)", "email, note", "")
	contains(t, "the rehearsal", b.deploy(0, "--rehearse"), "missed "+remote, "missed "+local.URL,
		"table customers of db was locked against reads and writes", "Starting the current release, v2,", "the rehearsal passed",
		"table customers of db lost 93 of its 100 rows")

	b.change("create unique index on customers (email)", "email", "")
	contains(t, "the rehearsal", b.deploy(6, "--rehearse", "--outbound"), "reached "+remote, "reached "+local.URL, "is duplicated")
	b.serves("https://shop.localhost/", "fax 7")
	contains(t, "production", b.sql("db", "select count(*), min(c::text) from customers c"), "100", `"fax 1",1)`)
}
