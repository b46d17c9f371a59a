//go:build e2e && faults

package e2e

import (
	"strconv"
	"strings"
	"testing"
	"time"
)

// TestFaultVolumesMoveWhileWritten moves the two volumes of a worker that appends the time to both. The new volumes must
// continue the old ones. All hosts of the test bed have the same uptime.
func TestFaultVolumesMoveWhileWritten(t *testing.T) {
	f, dir := newFleet(t, plan{kind: "livemove", servers: 1, agents: 1}), t.TempDir()
	f.loadImage("busybox")
	f.write(dir, "Dockerfile", "FROM busybox\n")
	f.write(dir, "Procfile", "worker: trap exit TERM; while sleep 0.05; do read now rest </proc/uptime; "+
		"[ -d /more ] && echo $now >>/data/log && echo $now >>/more/log; done\n")
	f.must(dir, "apps", "create", "blog")
	f.must(dir, "deploy", dir, "-a", "blog")
	f.must(dir, "scale", "worker=1", "-a", "blog")
	f.attachData("blog", "h2")
	f.must(dir, "volumes", "create", "more", "--node", "h2", "-a", "blog")
	f.must(dir, "volumes", "attach", "more", "/more", "--process", "worker", "-a", "blog")
	f.workerPrints("blog", `cd /data; for i in $(seq 300); do head -c 1000000 /dev/urandom >file$i; done
		md5sum file* >sums; echo written`, "written")

	began := time.Now()
	f.must(dir, "volumes", "move", "data", "--node", "h1", "-a", "blog")
	took := time.Since(began)
	f.workerPrints("blog", "cd /data; md5sum -sc sums && echo intact", "intact")
	for _, volume := range []string{"data", "more"} {
		contains(t, "the volume", f.told("volumes", "info", volume, "-a", "blog"), "h1")
		left := f.members[1].shell(`cat "$(docker volume ls --format '{{.Mountpoint}}' --filter name="$1")/log"`, volume)
		log := f.must(dir, "exec", "-a", "blog", "worker", "--", "cat", "/"+volume+"/log")
		rest, kept := strings.CutPrefix(log, left)
		before, after := strings.Fields(left), strings.Fields(rest)
		if !kept || len(before) == 0 || len(after) == 0 {
			t.Fatalf("volume %s had the writes %v, and now has %v", volume, before, strings.Fields(log))
		}
		stopped, _ := strconv.ParseFloat(before[len(before)-1], 64)
		started, _ := strconv.ParseFloat(after[0], 64)
		t.Logf("the move took %v, and volume %s got no writes for %.1f s", took.Round(time.Second), volume, started-stopped)
	}
}
