//go:build e2e && faults

package e2e

import (
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"
)

// balancerConfig is the example of docs/operate/failover-address.md. It has no retries, so that each mistake of a router shows.
const balancerConfig = `defaults
  mode tcp
  retries 0
  timeout connect 5s
  timeout client 1h
  timeout server 1h
listen https
  bind :443
  option httpchk GET /healthz
  default-server check port 80 inter 2s fall 3 rise 2
`

// behindHAProxy starts HAProxy on the test bed's switch, and returns a client of it.
func (f *fleet) behindHAProxy() *host {
	config := balancerConfig
	for _, m := range f.members {
		config += fmt.Sprintf("  server %s %s:443\n", m.name, m.addr)
	}
	f.write(f.home, "haproxy.cfg", config)
	var pid int
	out := f.bed.must(f.t, "exec", "-d", "0", "sh", "-c", `exec haproxy -db -f "$0" >/dev/null 2>&1`, filepath.Join(f.home, "haproxy.cfg"))
	if _, err := fmt.Sscan(out, &pid); err != nil {
		f.t.Fatalf("starting HAProxy printed %q", out)
	}
	f.t.Cleanup(func() { _ = syscall.Kill(pid, syscall.SIGKILL) })
	entry := f.through(&member{addr: "10.77.0.254"})
	entry.client = entry.dialing(func(t *http.Transport) { t.DisableKeepAlives = true })
	return entry
}

func TestFaultClusterBehindALoadBalancer(t *testing.T) {
	newFleet(t, plan{kind: "balancer", servers: 3}).upgradeBehindHAProxy(t)
}

func TestFaultClusterBehindALoadBalancerWithLoss(t *testing.T) {
	f := newFleet(t, plan{kind: "balancer", servers: 3})
	f.slowDown()
	f.commandTime = 12 * time.Minute // TCP carries the release at 0.4 MB/s with such a loss
	f.upgradeBehindHAProxy(t)
}

// upgradeBehindHAProxy upgrades, drains and stops servers while visitors come through HAProxy.
func (f *fleet) upgradeBehindHAProxy(t *testing.T) {
	for _, m := range f.members {
		m.end(syscall.SIGTERM)
		m.installProgram()
		m.start()
		f.exports(time.Minute)
		f.allUp(time.Minute)
	}
	f.deployProbe("shop", 3)
	release, entry := buildRelease(t, "v9.0.0"), f.behindHAProxy()
	f.await("HAProxy forwards", time.Minute, func() string { return ask(entry.client, "https://shop.localhost/", "version=") })
	visitors := entry.load("https://shop.localhost/", "version=", 20)
	f.await("the routers know the interval of the checks", time.Minute, func() string { return visitors.atLeast(0, 120) })

	f.must(f.home, "cluster", "upgrade", "--from", release)
	if versions, _ := f.versions(); strings.Count(versions, "=v9.0.0") != 3 {
		t.Fatalf("after the upgrade: %s", versions)
	}
	t.Logf("RESULT %d requests until the end of the upgrade", visitors.count())

	rebooted, drained := f.members[1], f.members[2]
	f.must(f.home, "nodes", "drain", drained.name, "--watch")
	mark := visitors.mark()
	f.await("HAProxy and kept connections have moved", time.Minute, func() string { return visitors.atLeast(mark, 15*20) })
	drained.powerOff()
	mark = visitors.mark()
	f.await("visitors continue", time.Minute, func() string { return visitors.atLeast(mark, 60) })
	drained.powerOn()
	f.allUp(time.Minute)
	f.must(f.home, "nodes", "uncordon", drained.name)

	rebooted.end(syscall.SIGTERM)
	mark = visitors.mark()
	f.await("visitors continue", time.Minute, func() string { return visitors.atLeast(mark, 60) })
	t.Logf("RESULT %d requests in all", visitors.stop(t))
}
