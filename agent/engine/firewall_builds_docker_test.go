//go:build docker

package engine

import (
	"context"
	"fmt"
	"log/slog"
	"net/netip"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"paas/internal/testutil/fixture"
)

// sender is a container of somebody else's on the engine's own bridge.
type sender struct {
	t       *testing.T
	id      string
	address netip.Addr
}

func newSender(t *testing.T) *sender {
	t.Helper()
	s := &sender{t: t}
	s.id = fixture.Docker(s.t, "run", "-d", "--rm", "busybox:latest", "sleep", "120")
	t.Cleanup(func() { _ = exec.Command("docker", "kill", s.id).Run() })
	s.address = netip.MustParseAddr(fixture.Docker(s.t, "inspect", "-f", "{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}", s.id))
	return s
}

func (s *sender) ask(host string, port uint16) string {
	cmd := exec.Command("docker", "exec", "-i", s.id, "nc", "-w", "5", host, fmt.Sprint(port))
	cmd.Stdin = strings.NewReader("GET / HTTP/1.0\r\n\r\n")
	out, _ := cmd.CombinedOutput()
	return string(out)
}

// TestDockerFirewallTellsBuildsFromContainers has one sender that the set knows and one
// that it does not, which is what a build step is.
func TestDockerFirewallTellsBuildsFromContainers(t *testing.T) {
	if os.Geteuid() != 0 {
		fixture.Missing(t, "only root may write netfilter tables")
	}
	d := newEngine(t)
	private, offered := answering(t), answering(t)
	metadataServer(t, d.cluster, mockMetadata)
	others, step := newSender(t), newSender(t)
	wall := &Firewall{cluster: d.cluster, ports: []uint16{offered}, engine: d, log: slog.New(slog.DiscardHandler), dirty: make(chan struct{}, 1)}
	gateway := fixture.Docker(t, "inspect", "-f", "{{range .NetworkSettings.Networks}}{{.Gateway}}{{end}}", others.id)
	if got := step.ask(gateway, private); !strings.HasSuffix(got, "reached") {
		t.Fatalf("before: %q; this host cannot show the difference", got)
	}
	t.Cleanup(func() { _ = removeFirewall(d.cluster) })
	b, err := d.DefaultBridge(t.Context())
	if err != nil || !slices.Contains(b.Containers, others.address) || !slices.Contains(b.Containers, step.address) {
		t.Fatalf("the engine's own bridge is %+v, %v", b, err)
	}
	b.Containers = slices.DeleteFunc(b.Containers, func(a netip.Addr) bool { return a == step.address })
	wall.known.Store(&b)
	if changed, err := wall.apply(); err != nil || !changed {
		t.Fatalf("apply: %v, %v", changed, err)
	}
	for _, c := range []struct {
		who     *sender
		host    string
		port    uint16
		refused bool
	}{{others, gateway, private, false}, {step, gateway, private, true}, {step, gateway, offered, false}, {step, mockMetadata, 80, true}} {
		got := c.who.ask(c.host, c.port)
		if refused(got) != c.refused || !c.refused && !strings.HasSuffix(got, "reached") {
			t.Errorf("%s asks %s:%d: %q", c.who.address, c.host, c.port, got)
		}
	}
	// It turns out to be a container: it is let pass, and the table stays.
	if err := wall.look(t.Context()); err != nil {
		t.Fatal(err)
	}
	if changed, err := wall.apply(); err != nil || changed {
		t.Errorf("apply after a look: %v, %v", changed, err)
	}
	if got := step.ask(gateway, private); !strings.HasSuffix(got, "reached") {
		t.Errorf("a known container: %q", got)
	}
}

// TestDockerFirewallKnowsContainersBeforeTheyRun starts one whose first deed is to ask
// the host, while the loop runs.
func TestDockerFirewallKnowsContainersBeforeTheyRun(t *testing.T) {
	if os.Geteuid() != 0 {
		fixture.Missing(t, "only root may write netfilter tables")
	}
	d := newEngine(t)
	private := answering(t)
	first := newSender(t)
	gateway := fixture.Docker(t, "inspect", "-f", "{{range .NetworkSettings.Networks}}{{.Gateway}}{{end}}", first.id)
	wall := &Firewall{cluster: d.cluster, engine: d, log: slog.New(slog.DiscardHandler), dirty: make(chan struct{}, 1)}
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error, 1)
	go func() { done <- wall.Run(ctx) }()
	t.Cleanup(func() { cancel(); <-done; _ = removeFirewall(d.cluster) })
	deadline := time.Now().Add(20 * time.Second)
	for wall.bridge().Interface == "" && time.Now().Before(deadline) {
		<-time.After(20 * time.Millisecond)
	}
	for n := range 3 {
		out, _ := exec.Command("docker", "run", "--rm", "busybox:latest", "sh", "-c",
			fmt.Sprintf("printf 'GET / HTTP/1.0\\r\\n\\r\\n' | nc -w 5 %s %d", gateway, private)).CombinedOutput()
		if !strings.HasSuffix(string(out), "reached") {
			t.Errorf("container %d: %q", n, out)
		}
	}
}
