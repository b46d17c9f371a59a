//go:build e2e && faults

package e2e

import (
	"strconv"
	"strings"
	"testing"
	"time"
)

// TestFaultVolumesMoveWhileWritten moves the two volumes of a worker. It appends the time to both, and then acknowledges the write
// in its log. All hosts of the test bed have the same uptime.
func TestFaultVolumesMoveWhileWritten(t *testing.T) {
	f, dir := newFleet(t, plan{kind: "livemove", servers: 1, agents: 1}), t.TempDir()
	f.loadImage("busybox")
	f.write(dir, "Dockerfile", "FROM busybox\n")
	f.write(dir, "Procfile", "worker: trap exit TERM; while sleep 0.05; do read now rest </proc/uptime; "+
		"[ -d /more ] && echo $now >>/data/log && echo $now >>/more/log && echo wrote=$now; done\n")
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
	acknowledged := strings.Split(f.must(dir, "logs", "-n", "5000", "-a", "blog"), "wrote=")[1:]
	var longest, last float64
	for _, volume := range []string{"data", "more"} {
		contains(t, "the volume", f.told("volumes", "info", volume, "-a", "blog"), "h1")
		log := f.must(dir, "exec", "-a", "blog", "worker", "--", "cat", "/"+volume+"/log")
		for i, line := range acknowledged {
			text := strings.Fields(line)[0]
			if !strings.Contains(log, text+"\n") {
				t.Fatalf("volume %s lacks the write at %s", volume, text)
			}
			now, _ := strconv.ParseFloat(text, 64)
			if i > 0 {
				longest = max(longest, now-last)
			}
			last = now
		}
	}
	if first, _ := strconv.ParseFloat(strings.Fields(acknowledged[0])[0], 64); last-first < took.Seconds() {
		t.Errorf("the log covers only %.1f s of a move of %v", last-first, took)
	}
	t.Logf("the move took %v; the longest gap between %d writes was %.1f s", took.Round(time.Second), len(acknowledged), longest)
}
