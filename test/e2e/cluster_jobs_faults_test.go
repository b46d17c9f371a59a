//go:build e2e && faults

package e2e

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"
)

// drillJobs has a short job on each server, so that every kill also hits the agent of a job that is due. The long job
// is running during most kills.
const drillJobs = `
[process]
on-h1 = { command = "/probe env PAAS_DUE", schedule = "* * * * *", constraints = ["name=h1"], memory = "32M" }
on-h2 = { command = "/probe env PAAS_DUE", schedule = "* * * * *", constraints = ["name=h2"], memory = "32M" }
on-h3 = { command = "/probe env PAAS_DUE", schedule = "* * * * *", constraints = ["name=h3"], memory = "32M" }
long = { command = "/probe sleep 20s", schedule = { cron = "* * * * *", timezone = "Australia/Lord_Howe" }, memory = "32M" }
hangs = { command = "/probe sleep 1h", schedule = "@yearly", timeout = "2s", memory = "32M" }
`

type jobRun struct {
	Instance string    `json:"instance"`
	Node     string    `json:"node_name"`
	Due      time.Time `json:"due"`
	Status   string    `json:"status"`
	Reason   string    `json:"reason"`
	Started  time.Time `json:"started_at"`
}

// TestFaultClusterJobsRunOnce kills the leader once a minute, 10 times, close to the due time. Docker's events are the
// witness of how often a container was started.
func TestFaultClusterJobsRunOnce(t *testing.T) {
	rng, f := drillSeed(t), newFleet(t, plan{servers: 3, disk: "1G"}) // logs are not stored on a nearly full disk
	dir := f.repo("probe")
	f.write(dir, "paas.toml", drillJobs)
	f.commit(dir, "Add jobs")
	f.must(dir, "apps", "create", "shop")
	f.push(dir)
	if _, said, code := f.paas(dir, "jobs", "run", "hangs"); code != 1 || !strings.Contains(said, "timeout of 2s") {
		t.Errorf("a run that hangs: exit %d\n%s", code, said)
	}
	var detached jobRun
	if err := json.Unmarshal([]byte(f.must(dir, "run", "--detach", "--json", "/probe", "sleep", "1h")), &detached); err != nil {
		t.Fatal(err)
	}
	l, starts := f.newLedger("ledger"), map[string]string{}
	first := time.Now().Add(2 * time.Second).Truncate(time.Minute).Add(time.Minute)
	rounds := drillRounds(10)
	var victims []string // by round
	for round := range rounds {
		offset := time.Duration(rng.IntN(1500)-500) * time.Millisecond
		if round%3 == 2 {
			offset = time.Duration(rng.IntN(20_000)) * time.Millisecond
		}
		f.awaitTime(first.Add(time.Duration(round)*time.Minute + offset))
		killed, _, _ := f.killLeader(l)
		killed.start()
		victims = append(victims, killed.name)
		f.allUp(30 * time.Second)
		f.collectStarts(starts)
		t.Logf("round %d: killed %s %v after the due time", round, killed.name, offset)
	}
	f.awaitTime(first.Add(time.Duration(rounds)*time.Minute - 10*time.Second))
	f.collectStarts(starts)
	for _, job := range []string{"on-h1", "on-h2", "on-h3", "long"} {
		f.checkJob(job, first, victims, starts)
	}
	if list := f.must(dir, "runs"); !strings.Contains(list, detached.Instance) || countStarts(starts, detached.Instance) != 1 {
		t.Errorf("%s was started %d times; the list is:\n%s", detached.Instance, countStarts(starts, detached.Instance), list)
	}
	f.checkJobAlerts(dir)
	t.Logf("paas jobs:\n%s%s", f.must(dir, "jobs"), f.must(dir, "jobs", "history", "on-h1"))
}

// checkJobAlerts pushes a wrong time zone, and waits for the alerts about that and about the run that timed out.
func (f *fleet) checkJobAlerts(dir string) {
	f.t.Helper()
	f.write(dir, "paas.toml", strings.ReplaceAll(drillJobs, "Lord_Howe", "Lord_How"))
	f.commit(dir, "Misspell the zone")
	if out, code := f.pushTo(f.leader(), dir, "shop"); code == 0 || !strings.Contains(out, `unknown time zone "Australia/Lord_How"`) {
		f.t.Errorf("push with a wrong zone: exit %d\n%s", code, out)
	}
	f.await("deploy-failed and job-failed fire", 2*time.Minute, func() string {
		out := f.must(dir, "alerts", "--json")
		if strings.Contains(out, "deploy of shop failed") && strings.Contains(out, "shop's job hangs failed") {
			return ""
		}
		return out
	})
}

func (f *fleet) awaitTime(at time.Time) {
	select {
	case <-time.After(time.Until(at)):
	case <-f.t.Context().Done():
	}
}

// collectStarts adds the container starts that the engines remember to all: replica names by host and time.
func (f *fleet) collectStarts(all map[string]string) {
	f.t.Helper()
	for _, m := range f.members {
		out, err := m.docker("events", "--since", "1", "--until", fmt.Sprint(time.Now().Unix()), "--filter", "event=start",
			"--format", `{{.TimeNano}} {{index .Actor.Attributes "paas.instance"}}`)
		if err != nil {
			f.t.Fatalf("events of %s: %v", m.name, err)
		}
		for line := range strings.Lines(out) {
			at, name, _ := strings.Cut(strings.TrimSpace(line), " ")
			all[m.name+at] = name
		}
	}
}

func countStarts(starts map[string]string, name string) int {
	return len(slices.DeleteFunc(slices.Collect(maps.Values(starts)), func(n string) bool { return n != name }))
}

// checkJob demands one successful run for each minute, and no container start outside the history. Runs are
// at-most-once, so that minute's victim may lose a run that it was starting.
func (f *fleet) checkJob(job string, first time.Time, victims []string, starts map[string]string) {
	f.t.Helper()
	var history []jobRun
	f.into(&history, f.home, "jobs", "history", job, "-a", "shop")
	var delays []time.Duration
	for i, victim := range victims {
		due := first.Add(time.Duration(i) * time.Minute)
		runs := slices.DeleteFunc(slices.Clone(history), func(r jobRun) bool { return !r.Due.Equal(due) })
		if len(runs) == 1 && runs[0].Node == victim && runs[0].Status == "unknown" &&
			strings.HasSuffix(runs[0].Reason, "while starting it") && countStarts(starts, runs[0].Instance) <= 1 {
			f.t.Logf("%s: %s", runs[0].Instance, runs[0].Reason)
			continue
		}
		if len(runs) != 1 || runs[0].Status != "succeeded" || countStarts(starts, runs[0].Instance) != 1 {
			f.t.Errorf("%s at %s: %+v; all starts: %v", job, due, runs, starts)
			continue
		}
		delays = append(delays, runs[0].Started.Sub(due))
		if want := due.UTC().Format(time.RFC3339); job != "long" {
			if out := f.must(f.home, "logs", runs[0].Instance, "-a", "shop"); !strings.Contains(out, ": "+want) {
				f.t.Errorf("%s did not log PAAS_DUE=%s:\n%s", runs[0].Instance, want, out)
			}
		}
	}
	for _, name := range starts {
		if strings.HasPrefix(name, job+".") && !slices.ContainsFunc(history, func(r jobRun) bool { return r.Instance == name }) {
			f.t.Errorf("%s was started, but is not in the history", name)
		}
	}
	f.t.Logf("%s: %d of %d due times ran exactly once", job, len(delays), len(victims))
	if len(delays) > 0 {
		figures(f.t, job+", from the due time to the start", delays, 0, 0)
	}
}
