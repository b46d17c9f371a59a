//go:build docker

package engine

import (
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"paas/cluster"
	"paas/internal/testutil/fixture"
)

// answering is a host's own service on every address; it returns its port.
func answering(t *testing.T) uint16 {
	t.Helper()
	l, err := net.Listen("tcp", "0.0.0.0:0")
	if err != nil {
		t.Fatal(err)
	}
	srv := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "reached") })}
	go func() { _ = srv.Serve(l) }()
	t.Cleanup(func() { _ = srv.Close() })
	return uint16(l.Addr().(*net.TCPAddr).Port)
}

// refused tells a refusal from silence, in nc's words.
func refused(said string) bool {
	return strings.Contains(said, "refused") || strings.Contains(said, "No route to host")
}

// TestDockerFirewallKeepsTheHostOutOfReach asks from a real container of the cluster.
func TestDockerFirewallKeepsTheHostOutOfReach(t *testing.T) {
	if os.Geteuid() != 0 {
		fixture.Missing(t, "only root may write netfilter tables")
	}
	d := newEngine(t)
	private, offered := answering(t), answering(t)
	wall := &Firewall{cluster: d.cluster, ports: []uint16{offered}, log: slog.New(slog.DiscardHandler)}
	if err := d.ensureNetwork(t.Context()); err != nil {
		t.Fatal(err)
	}
	n, err := d.inspectNetwork(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	gateway := n.IPAM.Config[0].Gateway
	ask := func(host string, port uint16) string {
		cmd := exec.Command("docker", "run", "--rm", "-i", "--network", n.Name, "busybox:latest", "nc", "-w", "5", host, fmt.Sprint(port))
		cmd.Stdin = strings.NewReader("GET / HTTP/1.0\r\n\r\n")
		out, _ := cmd.CombinedOutput()
		return string(out)
	}
	if got := ask(gateway, private); !strings.HasSuffix(got, "reached") {
		t.Fatalf("before: %q; this host cannot show the difference", got)
	}
	if changed, err := wall.apply(); err != nil || !changed {
		t.Fatalf("apply: %v, %v", changed, err)
	}
	if got := ask(gateway, private); !refused(got) {
		t.Errorf("the host's own service: %q", got)
	}
	if got := ask(gateway, offered); !strings.HasSuffix(got, "reached") {
		t.Errorf("the offered port: %q", got)
	}
	if changed, err := wall.apply(); err != nil || changed {
		t.Errorf("a second apply over an unchanged world: %v, %v", changed, err)
	}
	// Somebody flushes everything: the next look mends it.
	if err := removeFirewall(d.cluster); err != nil {
		t.Fatal(err)
	}
	if got := ask(gateway, private); !strings.HasSuffix(got, "reached") {
		t.Errorf("after removal: %q", got)
	}
	if changed, err := wall.apply(); err != nil || !changed {
		t.Errorf("apply after a flush: %v, %v", changed, err)
	}
}

// mockMetadata lies in the range of metadata services, and is not the address of a real one.
const mockMetadata = "169.254.77.77"

// servesMetadata is set for the process that is the metadata server.
const servesMetadata = "PAAS_TEST_METADATA"

// TestDockerServeMetadata is no test but that process.
func TestDockerServeMetadata(t *testing.T) {
	if os.Getenv(servesMetadata) == "" {
		t.Skip("only inside the namespace of another test")
	}
	t.Fatal(http.ListenAndServe(":80", http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "iam-secret") })))
}

