//go:build e2e && faults

package e2e

import (
	"os/exec"
	"strings"
	"testing"
	"time"
)

// TestFaultIdleAppOnABusyHost requires that an app gets no more replicas for CPU that other programs use.
func TestFaultIdleAppOnABusyHost(t *testing.T) {
	f := newFleet(t, plan{kind: "busy", servers: 1})
	f.deployProbe("shop", 1)
	hog := exec.CommandContext(t.Context(), "nice", "-n", "19", "sh", "-c", "while :; do :; done")
	if err := hog.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = hog.Wait() }) // it is killed with the context
	f.must(f.home, "autoscale", "set", "web", "--min", "1", "--max", "5", "--host-cpu", "10", "-a", "shop")
	f.prints("but the app's own CPU", "autoscale", "explain", "-a", "shop")
	for end := time.Now().Add(30 * time.Second); time.Now().Before(end); <-time.After(time.Second) {
		if all := f.allContainers("shop"); len(all) != 1 {
			t.Fatalf("the app has these replicas:\n%s", strings.Join(all, "\n"))
		}
	}
}
