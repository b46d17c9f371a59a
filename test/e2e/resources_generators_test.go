//go:build e2e && generators

package e2e

import (
	"encoding/json"
	"io"
	"io/fs"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/internal/testutil/fixture"
	"paas/internal/testutil/heldport"
)

// openStoreFiles are the open files of the stores of logs and metrics. Those keep all parts of each retained day open, and
// merge small parts at long intervals.
const openStoreFiles = "open files of logs and metrics"

// These are the parts of what "paas nodes disk" reports as "state and other files".
const (
	raftLog    = "Raft log KiB"
	logSpool   = "log spool KiB"
	otherFiles = "state and other files KiB"
)

// profiledHost is a host whose program also serves Go's profiles.
type profiledHost struct {
	*host
	profiles string // a URL
}

func newProfiledHost(t *testing.T) profiledHost {
	root, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	overlay, err := json.Marshal(map[string]any{"Replace": map[string]string{
		filepath.Join(root, "profiles.go"): filepath.Join(root, "test/e2e/testdata/endurance/profiles.go")}})
	if err != nil {
		t.Fatal(err)
	}
	dir, address := t.TempDir(), heldport.Address(t)
	fixture.AddFile(t, dir, "overlay.json", string(overlay))
	program := filepath.Join(dir, "paas")
	fixture.Run(t, exec.Command("go", "build", "-C", root, "-overlay", filepath.Join(dir, "overlay.json"), "-o", program, "."))
	t.Setenv("PAAS_BINARY", program)
	t.Setenv("PAAS_TEST_PROFILES", address)
	h := profiledHost{newHost(t), "http://" + address + "/debug/pprof/"}
	h.commandTime = 15 * time.Minute
	t.Logf("the profiles are at %s, and the data is in %s", h.profiles, h.data)
	return h
}

// resourceUse measures the server with its helper processes, except for their memory, and what it has on the disk and in Docker.
func (h profiledHost) resourceUse() resourceUse {
	use := resourceUse{
		"goroutines": h.numberIn(h.profile("goroutine?debug=1"), `total (\d+)`),
		"heap KiB":   h.numberIn(h.profile("heap?debug=1&gc=1"), `# HeapAlloc = (\d+)`) >> 10,
	}
	for dir := range h.ownProcesses() {
		files, _ := os.ReadDir(dir + "/fd") // the process may have ended
		use["processes"]++
		for _, f := range files {
			if path, _ := os.Readlink(dir + "/fd/" + f.Name()); strings.HasPrefix(path, filepath.Join(h.data, "telemetry")) {
				use[openStoreFiles]++
			} else {
				use["open files"]++
			}
		}
	}
	for _, kind := range []string{"container", "image", "volume", "network"} {
		args := []string{kind, "ls", "--quiet", "--filter", "label=paas.cluster=" + h.cluster()}
		if kind == "container" {
			args = append(args, "--all")
		}
		use[kind+"s"] = int64(len(strings.Fields(fixture.Docker(h.t, args...))))
	}
	var disk api.DiskUsage
	h.into(&disk, h.home, "nodes", "disk")
	for _, space := range disk.Space {
		if space.Level != cluster.SpaceAmple {
			h.t.Fatalf("%s is %s, so paas deletes images early, and their growth afterwards would look like a leak", space.Path, space)
		}
	}
	for _, u := range disk.Uses {
		use[u.Kind+" KiB"] = u.Bytes >> 10
		use["whole disk use KiB"] += u.Bytes >> 10
	}
	maps.Copy(use, h.stateFiles())
	return use
}

// ownProcesses returns the status files of the server and its helper processes, by their directories in /proc.
func (h profiledHost) ownProcesses() map[string]string {
	statuses := map[string]string{}
	dirs, _ := filepath.Glob("/proc/[0-9]*") // the pattern is valid
	for _, dir := range dirs {
		if program, _ := os.Readlink(dir + "/exe"); program != h.bin { // the process may have ended
			continue
		}
		if status, _ := os.ReadFile(dir + "/status"); strings.Contains(string(status), "RssAnon") {
			statuses[dir] = string(status)
		}
	}
	return statuses
}

// memoryUntil returns the resident memory of the server and its helper processes in KiB, for each second until end receives.
func (h profiledHost) memoryUntil(end <-chan time.Time) (readings []int64) {
	for {
		var sum int64
		for _, status := range h.ownProcesses() {
			sum += h.numberIn(status, `RssAnon:\s+(\d+)`)
		}
		readings = append(readings, sum)
		select {
		case <-end:
			return readings
		case <-time.After(time.Second):
		}
	}
}

// stateFiles divides what "paas nodes disk" reports as "state and other files". It reads all parts in one walk, because
// the spool can shrink by 4 MiB at any time. Like that command, it does not count the holes of sparse files.
func (h profiledHost) stateFiles() resourceUse {
	reportedSeparately := []string{"telemetry", "registry", "backups", "git", "builds"}
	use := resourceUse{}
	_ = fs.WalkDir(os.DirFS(h.data), ".", func(path string, entry fs.DirEntry, err error) error { // it returns no error
		if slices.Contains(reportedSeparately, path) {
			return fs.SkipDir
		}
		if err != nil || entry.IsDir() { // files vanish at any time
			return nil
		}
		part := otherFiles
		if entry.Name() == "raft.db" {
			part = raftLog
		} else if slices.Contains(strings.Split(path, "/"), "output") {
			part = logSpool
		}
		if info, err := entry.Info(); err == nil {
			use[part] += min(info.Size(), info.Sys().(*syscall.Stat_t).Blocks*512)
		}
		return nil
	})
	for _, part := range []string{raftLog, logSpool, otherFiles} {
		size, found := use[part]
		if !found {
			h.t.Fatalf("%s has no file that counts as %q", h.data, part)
		}
		use[part] = size >> 10
	}
	return use
}

func (h profiledHost) profile(name string) string {
	resp, err := http.Get(h.profiles + name)
	if err != nil {
		h.t.Fatal(err)
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		h.t.Fatal(err)
	}
	return string(body)
}

// numberIn returns the number that the first group of pattern matches.
func (h *host) numberIn(text, pattern string) int64 {
	found := regexp.MustCompile(pattern).FindStringSubmatch(text)
	if found == nil {
		h.t.Fatalf("no match for %s in:\n%.500s", pattern, text)
	}
	n, _ := strconv.ParseInt(found[1], 10, 64) // it has only digits
	return n
}
