//go:build e2e && faults

package e2e

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"paas/internal/testutil/fixture"
)

const updateKey = "c2VjcmV0IG9mIHRoZSBkcmlsbHM="

// exampleZone has a custom domain that points to routers, a node's name, one that points elsewhere, and a wildcard.
const exampleZone = `$TTL 60
@ SOA ns.example.com. ops.example.com. 1 60 60 600 60
@ NS ns
ns A ` + outside + `
shop A 10.77.0.2
shop A 10.77.0.3
h1 A 10.77.0.1
legacy A 10.77.0.200
*.covered A 10.77.0.1
*.covered A 10.77.0.2
`

// startBIND serves exampleZone on the test bed's switch.
func (f *fleet) startBIND() {
	dir := f.t.TempDir()
	f.write(dir, "zone", exampleZone)
	f.write(dir, "named.conf", fmt.Sprintf(`options {
	directory %q; listen-on { %s; }; listen-on-v6 { none; };
	recursion no; dnssec-validation no; notify no; pid-file none; session-keyfile none;
};
controls { };
key paas { algorithm hmac-sha256; secret %q; };
zone "example.com" { type primary; file "zone"; update-policy { grant paas zonesub A AAAA TXT; }; };
`, dir, outside, updateKey))
	if _, err := exec.LookPath("named"); err != nil {
		fixture.Missing(f.t, "BIND is not installed")
	}
	var pid int
	out := f.bed.must(f.t, "exec", "-d", "0", "sh", "-c", `exec named -g -n 1 -c "$0" >"$0.log" 2>&1`, filepath.Join(dir, "named.conf"))
	if _, err := fmt.Sscan(out, &pid); err != nil {
		f.t.Fatalf("starting BIND printed %q", out)
	}
	f.t.Cleanup(func() { _ = syscall.Kill(pid, syscall.SIGKILL) })
	f.awaitTrue("BIND responds", time.Minute, func() bool { return len(f.lookUp("shop.example.com")) == 2 })
}

func (f *fleet) lookUp(name string) []string {
	out, _, _ := f.run(f.home, "", "dig", "+short", "+time=1", "@"+outside, name, "A")
	return slices.Sorted(slices.Values(strings.Fields(out)))
}

// awaitRecords waits until the maintained names point to exactly those routers, and fails if one is ever empty.
func (f *fleet) awaitRecords(within time.Duration, routers ...*member) {
	f.t.Helper()
	var want []string
	for _, m := range routers {
		want = append(want, m.addr)
	}
	f.await("the records follow the routers", within, func() string {
		for _, name := range []string{"shop.apps.example.com", "apps.example.com", "shop.example.com"} {
			if got := f.lookUp(name); len(got) == 0 {
				f.t.Fatalf("%s has no address", name)
			} else if !slices.Equal(got, want) {
				return fmt.Sprintf("%s has %v", name, got)
			}
		}
		return ""
	})
}

func TestFaultClusterDNSFollowsTheRouters(t *testing.T) {
	f := newFleet(t, plan{kind: "records", servers: 3})
	f.startBIND()
	f.must(f.home, "apps", "create", "shop", "--no-remote")
	f.must(f.home, "settings", "set", "domain=apps.example.com", "acme-directory=https://"+outside+":14000/dir", "acme-resolver="+outside)
	for _, host := range []string{"shop", "h1", "legacy", "www.covered", "mail"} {
		f.must(f.home, "domains", "add", host+".example.com", "-a", "shop")
	}
	if _, said, code := f.paas(f.home, "settings", "set", "dns-records=on"); code == 0 || !strings.Contains(said, "no DNS account") {
		t.Errorf("without an account: exit %d, %s", code, said)
	}
	f.must(f.home, "certs", "dns", "set", "rfc2136", "--dns-server", outside+":53", "--key-id", "paas", "--secret", updateKey)
	f.must(f.home, "settings", "set", "dns-records=on")
	f.awaitTrue("the records are created", time.Minute, func() bool { return len(f.lookUp("apps.example.com")) > 0 })
	f.awaitRecords(2*time.Minute, f.members...)
	contains(t, "the status", f.told("cluster", "status"), "apps.example.com, shop.example.com follow the routers")

	for i, m := range slices.Concat(f.members, f.members) {
		lossy := i%2 == 1
		if lossy {
			f.slowDown()
		}
		how, role := []string{"kill", "cut"}[i/3], map[bool]string{true: "leader", false: "follower"}[f.leader() == m]
		others, began := slices.DeleteFunc(slices.Clone(f.members), func(o *member) bool { return o == m }), time.Now()
		f.bed.must(t, how, m.index)
		f.awaitRecords(time.Minute, others...)
		t.Logf("RESULT %s %s (%s, lossy: %t): its records are gone after %s", how, m.name, role, lossy, time.Since(began).Round(10*time.Millisecond))
		within(t, "the records are gone", time.Since(began), 15*time.Second)
		if how == "kill" {
			m.pid = 0
			m.powerOn()
		}
		f.bed.must(t, "heal")
		f.allUp(time.Minute)
		f.awaitRecords(time.Second, others...) // it is not stable yet
		f.awaitRecords(2*time.Minute, f.members...)
	}
	f.must(f.home, "nodes", "drain", "h1")
	f.awaitRecords(15*time.Second, f.members[1:]...)
	for name, want := range map[string]string{"legacy": "10.77.0.200", "h1": "10.77.0.1", "www.covered": "10.77.0.1 10.77.0.2", "mail": ""} {
		if got := strings.Join(f.lookUp(name+".example.com"), " "); got != want {
			t.Errorf("%s points to %q, want %q", name, got, want)
		}
	}
}
