//go:build e2e && generators

package e2e

import (
	"encoding/json"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/internal/testutil/fixture"
	"paas/internal/testutil/heldport"
)

// openStoreFiles are the open files of the stores of logs and metrics. Those keep all parts of each retained day open, and
// merge small parts at long intervals.
const openStoreFiles = "open files of logs and metrics"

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

// resourceUse measures the server with its helper processes, and what it has on the disk and in Docker.
func (h profiledHost) resourceUse() resourceUse {
	use := resourceUse{
		"goroutines": h.numberIn(h.profile("goroutine?debug=1"), `total (\d+)`),
		"heap KiB":   h.numberIn(h.profile("heap?debug=1&gc=1"), `# HeapAlloc = (\d+)`) >> 10,
	}
	processes, _ := filepath.Glob("/proc/[0-9]*") // the pattern is valid
	for _, dir := range processes {
		program, _ := os.Readlink(dir + "/exe") // the process may have ended
		status, err := os.ReadFile(dir + "/status")
		if program != h.bin || err != nil {
			continue
		}
		files, _ := os.ReadDir(dir + "/fd")
		use["processes"]++
		for _, f := range files {
			if path, _ := os.Readlink(dir + "/fd/" + f.Name()); strings.HasPrefix(path, filepath.Join(h.data, "telemetry")) {
				use[openStoreFiles]++
			} else {
				use["open files"]++
			}
		}
		use["memory KiB"] += h.numberIn(string(status), `RssAnon:\s+(\d+)`)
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
	for _, u := range disk.Uses {
		use[u.Kind+" KiB"] = u.Bytes >> 10
		use["whole disk use KiB"] += u.Bytes >> 10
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
