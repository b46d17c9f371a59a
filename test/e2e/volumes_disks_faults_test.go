//go:build e2e && faults

package e2e

import (
	"strings"
	"testing"
	"time"
)

// TestFaultVolumeDisks freezes and then fills the file system under a plain volume. Docker and paas keep their data on
// other file systems.
func TestFaultVolumeDisks(t *testing.T) {
	f := newFleet(t, plan{kind: "volumedisks", servers: 1})
	m := f.members[0]
	dir := m.home + "/../docker/volumes"
	m.shell(`cd "$HOST_DATA"; truncate -s 100M volumes.img; mkfs.ext4 -qF volumes.img; mount -o loop volumes.img "$1"`, dir)
	f.loadImage("busybox")
	f.deployWorker("blog")
	f.attachData("blog", m.name)
	f.workerPrints("blog", "echo kept | tee /data/file", "kept")
	f.measured("paas_volume_unwritable == 0", "blog")

	summary := "volume data of blog on node " + m.name + " is not writable: its disk is "
	awaitAlerts := func(what string, ok func(alerts string) bool) {
		began := time.Now()
		f.await(what, 2*time.Minute, func() string {
			if alerts := f.told("alerts"); !ok(alerts) {
				<-time.After(time.Second)
				return alerts
			}
			return ""
		})
		t.Logf("%s after %v", what, time.Since(began).Round(time.Second))
	}
	func() {
		m.shell(`fsfreeze -f "$1"`, dir)
		defer m.shell(`fsfreeze -u "$1"`, dir)
		awaitAlerts("the alert for the hung disk", func(s string) bool { return strings.Contains(s, summary+"hung") })
		f.workerPrints("blog", "echo the agent responds", "the agent responds")
	}()

	// Only the blocks that ext4 reserves for root stay free.
	m.shell(`fallocate -l "$(df -B1 --output=avail "$1" | tail -1 | tr -d ' ')" "$1/filler"`, dir)
	awaitAlerts("the alert for the full disk", func(s string) bool { return strings.Contains(s, summary+"full") })
	m.shell(`rm "$1/filler"`, dir)
	awaitAlerts("the end of both", func(s string) bool { return !strings.Contains(s, summary) })
	f.workerPrints("blog", `echo "files: $(ls -A /data)."`, "files: file.")
}
