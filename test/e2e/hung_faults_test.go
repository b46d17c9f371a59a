//go:build e2e && faults

package e2e

import (
	"strings"
	"sync"
	"testing"
	"time"
)

// hangHandlers has the request handlers of Node apps. After /freeze, "frozen" blocks its event loop, and "stuck" responds
// only to the router's pings, like a deadlocked Go server. The others take 25 s for every request, including pings, and
// "serial" does nothing else meanwhile.
var hangHandlers = map[string]string{
	"frozen": `res.end('ok', () => { while (req.url == '/freeze'); })`,
	"stuck":  `if (!global.stuck || req.url == '*') res.end('ok'); global.stuck ||= req.url == '/freeze'`,
	"slow":   `setTimeout(() => res.end('ok'), 25000)`,
	"serial": `Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 25000); res.end('ok')`,
}

func TestFaultAFrozenReplicaIsReplacedAndASlowOneIsNot(t *testing.T) {
	h := newHost(t)
	before := map[string]string{}
	for app, handler := range hangHandlers {
		dir := t.TempDir()
		h.write(dir, "Dockerfile", "FROM node:20-slim\nCOPY server.js /\nCMD [\"node\", \"/server.js\"]\n")
		h.write(dir, "server.js", "require('http').createServer((req, res) => { "+handler+" }).listen(process.env.PORT)\n")
		h.must(dir, "apps", "create", app, "--no-remote")
		h.must(dir, "deploy", ".", "-a", app)
		before[app] = h.containers(app)
	}
	h.serves("https://frozen.localhost/freeze", "ok")
	h.serves("https://stuck.localhost/freeze", "ok")
	frozenAt := time.Now()
	var visitors sync.WaitGroup
	defer visitors.Wait()
	visitors.Go(func() { h.visitEachApp(270*time.Second, 10*time.Second) })

	h.prints("not-responding", "status", "-a", "frozen")
	limits := map[string]time.Duration{"frozen": 90 * time.Second, "stuck": 5 * time.Minute}
	for _, app := range []string{"frozen", "stuck"} {
		h.awaitTrue("the replica of "+app+" is replaced", limits[app]-time.Since(frozenAt), func() bool {
			return h.containers(app) != before[app] && strings.Contains(h.told("ps", "-a", app), "healthy")
		})
		h.serves("https://"+app+".localhost/", "ok")
		t.Logf("%s responds again after %s\n%s", app, time.Since(frozenAt).Round(time.Second), h.told("events", "-a", app))
	}
	h.prints("not-responding", "alerts")

	visitors.Wait()
	for _, app := range []string{"slow", "serial"} {
		if now := h.containers(app); now != before[app] {
			t.Errorf("%s was restarted:\n%s", app, h.told("events", "-a", app))
		}
	}
}

// visitEachApp sends each app of hangHandlers one request per interval, and ignores the responses.
func (h *host) visitEachApp(duration, interval time.Duration) {
	patient := *h.client
	patient.Timeout = 40 * time.Second
	var requests sync.WaitGroup
	defer requests.Wait()
	for end := time.Now().Add(duration); time.Now().Before(end); <-time.After(interval) {
		for app := range hangHandlers {
			requests.Go(func() { _ = ask(&patient, "https://"+app+".localhost/", "ok") })
		}
	}
}
