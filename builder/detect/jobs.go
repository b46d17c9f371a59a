package detect

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"strings"
	"time"

	"paas/builder/plain"
	"paas/builder/schema"
	"paas/cluster"
)

// readJob reads the schedule of a process type; nil if it has none.
func readJob(process tomlTable, name cluster.ProcessType, p ProcessSettings, timeout time.Duration) *cluster.Job {
	job := &cluster.Job{Timezone: "UTC", Concurrency: cluster.ConcurrencyForbid, MissedFires: cluster.MissedFiresOne,
		Timeout: cmp.Or(timeout, cluster.DefaultJobTimeout)}
	switch process.values["schedule"].(type) {
	case nil:
		if timeout != 0 {
			process.failHint("timeout", "add a schedule, or remove the timeout", "only a job can have a timeout")
		}
		return nil
	case string:
		process.decodeAs("schedule", schema.Find(schema.Schedule(), "cron"), job)
	case map[string]any:
		t := process.table("schedule")
		t.decode(schema.Schedule(), job)
		if job.Cron == "" {
			process.failHint("schedule", `add cron = "30 2 * * *"`, "%s has no cron expression", t.path)
		}
	default:
		process.failHint("schedule", `write it as schedule = "30 2 * * *"`, "%s must be a string or a table",
			join(process.path, "schedule"))
	}
	whole := p.Process
	whole.Job, whole.Check = job, *cmp.Or(p.Check, &cluster.Check{})
	process.check("schedule", whole.ValidateJob(name))
	if process.r.err == nil {
		_, err := job.Schedule()
		process.check("schedule", err)
	}
	return job
}

// cronEntry is one element of Dokku's cron in app.json.
type cronEntry struct {
	Command     string `json:"command"`
	Schedule    string `json:"schedule"`
	Concurrency string `json:"concurrency_policy"`
	Maintenance bool   `json:"maintenance"`
}

// cronTimeout is the timeout of jobs from app.json, which has no key for it.
const cronTimeout = 24 * time.Hour

// addCronJobs turns the cron entries of app.json into process types. An unusable entry is only a warning, because the
// file may be written for another platform.
func (s Settings) addCronJobs() {
	seen := map[cluster.ProcessType]int{}
	for i, raw := range s.AppJSON.cron {
		e, job, err := readCronEntry(raw)
		if err == nil {
			name := cronName(e.Command)
			seen[name]++
			if seen[name] > 1 {
				name = cluster.ProcessType(fmt.Sprintf("%s-%d", name, seen[name]))
			}
			err = s.addCronJob(name, e.Command, job)
		}
		if err != nil {
			s.AppJSON.Warnings = append(s.AppJSON.Warnings, fmt.Sprintf("app.json: cron entry %d is ignored: %s", i+1, err))
		}
	}
}

func readCronEntry(raw json.RawMessage) (e cronEntry, job *cluster.Job, err error) {
	switch {
	case json.Unmarshal(raw, &e) != nil:
		return e, nil, errors.New("it must be an object with the strings command and schedule")
	case e.Maintenance:
		return e, nil, errors.New("it is in maintenance")
	case strings.TrimSpace(e.Command) == "" || len(e.Command) > schema.MaxCommandBytes || strings.ContainsRune(e.Command, 0):
		return e, nil, errors.New("its command is missing, too long or contains a NUL byte")
	}
	job = &cluster.Job{Cron: e.Schedule, Timezone: "UTC", MissedFires: cluster.MissedFiresOne, Timeout: cronTimeout,
		Concurrency: cmp.Or(cluster.Concurrency(e.Concurrency), cluster.ConcurrencyAllow)} // Dokku's default
	return e, job, job.Validate()
}

// addCronJob adds a job. paas.toml may have further settings for its name.
func (s Settings) addCronJob(name cluster.ProcessType, command string, job *cluster.Job) error {
	p := s.Manifest.Processes[name]
	_, checked := s.AppJSON.Checks[name]
	switch {
	case p.Command != "" || s.procfile[name] != "" || checked:
		return fmt.Errorf("its name %s belongs to another process type", plain.Quote(string(name)))
	case len(s.types(ImageFacts{Command: []string{"web"}})) >= cluster.MaxProcessTypes:
		return fmt.Errorf("an app can have at most %d process types", cluster.MaxProcessTypes)
	}
	first, args, _ := strings.Cut(strings.TrimSpace(command), " ")
	if line := s.procfile[cluster.ProcessType(first)]; line != "" { // as in Dokku, it may name a Procfile entry
		command = strings.TrimSpace(line + " " + args)
	}
	p.Command, p.Job = command, cmp.Or(p.Job, job)
	if s.Manifest.Processes == nil {
		s.Manifest.Processes = map[cluster.ProcessType]ProcessSettings{}
	}
	s.Manifest.Processes[name] = p
	return nil
}

// taskRE matches a word of a command that looks like a program, a script or a task, and notNameRE the characters that
// a process type cannot have.
var (
	taskRE    = cluster.Pattern(`^[A-Za-z0-9_./]*[A-Za-z][A-Za-z0-9_./:-]*$`)
	notNameRE = cluster.Pattern(`[^a-z0-9]+`)
)

// cronName names a job after the last word before the command's options: "npm run send-email" is "cron-send-email".
// Unlike a number, that survives changes of the other entries.
func cronName(command string) cluster.ProcessType {
	task := ""
	for i, word := range strings.Fields(command) {
		if i == 3 || !taskRE().MatchString(word) {
			break
		}
		task = strings.TrimSuffix(path.Base(word), path.Ext(word))
	}
	task = notNameRE().ReplaceAllString(strings.ToLower(task), "-")
	return cluster.ProcessType("cron-" + cmp.Or(strings.Trim(task[:min(30, len(task))], "-"), "job"))
}
