//go:build e2e && faults

package e2e

import (
	"crypto/rand"
	"fmt"
	"strings"
	"testing"
	"time"

	"paas/internal/testutil/fixture"
)

// TestFaultDiskPressure puts paas and Docker on one small disk, and fills it with builds, with logs, and with a file.
func TestFaultDiskPressure(t *testing.T) {
	f := placeFleet(t, plan{kind: "pressure", servers: 1})
	m, dir := f.members[0], t.TempDir()
	m.powerOff()
	f.bed.must(t, "disk", m.index, "900M")
	t.Setenv("TESTBED_DOCKERD_FLAGS", "--data-root "+m.home+"/docker")
	m.powerOn()
	m.start()
	f.login()
	f.allUp(time.Minute)
	f.loadImage("busybox")
	m.shell(`test -d "$HOST_DATA/docker"`)
	f.write(dir, "Dockerfile", "FROM busybox\nCOPY blob /blob\n")
	f.must(dir, "apps", "create", "big")
	f.must(dir, "volumes", "create", "data", "-a", "big")
	f.must(dir, "volumes", "attach", "data", "/data", "-a", "big")
	deployAndBackUp := func(background string) {
		t.Helper()
		blob := make([]byte, 20<<20)
		rand.Read(blob)
		fixture.WriteFile(t, dir+"/blob", blob)
		f.write(dir, "Procfile", "web: trap exit TERM; touch /data/index.html; "+background+" & httpd -f -p $PORT -h /data & wait\n")
		f.must(dir, "deploy", ".", "-a", "big")
		f.must(dir, "volumes", "backup", "data", "-a", "big")
	}
	for range 12 { // each uses about 80 MB
		deployAndBackUp("true")
	}
	contains(t, "the log", m.said(), "build cache pruned", "spare image copies removed")
	freed := f.told("nodes", "disk", "--free")
	t.Log(freed)
	contains(t, "paas nodes disk", freed, "Freed", "release images", "build cache")
	f.must(dir, "rollback", "v2", "-a", "big", "--yes")
	t.Log(f.must(f.home, "nodes", "disk", "--free", "--keep-releases", "2", "--yes"))
	m.shell(`[ "$(du -sm "$1/registry" | cut -f1)" -lt 130 ]`, m.data())

	deployAndBackUp("echo FLOOD-$((1+1)); while :; do head -c 2400000 /dev/urandom | base64 -w 3000; sleep .5; done")
	f.prints("FLOOD-2", firstFloodLine...)
	f.awaitLogQuota(180 << 20)
	deployAndBackUp("true")

	m.shell(`while :; do cat /dev/zero >>"$HOST_DATA/filler" || sleep 1; done >/dev/null 2>&1 &`)
	f.await("disk-full fires", 4*time.Minute, func() string {
		<-time.After(5 * time.Second)
		if out := f.told("alerts"); !strings.Contains(out, "paas nodes disk h1") {
			return out
		}
		return ""
	})
}

var firstFloodLine = []string{"logs", "-a", "big", "--grep", "^FLOOD-", "--since", "1h"}

// awaitLogQuota waits until logs have been deleted. A merge of the log database may briefly double their size.
func (f *fleet) awaitLogQuota(quotaBytes int64) {
	var peak int64
	f.await("logs are deleted", 6*time.Minute, func() string {
		<-time.After(2 * time.Second)
		var usage struct {
			Uses []struct {
				Kind  string
				Bytes int64
			}
		}
		f.into(&usage, f.home, "nodes", "disk")
		for _, u := range usage.Uses {
			if u.Kind != "logs" {
				continue
			}
			if peak = max(peak, u.Bytes); peak > 2*quotaBytes {
				f.t.Fatalf("logs use %d MiB", peak>>20)
			}
			if peak > quotaBytes*9/10 && !strings.Contains(f.told(firstFloodLine...), "FLOOD-2") {
				f.t.Logf("logs use %d MiB, after a peak of %d", u.Bytes>>20, peak>>20)
				return ""
			}
		}
		return fmt.Sprintf("they have reached %d MiB", peak>>20)
	})
}
