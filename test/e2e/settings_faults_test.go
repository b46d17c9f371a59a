//go:build e2e && faults

package e2e

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"paas/identity"
	"paas/identity/identitytest"
	"paas/internal/testutil/fixture"
)

// startPebble runs an ACME server and a DNS server for name on host 0. It returns the URL of the directory, and the
// file with its CA.
func (f *fleet) startPebble(name string) (directory, ca string) {
	f.t.Helper()
	dir := f.t.TempDir()
	fixture.Run(f.t, exec.Command("go", "build", "-C", "../../router/testdata/pebble", "-o", dir+"/pebble", "tool"))
	authority := identitytest.Authority(f.t, "directory")
	pair := identitytest.Node(f.t, authority, "0123456789abcdef", identity.RoleServer, net.ParseIP(outside))
	f.resolver(name+".", []string{f.members[0].addr})
	f.write(dir, "ca.pem", authority.CertificatePEM())
	f.write(dir, "config.json", fmt.Sprintf(`{"pebble": {"listenAddress": "%s:14000", "httpPort": 80, "tlsPort": 443,
		"certificate": %[2]q, "privateKey": %[2]q, "retryAfter": {"authz": 1, "order": 1},
		"profiles": {"default": {"description": "default", "validityPeriod": 7776000}}}}`, outside, identity.NodePath(dir)))
	cmd := f.command(f.t.Context(), "env", "PEBBLE_VA_NOSLEEP=1", "PEBBLE_VA_ALWAYS_VALID=1", dir+"/pebble",
		"-config", dir+"/config.json", "-dnsserver", outside+":53")
	if err := errors.Join(pair.Save(dir), cmd.Start()); err != nil {
		f.t.Fatal(err)
	}
	f.t.Cleanup(func() { _ = cmd.Wait() })
	return "https://" + outside + ":14000/dir", dir + "/ca.pem"
}

// certificate returns the issuer and serial number with which m's router serves name, or the error.
func (m *member) certificate(name string) string {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	conn, err := m.f.bed.dial(ctx, "0", m.addr+":443")
	if err != nil {
		return err.Error()
	}
	defer conn.Close()
	client := tls.Client(conn, &tls.Config{ServerName: name, InsecureSkipVerify: true})
	if err := client.HandshakeContext(ctx); err != nil {
		return err.Error()
	}
	leaf := client.ConnectionState().PeerCertificates[0]
	return fmt.Sprint(leaf.Issuer.CommonName, " ", leaf.SerialNumber)
}

// awaitPebble waits until all routers serve one certificate of Pebble. The result checks that they still do.
func (f *fleet) awaitPebble(name string) (check func(when string)) {
	f.t.Helper()
	var want string
	differs := func() string {
		for _, m := range f.members {
			if got := m.certificate(name); got != want || !strings.Contains(got, "Pebble") {
				return m.name + " serves " + got
			}
		}
		return ""
	}
	f.await("all routers have the public certificate", 3*time.Minute, func() string {
		want = f.members[0].certificate(name)
		return differs()
	})
	return func(when string) {
		f.t.Helper()
		if wrong := differs(); wrong != "" {
			f.t.Fatalf("%s, %s instead of %s", when, wrong, want)
		}
	}
}

// restartServer restarts m with the program under test, and waits for all nodes.
func (f *fleet) restartServer(m *member) {
	f.t.Helper()
	m.end(syscall.SIGTERM)
	logged := len(m.said())
	m.program = f.bin
	m.start()
	f.await(m.name+" is back", time.Minute, func() string {
		if !strings.Contains(m.said()[logged:], "session started") {
			return "it has no session"
		}
		return f.notUp()
	})
}

// TestFaultCertificatesOutlastLeaders upgrades the servers of a released cluster in which only the first has the ACME
// flags, and then lets each one lead. The agent keeps the released version, whose router obeys any leader.
func TestFaultCertificatesOutlastLeaders(t *testing.T) {
	const name = "shop.apps.example.com"
	f := placeFleet(t, plan{kind: "acme", servers: 3, agents: 1, domain: "apps.example.com", program: releasedProgram(t, "1f2dbb25")})
	directory, ca := f.startPebble(name)
	first := f.members[0]
	first.flags = []string{"--acme-email", "ops@example.com", "--acme-directory", directory, "--acme-ca", ca, "--acme-resolver", outside}
	first.start()
	f.login()
	for _, m := range f.members[1:] {
		m.join()
	}
	f.allUp(time.Minute)
	f.must(f.home, "apps", "create", "shop")
	check := f.awaitPebble(name)
	for _, m := range slices.Backward(f.servers()) {
		f.restartServer(m)
		check("after the upgrade of " + m.name)
	}
	f.prints("ops@example.com\tflag of h1", "settings")
	first.flags = nil
	for led, round := map[*member]bool{}, 0; len(led) < 3; round++ {
		leader := f.leader()
		led[leader] = true
		if round == 30 {
			t.Fatalf("only %d servers have led", len(led))
		}
		contains(t, "under "+leader.name, f.must(f.home, "settings"), directory)
		leader.end(syscall.SIGKILL) // unlike a transfer, an election may choose any server
		leader.start()
		f.allUp(time.Minute)
		f.restartServer(leader)
		check("after " + leader.name + " led")
	}
}

// TestFaultSettingsApplyWithoutARestart changes the domain, ACME and the trusted proxies of a running cluster.
func TestFaultSettingsApplyWithoutARestart(t *testing.T) {
	const name = "shop.apps.example.com"
	f := newFleet(t, plan{kind: "settings", servers: 1, agents: 1})
	directory, ca := f.startPebble(name)
	f.deployProbe("shop", 1)
	entry := f.through(f.members[1])
	f.must(f.home, "settings", "set", "domain=apps.example.com")
	f.await("the router has the new name", time.Minute, func() string {
		if got := f.members[1].certificate(name); !strings.HasPrefix(got, "paas private hosts") {
			return got
		}
		return ""
	})
	entry.serves("https://"+name+"/", "version=")
	entry.serves("https://shop.localhost/", "version=")

	f.must(f.home, "settings", "set", "acme-directory=https://"+outside+":14001/mistyped", "acme-resolver="+outside)
	f.prints("14001", "domains", "-a", "shop", "--json")
	f.must(f.home, "settings", "set", "acme-directory="+directory, "acme-ca="+ca, "trust-proxy="+outside)
	check := f.awaitPebble(name)
	out, _, _ := f.shell(f.home, "curl -s --noproxy '*' -H 'X-Forwarded-Proto: https' -H 'Host: "+name+"' http://"+f.members[1].addr)
	contains(t, "a request of a proxy", out, "version=")

	f.must(f.home, "settings", "unset", "acme-directory", "old-domains")
	f.restartServer(f.members[0])
	check("with ACME turned off")
	contains(t, "the removed name", f.members[1].certificate("shop.localhost"), "unrecognized name")
}
