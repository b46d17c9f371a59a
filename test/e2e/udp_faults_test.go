//go:build e2e && faults

package e2e

import (
	"fmt"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"paas/cluster"
	"paas/internal/testutil/fixture"
)

// dnsProject has a DNS server, a client on each host, and one in another network. Its arguments are the address in the
// server's only record, and the server's host.
const dnsProject = `name: udp
x-idle: &idle {image: "busybox:latest", init: true, command: sleep 3600, restart: always}
services:
  dns:
    build: .
    command: /dnsmasq --no-daemon --no-resolv --user= --group= --address=/shop.test/%s
    init: true
    ports: ["53:53/udp"]
    x-paas: {port: 53, check: {kind: udp}, constraints: [name=%s], udp: [{port: 53, allow: [10.77.0.0/24]}]}
  one: {<<: *idle, x-paas: {constraints: [name=h1]}}
  two: {<<: *idle, x-paas: {constraints: [name=h2]}}
  apart: {<<: *idle, networks: [other]}
networks: {other: {}}
`

// TestFaultUDP queries dnsmasq with dig, through the routers of two hosts and from containers on both.
func TestFaultUDP(t *testing.T) {
	dnsmasq, _ := exec.LookPath("dnsmasq")
	if _, err := exec.LookPath("dig"); err != nil || dnsmasq == "" {
		fixture.Missing(t, "this drill needs dig and dnsmasq")
	}
	f, dir := newFleet(t, plan{kind: "udp", servers: 1, agents: 1}), t.TempDir()
	f.loadImage("busybox:latest")
	fixture.Run(t, exec.Command("sh", "-c", `mkdir "$1" && cp "$0" "$1" && cp -L --parents $(ldd "$0" | grep -o '/[^ ]*') "$1"`, dnsmasq, dir+"/root"))
	f.write(dir, "Dockerfile", "FROM scratch\nCOPY root /\n")
	const dig = "dig +short +noedns +tries=1 +time=2 -b 0.0.0.0#40000 shop.test" // one source port, and so one flow
	public := func(m *member, port string) string {
		return f.bed.must(t, "exec", f.spare.index, "sh", "-c", dig+" -p "+port+" @"+m.addr+" || true")
	}
	var link string
	private := func(m *member, service string) string {
		id := f.healthy("udp-"+service, 1, time.Minute)[0].Observed.ContainerID
		return f.bed.must(t, "exec", m.index, "sh", "-c", "nsenter -n -t $(docker inspect -f '{{.State.Pid}}' "+id+") "+dig+" @"+link+" || true")
	}
	everywhere := func(want string) {
		for i, m := range f.members {
			f.await("port 53 of "+m.name, 20*time.Second, func() string { return lacks(public(m, "53"), want) })
			f.await("the link on "+m.name, 20*time.Second, func() string { return lacks(private(m, []string{"one", "two"}[i]), want) })
		}
	}
	address, _ := (&cluster.App{Project: &cluster.ProjectMember{}}).LinkTo("udp-dns")
	link = address.Address().String()
	for i, host := range []string{"h2", "h2", "h1"} {
		record := fmt.Sprint("192.0.2.", i+1)
		f.write(dir, "compose.yaml", fmt.Sprintf(dnsProject, record, host))
		f.must(dir, "apply", "--yes")
		everywhere(record)
	}
	contains(t, "the export", f.must(dir, "export"), "udp:", "53:53")
	for service, want := range map[string]bool{"two": true, "apart": false} {
		out, errs, _ := f.paas(dir, "exec", "-a", "udp-"+service, "--", "timeout", "3", "nslookup", "-type=a", "shop.test", link)
		if strings.Contains(out, "192.0.2.3") != want {
			t.Errorf("a query from %s: %s%s", service, out, errs)
		}
	}
	far := f.members[1]
	far.end(syscall.SIGKILL)
	far.start()
	everywhere("192.0.2.3")

	f.allUp(time.Minute)
	f.must(dir, "ports", "open", "5300:53/udp", "--allow", f.spare.addr, "-a", "udp-dns")
	contains(t, "a second port", public(far, "5300"), "192.0.2.3")
	f.must(dir, "ports", "open", "5300:53/udp", "--allow", "192.0.2.9", "-a", "udp-dns")
	contains(t, "a client that is no longer allowed", public(far, "5300"), "timed out")
	f.must(dir, "ports", "close", "5300/udp", "-a", "udp-dns")
	contains(t, "a closed port", public(far, "5300"), "refused")
}
