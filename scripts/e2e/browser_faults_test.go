//go:build e2e && faults

package e2e

import (
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"
)

// An EventSource whose app sends an event every 30 s gets every event on one connection. Browsers use HTTP/2, where an
// idle stream is easily mistaken for a dead one.
func TestFaultSilenceInABrowser(t *testing.T) {
	browser, err := exec.LookPath("chromium")
	if err != nil {
		t.Fatalf("%v; scripts/host faults installs it", err)
	}
	h := newHost(t)
	h.deployTalker("events")
	_, port, err := net.SplitHostPort(h.httpsAddr)
	if err != nil {
		t.Fatal(err)
	}
	args := []string{"--headless", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking",
		"--disable-component-update",
		"--disable-sync", "--ignore-certificate-errors", "--remote-debugging-port=0", "--user-data-dir=" + t.TempDir()}
	if os.Geteuid() == 0 {
		args = append(args, "--no-sandbox") // or it does not start as root
	}
	cmd := exec.Command(browser, append(args, "https://events.localhost:"+port+"/")...)
	cmd.Env = h.env()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Process.Kill(); _ = cmd.Wait() }) // it was killed
	var notes string
	h.await("the third event", 100*time.Second, func() string {
		res, err := h.client.Get("https://events.localhost/notes")
		if err != nil {
			return err.Error()
		}
		defer res.Body.Close()
		b, err := io.ReadAll(res.Body)
		if notes = string(b); err != nil || !strings.Contains(notes, "event 2") {
			return fmt.Sprint(notes, err)
		}
		return ""
	})
	t.Log("\n" + notes)
	if strings.Contains(notes, "error") || strings.Count(notes, "event ") != 3 || strings.Count(notes, " over h2\n") != 3 {
		t.Errorf("the browser noted\n%s", notes)
	}
}