// metadataServer is a cloud's: behind a link of its own, so that packets to it go
// through this host and not to it. It is gone when the test ends.
func metadataServer(t *testing.T, id cluster.ClusterID, address string) {
	t.Helper()
	space := "paas" + string(id[:6])
	link, far := "v"+space, "w"+space
	run := func(args ...string) {
		t.Helper()
		fixture.Run(t, exec.Command("ip", args...))
	}
	run("netns", "add", space)
	t.Cleanup(func() { _ = exec.Command("ip", "netns", "del", space).Run() })
	run("link", "add", link, "type", "veth", "peer", "name", far, "netns", space)
	t.Cleanup(func() { _ = exec.Command("ip", "link", "del", link).Run() }) // at once: the next test needs the route
	run("link", "set", link, "up")
	run("addr", "add", "192.0.2.1/30", "dev", link)
	run("route", "add", address+"/32", "dev", link)
	for _, args := range [][]string{{"addr", "add", address + "/32", "dev", far}, {"addr", "add", "192.0.2.2/30", "dev", far},
		{"link", "set", "lo", "up"}, {"link", "set", far, "up"}, {"route", "add", "default", "via", "192.0.2.1"}} {
		run(append([]string{"-n", space}, args...)...)
	}
	srv := exec.Command("ip", "netns", "exec", space, os.Args[0], "-test.run", "^TestDockerServeMetadata$")
	srv.Env = append(os.Environ(), servesMetadata+"=1")
	if err := srv.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = srv.Process.Kill(); _ = srv.Wait() })
	deadline := time.Now().Add(10 * time.Second)
	for {
		c, err := net.DialTimeout("tcp", address+":80", time.Second)
		if err == nil {
			_ = c.Close()
			return
		}
		if time.Now().After(deadline) {
			t.Fatalf("the metadata server does not answer: %v", err)
		}
	}
}

// TestDockerFirewallRefusesMetadataOnTheWayThrough asks a server that answers, so that
// the refusal is the table's and not the route's.
func TestDockerFirewallRefusesMetadataOnTheWayThrough(t *testing.T) {
	if os.Geteuid() != 0 {
		fixture.Missing(t, "only root may make network namespaces")
	}
	if _, err := exec.LookPath("ip"); err != nil {
		fixture.Missing(t, "iproute2 is not installed")
	}
	const address = mockMetadata
	d := newEngine(t)
	metadataServer(t, d.cluster, address)
	if err := d.ensureNetwork(t.Context()); err != nil {
		t.Fatal(err)
	}
	ask := func() string {
		cmd := exec.Command("docker", "run", "--rm", "-i", "--network", networkName(d.cluster), "busybox:latest", "nc", "-w", "5", address, "80")
		cmd.Stdin = strings.NewReader("GET / HTTP/1.0\r\n\r\n")
		out, _ := cmd.CombinedOutput()
		return string(out)
	}
	if got := ask(); !strings.HasSuffix(got, "iam-secret") {
		t.Fatalf("before: %q; this host cannot show the difference", got)
	}
	wall := &Firewall{cluster: d.cluster, log: slog.New(slog.DiscardHandler)}
	if _, err := wall.apply(); err != nil {
		t.Fatal(err)
	}
	if got := ask(); !refused(got) {
		t.Errorf("with the table: %q", got)
	}
	if err := removeFirewall(d.cluster); err != nil {
		t.Fatal(err)
	}
	if got := ask(); !strings.HasSuffix(got, "iam-secret") {
		t.Errorf("after removal: %q", got)
	}
}

func TestDockerFirewallWithManyPorts(t *testing.T) {
	if os.Geteuid() != 0 {
		fixture.Missing(t, "only root may write netfilter tables")
	}
	d := newEngine(t)
	f := NewFirewall(d.cluster, nil, d, slog.New(slog.DiscardHandler))
	for i := range uint16(500) {
		f.ports = append(f.ports, 1000+i)
	}
	t.Cleanup(func() { _ = removeFirewall(d.cluster) })
	if err := f.look(t.Context()); err != nil {
		t.Fatal(err)
	}
	for _, want := range []bool{true, false} {
		if changed, err := f.apply(); err != nil || changed != want {
			t.Fatalf("apply() = %v, %v; want %v", changed, err, want)
		}
	}
}
