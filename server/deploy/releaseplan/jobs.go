package releaseplan

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"paas/api"
	"paas/builder/detect"
	"paas/cluster"
	"paas/cluster/format"
	"paas/store/command"
)

// JobCommand validates a change of a job, and returns its command without By.
func JobCommand(app cluster.AppName, in api.JobChange) (c command.SetJob, err error) {
	c.App, c.Name = app, in.Name
	if in.Set != nil {
		c.Job, err = manualJob(*in.Set)
	}
	if err != nil {
		return c, err
	}
	return c, in.Name.Validate()
}

func manualJob(in api.SetJob) (*cluster.ManualJob, error) {
	line := strings.TrimSpace(in.Command)
	if line == "" || strings.ContainsRune(line, 0) {
		return nil, cluster.Invalid("job", "the job was not changed").Because("its command is empty or contains a NUL byte")
	}
	job := cluster.Job{Cron: strings.TrimSpace(in.Cron), Timezone: cmp.Or(in.Timezone, "UTC"), MissedFires: cluster.MissedFiresOne,
		Concurrency: cmp.Or(in.Concurrency, cluster.ConcurrencyForbid), Timeout: cmp.Or(in.Timeout, cluster.DefaultJobTimeout)}
	if job.Cron == "" {
		return nil, cluster.Invalid("schedule", "the job has no schedule").WithHint(`write it like "30 2 * * *" or "@daily"`)
	}
	if err := job.Validate(); err != nil {
		return nil, err
	}
	if _, err := job.Schedule(); err != nil { // a command cannot read the zone database
		return nil, err
	}
	return &cluster.ManualJob{Job: job, Line: line, Command: detect.Argv(line)}, nil
}

// JobWarnings names the volumes that other processes of a release mount, and a job does not.
func JobWarnings(st *cluster.State, r *cluster.Release, job cluster.ProcessType) (warnings cluster.Fixes) {
	seen := MountsOf(st, r.App, []cluster.ProcessType{job})
	for _, m := range MountsOf(st, r.App, slices.Sorted(maps.Keys(r.Processes))) {
		if slices.ContainsFunc(seen, func(x Mount) bool { return x.Path == m.Path || x.Owner == m.Owner && x.Volume == m.Volume }) {
			continue
		}
		fix := cluster.NewFix("to share it", "paas volumes attach %s %s --process %s -a %s", m.Volume, format.ShellQuote(m.Path), job, r.App)
		if r.Declaration != nil {
			fix = cluster.Fix{Text: "to share it, make the job a service of the Compose file"}
		}
		seen, warnings = append(seen, m), append(warnings, fix.After("job %s does not see volume %s at %s", job, m.Volume, m.Path))
	}
	return warnings
}

// changedJobWarnings returns the JobWarnings of the jobs that are new, or have another command.
func changedJobWarnings(was, now side) (warnings cluster.Fixes) {
	for _, t := range slices.Sorted(maps.Keys(now.release.Processes)) {
		old, p := was.release.Processes[t], now.release.Processes[t]
		if p.Job != nil && (old.Job == nil || !slices.Equal(old.Command, p.Command)) {
			warnings = append(warnings, JobWarnings(now.state, now.release, t)...)
		}
	}
	return warnings
}
