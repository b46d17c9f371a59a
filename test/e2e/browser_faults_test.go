//go:build e2e && faults

package e2e

import (
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
)

// An EventSource whose app sends an event every 30 s gets every event on one connection. Browsers use HTTP/2, where an
// idle stream is easily mistaken for a dead one.
func TestFaultSilenceInABrowser(t *testing.T) {
	// Chromium closes its connections when its host gets a new address, as Docker's host does for each container. It
	// therefore runs on a different host.
	f := newFleet(t, plan{kind: "sse", servers: 1, domain: "paas.test"})
	f.deployTalker("events")
	const name = "events.paas.test"
	f.browser(name+".", []string{f.members[0].addr}).do(time.Minute, chromedp.Navigate("https://"+name+"/"))
	client := f.through(f.members[0]).client
	var notes string
	f.await("the third event", 100*time.Second, func() string {
		res, err := client.Get("https://" + name + "/notes")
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
