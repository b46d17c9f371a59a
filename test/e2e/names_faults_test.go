//go:build e2e && faults

package e2e

import (
	"strings"
	"testing"
)

// TestFaultNameIsTakenAgain destroys an app with data, logs, metrics and an alert rule, and runs the commands that the
// destroy prints in the next app of that name.
func TestFaultNameIsTakenAgain(t *testing.T) {
	f := newFleet(t, plan{kind: "names", servers: 1})
	f.loadImage("busybox")
	f.deployWorker("blog")
	f.attachData("blog", f.members[0].name)
	f.workerPrints("blog", "echo first-owner | tee /data/file /proc/1/fd/1", "first-owner")
	f.prints("first-owner", "logs", "-a", "blog", "--since", "1h")
	f.must(f.home, "volumes", "backup", "data", "-a", "blog")
	f.must(f.home, "alerts", "add", "busy", "--query", `paas_instance_memory_bytes{app="blog"} > 1e12`, "--summary", "busy")
	const history = "max_over_time(paas_instance_memory_bytes[1h])"
	f.measured(history, "blog")

	advice := f.told("apps", "destroy", "-a", "blog", "--confirm", "blog")
	contains(t, "the advice", advice, "paas apps create blog", "paas volumes attach data /data -a blog --process worker",
		"paas volumes restore data NEW -a blog", "paas volumes destroy data -a blog")
	contains(t, "the events", f.told("events"), "alert rule busy removed with app blog")
	f.prints("first-owner", "logs", "-a", "blog", "--since", "1h")

	f.must(f.home, "apps", "create", "blog")
	if got := f.must(f.home, "metrics", history, "--since", "1h", "--json"); strings.Contains(got, `"blog"`) {
		t.Errorf("the next app has metrics: %s", got)
	}
	if got := f.told("logs", "-a", "blog", "--since", "1h"); strings.Contains(got, "first-owner") {
		t.Errorf("the next app has logs: %s", got)
	}
	f.must(f.home, "volumes", "restore", "data", "restored", "-a", "blog")
	f.must(f.home, "apps", "destroy", "-a", "blog", "--confirm", "blog")

	f.deployWorker("blog")
	f.must(f.home, "volumes", "attach", "data", "/data", "--process", "worker", "-a", "blog")
	f.must(f.home, "volumes", "attach", "restored", "/restored", "--process", "worker", "-a", "blog")
	f.workerPrints("blog", "echo $(cat /data/file /restored/file)", "first-owner first-owner")
	f.measured(history, "blog")
}
