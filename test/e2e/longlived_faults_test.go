//go:build e2e && faults

package e2e

import (
	"bufio"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// placeSmallHost returns a host on which paas sees 512 MiB of memory.
func placeSmallHost(t *testing.T) *host {
	h := placeHost(t)
	t.Cleanup(h.purge)
	h.write(h.home, "meminfo", "MemTotal: 524288 kB\nMemAvailable: 400000 kB\nSwapTotal: 0 kB\n")
	h.on = []string{"unshare", "--mount", "sh", "-c", `mount --bind "$0" /proc/meminfo && exec "$@"`, filepath.Join(h.home, "meminfo")}
	return h
}

// memoryGroup returns the cgroup.procs of a new cgroup, whose processes the kernel kills above a limit.
func memoryGroup(t *testing.T, limitBytes int) string {
	root, file := "/sys/fs/cgroup/memory", "memory.limit_in_bytes"
	if _, err := os.Stat(root); err != nil {
		root, file = "/sys/fs/cgroup", "memory.max"
	}
	dir, err := os.MkdirTemp(root, "paas-test-")
	if err == nil {
		t.Cleanup(func() { _ = os.Remove(dir) })
		err = os.WriteFile(filepath.Join(dir, file), fmt.Append(nil, limitBytes), 0o644)
	}
	if err != nil {
		t.Fatal(err)
	}
	return filepath.Join(dir, "cgroup.procs")
}

func (h *host) deployChat() string {
	dir := h.repo("probe")
	h.must(dir, "apps", "create", "chat")
	h.must(dir, "ps", "resize", "web", "--memory", "512M")
	h.push(dir)
	return dir
}

// holdWebSockets opens up to n WebSockets, and returns them with the first refusal.
func (h *host) holdWebSockets(n int) (all []net.Conn, refusal string) {
	config := &tls.Config{ServerName: "chat.localhost", RootCAs: h.client.Transport.(*http.Transport).TLSClientConfig.RootCAs}
	for range n {
		c, err := tls.Dial("tcp", h.httpsAddr, config)
		if err != nil {
			h.t.Fatal(err)
		}
		h.t.Cleanup(func() { _ = c.Close() })
		_ = c.SetDeadline(time.Now().Add(10 * time.Minute))
		_, _ = io.WriteString(c, "GET /ws HTTP/1.1\r\nHost: chat.localhost\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n")
		resp, err := http.ReadResponse(bufio.NewReader(c), nil)
		if err != nil {
			h.t.Fatal(err)
		}
		if resp.StatusCode != http.StatusSwitchingProtocols {
			body, _ := io.ReadAll(resp.Body)
			return all, string(body)
		}
		all = append(all, c)
	}
	return all, ""
}

// wantPagesAndEchoes checks that the app serves pages, and that each WebSocket still works.
func (h *host) wantPagesAndEchoes(sockets []net.Conn) {
	for range 200 {
		h.serves("https://chat.localhost/slow", "slept")
	}
	for i, c := range sockets {
		_, _ = io.WriteString(c, "\x81\x81\x00\x00\x00\x00x")
		echo := make([]byte, 3)
		if _, err := io.ReadFull(c, echo); echo[2] != 'x' {
			h.t.Fatalf("WebSocket %d: %q, %v", i, echo, err)
		}
	}
	_, memory := h.usage()
	h.t.Logf("RESULT: %d WebSockets; paas uses %d MiB", len(sockets), memory>>20)
}

func TestFaultLongLivedWebSockets(t *testing.T) {
	h := newHost(t)
	h.deployChat()
	sockets, refusal := h.holdWebSockets(8000)
	if refusal != "" {
		t.Fatalf("after %d WebSockets: %s", len(sockets), refusal)
	}
	h.wantPagesAndEchoes(sockets)
}

// paas and its stores get 320 MiB, which leaves the rest of such a host to the kernel, Docker and the app.
func TestFaultLongLivedOnASmallHost(t *testing.T) {
	procs := memoryGroup(t, 320<<20)
	h := placeSmallHost(t)
	h.on = append(h.on, "sh", "-c", `[ "$2" != up ] || echo $$ >"$0" && exec "$@"`, procs)
	h.start()
	dir := h.deployChat()
	sockets, refusal := h.holdWebSockets(3000)
	contains(t, "the app's limit", refusal, "H-connections", "limit of 1092", "--max-connections")
	h.wantPagesAndEchoes(sockets)
	h.must(dir, "traffic", "set", "--max-connections", "100000")
	h.await("the alert", 3*time.Minute, func() string {
		var more []net.Conn
		more, refusal = h.holdWebSockets(3000 - len(sockets))
		sockets = append(sockets, more...)
		return lacks(h.must(dir, "alerts"), "chat is using 100% of its WebSockets")
	})
	contains(t, "the router's limit", refusal, "H-connections", "Add memory")
	h.wantPagesAndEchoes(sockets)
}

// A response after 45 s and a pause of 70 s both outlast a deployment.
func TestFaultLongLivedRequests(t *testing.T) {
	h := newHost(t)
	dir := h.deployChat()
	h.client.Timeout = 3 * time.Minute
	h.must(dir, "traffic", "set", "--timeout", "1s")
	h.await("the rule", time.Minute, func() string {
		_, body := h.get("https://chat.localhost/slow?for=5s")
		return lacks(body, "paas traffic set --timeout")
	})
	h.await("the log", time.Minute, func() string { return lacks(h.must(dir, "logs", "--source", "router"), "--timeout") })
	h.must(dir, "traffic", "set", "--timeout", "5m", "--idle-timeout", "10m")
	h.await("the new rule", time.Minute, func() string {
		_, body := h.get("https://chat.localhost/slow?for=3s")
		return lacks(body, "slept")
	})
	slow := make(chan string, 1)
	go func() { _, body := h.get("https://chat.localhost/slow?for=45s"); slow <- body }()
	stream, err := h.client.Get("https://chat.localhost/sse?pause=70s")
	if err != nil {
		t.Fatal(err)
	}
	defer stream.Body.Close()
	h.must(dir, "config", "set", "NEXT=1")
	contains(t, "the slow response", <-slow, "slept 45s")
	events := make([]byte, len("data: 0\n\ndata: 1"))
	if _, err := io.ReadFull(stream.Body, events); !strings.HasSuffix(string(events), "data: 1") {
		t.Errorf("the stream: %q, %v", events, err)
	}
}
