package detect

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"paas/cluster"
)

// jobProcesses returns the process table of an app with the given files, and the warnings about its app.json.
func jobProcesses(manifest, appJSON string) (map[cluster.ProcessType]cluster.Process, []string, error) {
	s, err := Read(fstest.MapFS{ManifestFile: {Data: []byte(manifest)}, AppJSONFile: {Data: []byte(appJSON)},
		ProcFile: {Data: []byte("web: serve\nreport: bin/report\n")}})
	if err != nil {
		return nil, nil, err
	}
	all, err := s.Processes(MethodGo, ImageFacts{})
	if err == nil {
		err = cluster.ValidateProcesses(all)
	}
	return all, s.AppJSON.Warnings, err
}

func TestScheduleIsAStringOrATable(t *testing.T) {
	for text, want := range map[string]cluster.Job{
		`schedule = "@daily"`: {Cron: "@daily", Timezone: "UTC", Concurrency: "forbid", MissedFires: "one", Timeout: time.Hour},
		"timeout = \"5m\"\n" + `schedule = { cron = "30 2 * * *", timezone = "America/Argentina/Ushuaia", concurrency = "queue", missed_fires = "skip" }`: {
			Cron: "30 2 * * *", Timezone: "America/Argentina/Ushuaia", Concurrency: "queue", MissedFires: "skip", Timeout: 5 * time.Minute},
	} {
		all, _, err := jobProcesses("[process.report]\n"+text, "{}")
		if got := all["report"].Job; err != nil || got == nil || *got != want {
			t.Errorf("%s: got %+v, %v", text, got, err)
		}
	}
}

func TestWrongScheduleFailsTheBuild(t *testing.T) {
	for text, want := range map[string]string{
		`report.schedule = "61 * * * *"`:                                  `"61" is not a valid minute`,
		`report.schedule = "0 0 31 2 *"`:                                  "does not occur",
		`report.schedule = "0 0 0 * * *"`:                                 "expected 5 fields",
		`report.schedule = "@reboot"`:                                     "use a release command",
		`report.schedule = 5`:                                             "must be a string or a table",
		`report.schedule = { timezone = "UTC" }`:                          "has no cron expression",
		`report.schedule = { cron = "@daily", timezone = "Europe/Bern" }`: `unknown time zone "Europe/Bern"`,
		`report.schedule = { cron = "@daily", timezone = "Local" }`:       "unknown time zone",
		`report.schedule = { cron = "@daily", timezone = "localtime" }`:   "unknown time zone",
		`report.schedule = { cron = "@daily", zone = "UTC" }`:             `unknown key "zone"`,
		`report.timeout = "1m"`:                                           "only a job can have a timeout",
		`report = { schedule = "@daily", port = 80 }`:                     "a job has no port",
		`web.schedule = "@daily"`:                                         "web cannot have a schedule",
	} {
		_, _, err := jobProcesses("[process]\n"+text, "{}")
		if cluster.KindOf(err) != cluster.KindBuildFailed || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), "paas.toml") {
			t.Errorf("%s: got %v, want %q", text, err, want)
		}
	}
}

func TestCronEntriesOfAppJSONBecomeJobs(t *testing.T) {
	all, warnings, err := jobProcesses("[process.cron-cleanup]\nmemory = \"1G\"", `{"cron": [
		{"command": "npm run send-email", "schedule": "@daily"},
		{"command": "npm run send-email --all", "schedule": "@weekly", "concurrency_policy": "replace"},
		{"command": "node tasks/cleanup.js", "schedule": "*/60 1 * * *"},
		{"command": "report --short", "schedule": "@every 10m"},
		{"command": "a", "schedule": "@every 5s"}, {"command": "b", "schedule": "@daily", "maintenance": true},
		{"command": ["c"]}, {"schedule": "@daily"}, null]}`)
	if err != nil || len(warnings) != 5 || len(all) != 6 {
		t.Fatalf("got %v, %q, %v", all, warnings, err)
	}
	if all["cron-send-email"].Job.Concurrency != "allow" || all["cron-send-email-2"].Job.Concurrency != "replace" ||
		all["cron-cleanup"].MemoryBytes != 1<<30 || !slices.Equal(all["cron-report"].Command, []string{"bin/report", "--short"}) {
		t.Errorf("got %+v", all)
	}
}

func TestTooManyCronEntriesAreAWarning(t *testing.T) {
	entries := strings.Repeat(`{"command": "a", "schedule": "@daily"},`, cluster.MaxProcessTypes)
	all, warnings, err := jobProcesses("", `{"cron": [`+entries+`{}]}`)
	if err != nil || len(all) != cluster.MaxProcessTypes || len(warnings) != 3 {
		t.Errorf("got %d types, %q, %v", len(all), warnings, err)
	}
}

func FuzzCronEntryNeverFailsABuild(f *testing.F) {
	for _, command := range []string{"rake db:sweep", "./.x", "-", "\x00", "A=1 b", "a/" + strings.Repeat("b_", 40), "web", " "} {
		f.Add(command, "@daily")
	}
	f.Fuzz(func(t *testing.T, command, schedule string) {
		entry, _ := json.Marshal(cronEntry{Command: command, Schedule: schedule}) // strings always encode
		if len(entry) > 10_000 {
			t.Skip("the file may be too large")
		}
		all, warnings, err := jobProcesses("", fmt.Sprintf(`{"cron": [%s]}`, entry))
		if err != nil || len(all)+len(warnings) != 3 {
			t.Errorf("got %v, %q, %v", all, warnings, err)
		}
	})
}
