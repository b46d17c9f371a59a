package server

import (
	"bytes"
	"fmt"
	"io"
	"net"
	"net/http"
	"os/exec"
	"strings"
	"sync"

	"paas/cluster"
	"paas/server/githost"
)

// pushInBubble pushes a new branch with a Procfile. It sends the request itself, because git cannot reach the server.
func (h *host) pushInBubble(app cluster.AppName, branch string) error {
	defer h.relayHook()()
	dir := h.t.TempDir()
	git := func(input string, args ...string) string {
		cmd := exec.Command("git", args...)
		cmd.Dir, cmd.Stdin = dir, strings.NewReader(input)
		out, err := cmd.Output()
		if err != nil {
			h.t.Fatalf("git %s: %v", args[0], err)
		}
		return string(out)
	}
	git("", "init", "--bare")
	git("commit refs/heads/x\ncommitter a <a@example.com> 1 +0000\ndata 1\nx\nM 644 inline Procfile\ndata 8\nweb: ok\n", "fast-import")
	update := fmt.Sprintf("%040d %.40s refs/heads/%s\x00 report-status side-band-64k", 0, git("", "rev-parse", "x"), branch)
	body := fmt.Sprintf("%04x%s0000%s", len(update)+4, update, git("x\n", "pack-objects", "--revs", "--stdout"))
	address := fmt.Sprintf("https://%s%s%s.git/git-receive-pack", h.server.Addr(), githost.PathPrefix, app)
	request, err := http.NewRequestWithContext(h.t.Context(), http.MethodPost, address, strings.NewReader(body))
	if err != nil {
		return err
	}
	request.SetBasicAuth("git", h.token)
	request.Header.Set("Content-Type", "application/x-git-receive-pack-request")
	request.Close = true
	response, err := h.transport().RoundTrip(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if report, err := io.ReadAll(response.Body); err != nil || !bytes.Contains(report, []byte("ok refs/heads/")) {
		return fmt.Errorf("push: %q, %v", report, err)
	}
	return nil
}

// relayHook connects git's next hook, which is a real process, to the server's socket in memory.
func (h *host) relayHook() (stop func()) {
	path := h.server.layout.socket()
	l, err := net.Listen("unix", path)
	if err != nil {
		h.t.Fatal(err)
	}
	var relay sync.WaitGroup
	relay.Go(func() { // any error fails the push
		hook, err := l.Accept()
		if err != nil {
			return
		}
		defer hook.Close()
		server, err := dial(h.t.Context(), "unix", path)
		if err != nil {
			return
		}
		relay.Go(func() { defer server.Close(); _, _ = io.Copy(server, hook) })
		_, _ = io.Copy(hook, server)
	})
	return func() { _ = l.Close(); relay.Wait() }
}
