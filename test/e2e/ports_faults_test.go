//go:build e2e && faults

package e2e

import (
	"errors"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"paas/internal/testutil/fixture"
)

// TestFaultPublicPorts reaches an app and a Postgres pair through the routers of their own and of other hosts.
func TestFaultPublicPorts(t *testing.T) {
	f := newFleet(t, plan{kind: "ports", servers: 1, agents: 2})
	dir := f.multiport()
	f.must(dir, "apps", "create", "shop", "--no-remote")
	f.deployOn(f.members[1], dir, "shop", "")
	f.checkHTTPPorts()
	f.checkTCPPort()
	f.checkDatabasePort()
}

// multiport returns a directory with the app testdata/multiport.
func (f *fleet) multiport() string {
	dir := f.t.TempDir()
	build := exec.Command("go", "build", "-trimpath", "-ldflags", "-s -w", "-o", filepath.Join(dir, "multiport"), "./testdata/multiport")
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	fixture.Run(f.t, build)
	f.write(dir, "Dockerfile", "FROM scratch\nCOPY multiport /multiport\nCMD [\"/multiport\"]\n")
	return dir
}

func (f *fleet) checkHTTPPorts() {
	everywhere := func(url, want string) {
		for _, m := range f.members {
			f.await(url+" through "+m.name, 10*time.Second, func() string { return ask(f.through(m).client, url, want) })
		}
	}
	f.must(f.home, "domains", "add", "shop-9000.localhost", "--port", "9000", "-a", "shop")
	everywhere("https://shop-9000.localhost/", "shop port 9000,")
	everywhere("https://shop.localhost/", "shop port 8080,")
	f.fails("shop-9000", "apps", "create", "shop-9000", "--no-remote")
	f.must(f.home, "domains", "add", "shop-9000.localhost", "--port", "80", "-a", "shop")
	everywhere("https://shop-9000.localhost/", "shop port 80,")
	contains(f.t, "the list", f.told("domains", "-a", "shop"), "port 80 of shop")
}

// overTCP sends an HTTP request to port 2222 of m from another host, and returns the response or the error.
func (f *fleet) overTCP(from string, m *member) string {
	conn, err := f.bed.dial(f.t.Context(), from, m.addr+":2222")
	if err != nil {
		return err.Error()
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(20 * time.Second))
	if _, err := io.WriteString(conn, "GET / HTTP/1.0\r\n\r\n"); err != nil {
		return err.Error() // the kernel reports a reset only once
	}
	_ = conn.(*net.TCPConn).CloseWrite()
	response, err := io.ReadAll(conn)
	if err != nil {
		return err.Error()
	}
	return string(response)
}

func (f *fleet) checkTCPPort() {
	server, other := f.members[0], f.members[2]
	f.fails("--allow", "ports", "open", "2222:9000", "-a", "shop")
	f.fails("SSH", "ports", "open", "22", "--allow", "10.77.0.0/24", "-a", "shop")
	f.must(f.home, "ports", "open", "2222:9000", "--allow", f.spare.addr, "-a", "shop")
	for _, m := range f.members {
		contains(f.t, "through "+m.name, f.overTCP(f.spare.index, m), "shop port 9000,")
		contains(f.t, "an address that is not allowed", f.overTCP("0", m), "reset")
	}

	f.await("the route table is saved", 10*time.Second, func() string { // routers save it in the background
		return lacks(f.bed.must(f.t, "exec", other.index, "cat", other.data()+"/agent/router/routes.json"), `"ports":`)
	})
	server.end(syscall.SIGTERM)
	other.end(syscall.SIGKILL)
	other.start()
	f.await("a router that restarted without a server", 30*time.Second, func() string {
		return lacks(f.overTCP(f.spare.index, other), "shop port 9000,")
	})
	server.start()
	f.allUp(time.Minute)

	held, err := f.bed.dial(f.t.Context(), f.spare.index, other.addr+":2222")
	if err != nil {
		f.t.Fatal(err)
	}
	defer held.Close()
	f.must(f.home, "ports", "close", "2222", "-a", "shop")
	_ = held.SetDeadline(time.Now().Add(10 * time.Second))
	if _, err := held.Read(make([]byte, 1)); !errors.Is(err, syscall.ECONNRESET) {
		f.t.Errorf("a connection to a port that was closed: %v", err)
	}
	contains(f.t, "a closed port", f.overTCP(f.spare.index, other), "refused")
}

func (f *fleet) checkDatabasePort() {
	if _, err := exec.LookPath("psql"); err != nil {
		fixture.Missing(f.t, "the rest of this drill needs psql")
	}
	f.loadImage("postgres:17-trixie")
	defer f.logsIfFailed("db")
	f.must(f.home, "services", "create", "postgres", "db", "--node", "h2", "--plan", "tiny")
	f.must(f.home, "services", "standby", "db", "on", "--sync", "--node", "h3")
	f.awaitInSync("db")
	f.must(f.home, "ports", "open", "15432", "--allow", "10.77.0.0/24", "-a", "db")
	login, _, _ := strings.Cut(strings.TrimSpace(f.must(f.home, "services", "info", "db", "--url")), "@")
	psql := func(m *member, query string) string {
		out, errs, _ := f.run(f.home, "", "psql", login+"@"+m.addr+":15432/app?sslmode=require&connect_timeout=15", "-Atc", query)
		return out + errs
	}
	contains(f.t, "psql", psql(f.members[0], "create table via (router text)"), "CREATE TABLE")
	for _, m := range f.members {
		contains(f.t, "psql through "+m.name, psql(m, "insert into via values ('"+m.name+"')"), "INSERT 0 1")
	}

	f.member("h2").powerOff()
	began := time.Now()
	for _, m := range []*member{f.member("h1"), f.member("h3")} {
		f.await("a write through "+m.name+" after the failover", 2*time.Minute, func() string {
			return lacks(psql(m, "update via set router = 'later'"), "UPDATE 3")
		})
	}
	f.t.Logf("writes resumed %v after the primary's host lost power", time.Since(began).Round(100*time.Millisecond))
	contains(f.t, "the list", f.told("ports", "-a", "db"), "15432", "node h2")
}
