//go:build e2e && generators

package e2e

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"paas/identity"
)

const (
	// pushEvery is the time between two pushes, which go to the apps in turn.
	pushEvery = 2 * time.Minute
	// restartsPerPush config changes follow each push, so that each app reaches its limit of 20 releases in 40 minutes.
	restartsPerPush = 4
)

// enduringApp is an app that is deployed again and again.
type enduringApp struct {
	name, dir string
	// change commits a change, and returns a text that the home page has afterwards.
	change func() string
}

// TestEndurance runs a server with five apps, Postgres and steady traffic for PAAS_FAULT_MINUTES, by default 120.
// No request may fail, and the server's use of resources must level off. The test needs Docker and the CPU for itself,
// and a disk that stays less than 80% full.
func TestEndurance(t *testing.T) {
	minutes, err := strconv.Atoi(cmp.Or(os.Getenv("PAAS_FAULT_MINUTES"), "120"))
	if err != nil {
		t.Fatal(err)
	}
	h := newProfiledHost(t)
	apps := h.createEnduringApps()
	var loads []*load
	for _, app := range apps {
		app.change()
		h.push(app.dir)
		loads = append(loads, h.load("https://"+app.name+".localhost/", "", 4))
	}
	tick := time.NewTicker(pushEvery)
	defer tick.Stop()
	var samples []resourceUse
	for began := time.Now(); time.Since(began) < time.Duration(minutes)*time.Minute; {
		var memory []int64
		for _, app := range apps {
			h.deployAgain(app)
			memory = append(memory, h.memoryUntil(tick.C)...)
		}
		h.callOverLink()
		slices.Sort(memory)
		use := h.resourceUse()
		use["memory KiB"] = memory[len(memory)/2] // a single reading depends on the time since the last garbage collection
		samples = append(samples, use)
		t.Logf("after %v: %s", time.Since(began).Round(time.Minute), use)
	}
	visits := 0
	for _, l := range loads {
		visits = l.stop(t) // the last app has the database
	}
	if rows, _ := strconv.Atoi(h.sql("db", "select count(*) from visits")); rows < visits {
		t.Errorf("the database has %d rows after %d visits", rows, visits)
	}
	checkLevelsOff(t, samples)
}

func (h *host) createEnduringApps() (apps []enduringApp) {
	for _, name := range []string{"next", "django", "spring", "go"} {
		a := h.createPushApp(name, name+"-shop")
		apps = append(apps, enduringApp{name + "-shop", a.dir, a.changeHomePage})
	}
	h.must(h.home, "links", "add", "django-shop", "go-shop")
	dir := h.repo("visits")
	h.must(dir, "apps", "create", "visits")
	h.must(dir, "databases", "create", "postgres", "db", "--version", "17")
	h.must(dir, "links", "add", "visits", "db")
	return append(apps, enduringApp{"visits", dir, func() string {
		h.write(dir, "VERSION", identity.NewID())
		h.commit(dir, "Change the version")
		return "You are visitor"
	}})
}

func (h *host) deployAgain(app enduringApp) {
	text := app.change()
	h.push(app.dir)
	for range restartsPerPush {
		h.must(app.dir, "config", "set", "NONCE="+identity.NewID())
	}
	h.serves("https://"+app.name+".localhost/", text)
}

// callOverLink sends a request from one app to another. That starts the carrier, which would otherwise appear at a random
// time, with the first connection to the database that is opened while a container starts.
func (h *host) callOverLink() {
	const script = "import os, urllib.request; print('status', urllib.request.urlopen(os.environ['GO_SHOP_URL']).status)"
	h.prints("status 200", "exec", "-a", "django-shop", "web", "--", "python", "-c", script)
}

// isKeptForDays reports whether a resource grows until a retention period of days, a quota or the disk's size limits it, or
// is the data of an app. It still counts towards the whole disk use, which must level off.
func isKeptForDays(name string) bool {
	kinds := []string{"logs", "metrics and audit log", "build logs", "backups", "git repositories", "volumes"}
	kind, isSize := strings.CutSuffix(name, " KiB")
	return isSize && slices.Contains(kinds, kind) || name == openStoreFiles
}

// fixedLimit returns the limit in KiB of a resource that changes in large steps, and so shows no trend in a few samples.
func fixedLimit(name string, samples int) (limit int64, ok bool) {
	switch name {
	case logSpool: // a file of 4 MiB is deleted once it is full and has been sent
		return 5 << 10, true
	case raftLog: // Raft keeps at least 10,240 entries, which are more than this test appends
		return int64(samples) << 10, true
	case otherFiles: // they are so small that one temporary file or snapshot of the state adds more than 10%
		return 1 << 10, true
	}
	return 0, false
}

// checkLevelsOff requires that no resource is 10% higher in the last quarter of the samples than in the third. It compares
// the least values, because garbage is collected at intervals. Of what is kept for days, it logs the growth.
func checkLevelsOff(t *testing.T, samples []resourceUse) {
	n := len(samples)
	if n < 8 {
		t.Fatalf("%d samples show no trend; the test needs 80 minutes", n)
	}
	least := func(samples []resourceUse, name string) int64 {
		return slices.MinFunc(samples, func(a, b resourceUse) int { return cmp.Compare(a[name], b[name]) })[name]
	}
	for name := range samples[n-1] {
		before, after := least(samples[n/2:n*3/4], name), least(samples[n*3/4:], name)
		if limit, ok := fixedLimit(name, n); ok {
			for _, use := range samples {
				if use[name] > limit {
					t.Errorf("%s has reached %d, and may be at most %d", name, use[name], limit)
				}
			}
		} else if isKeptForDays(name) {
			t.Logf("RESULT %s has grown by %d in the second half", name, samples[n-1][name]-samples[n/2-1][name])
		} else if after > before+before/10 {
			t.Errorf("%s has grown from %d to %d", name, before, after)
		}
	}
}

// resourceUse has the amounts of resources by their names.
type resourceUse map[string]int64

func (u resourceUse) String() string {
	var parts []string
	for _, name := range slices.Sorted(maps.Keys(u)) {
		parts = append(parts, fmt.Sprint(name, " ", u[name]))
	}
	return strings.Join(parts, ", ")
}
