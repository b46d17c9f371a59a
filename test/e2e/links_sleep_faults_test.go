//go:build e2e && faults

package e2e

import (
	"strings"
	"testing"
	"time"
)

// An app that scales to zero stays awake under calls through a link, sleeps without them, and wakes for the next.
func TestFaultLinkKeepsAnAppAwakeAndWakesIt(t *testing.T) {
	t.Parallel()
	h := newHost(t)
	dir := h.repo("static")
	h.write(dir, "Dockerfile", "FROM busybox\nRUN mkdir /www && echo pong >/www/index.html\nCMD httpd -f -p $PORT -h /www\n")
	for _, line := range []string{"apps create backend --no-remote", "apps create front --no-remote", "deploy -a backend",
		"deploy -a front", "link front backend", "autoscale set web --min 0 --idle 1m -a backend"} {
		h.must(dir, strings.Fields(line)...)
	}
	const call = "printf 'GET / HTTP/1.0\\r\\n\\r\\n' | nc $(awk '/backend.internal/ { print $1 }' /etc/hosts) 80 | grep pong"
	inFront := func(script string) { h.must(dir, "exec", "-a", "front", "web.1", "--", "sh", "-c", script) }
	before := h.containers("backend")
	inFront("for i in $(seq 20); do " + call + " || exit 1; sleep 4; done")
	if after := h.containers("backend"); after != before {
		t.Fatalf("the app slept under calls:\n%s→\n%s", before, after)
	}
	h.await("the app sleeps", 2*time.Minute, func() string { return h.containers("backend") })
	inFront(call)
}
