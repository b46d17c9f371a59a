package jobs

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
	"paas/cluster/format"
)

// Verb returns "paas jobs", which includes the commands for one-off jobs.
func Verb(oneOff ...*command.Verb) *command.Verb {
	return &command.Verb{Name: "jobs", Group: command.GroupLook, Summary: "manage cron jobs and one-off jobs", Needs: command.NeedsApp,
		About: "A job comes from paas jobs set, a schedule in paas.toml, or a cron entry in app.json. It never runs twice for\n" +
			"one due time. When clocks go forward, a skipped time runs at the change; when they go back, a repeated\n" +
			"time runs only the first time. A schedule for every hour follows the clock instead.",
		Examples: []string{"paas jobs", "paas jobs run cleanup", "paas jobs history cleanup"},
		Verbs: append([]*command.Verb{
			{Name: "list", Aliases: []string{"ls"}, Summary: "list jobs with their last result and next due time",
				Needs: command.NeedsApp, Examples: []string{"paas jobs list -a blog"}, Run: listJobs},
			{Name: "history", Summary: "show the last 20 results of a job", Args: "NAME", Takes: command.One,
				Needs: command.NeedsApp, Examples: []string{"paas jobs history cleanup -a blog"}, Run: showHistory},
			{Name: "run", Summary: "run a job now", Args: "NAME", Takes: command.One, Needs: command.NeedsApp, Changes: true,
				About: "Waits for the result, and fails unless the run succeeds. The run continues after Ctrl-C. The schedule\n" +
					"is not affected.",
				Flags:    []cli.Flag{&cli.BoolFlag{Name: "detach", Aliases: []string{"d"}, Usage: "do not wait for the result"}},
				Examples: []string{"paas jobs run cleanup -a blog"}, Run: runJob},
			setVerb(), removeVerb(),
		}, oneOff...)}
}

func listJobs(ctx context.Context, in *command.Invocation) error {
	list, err := in.Client.Jobs(ctx, in.App)
	if err != nil {
		return err
	}
	return in.Print(list, func(o *display.Output) {
		if len(list) == 0 {
			o.Notef("No cron jobs. Add a schedule to a process type in paas.toml, or use paas jobs set.\n")
			return
		}
		var rows [][]string
		for _, j := range list {
			last, due, next := "-", "-", dueTime(j.Next)
			if n := len(j.Active); n > 0 {
				j.Last = &j.Active[n-1]
			}
			if j.Last != nil {
				last, due = status(o, j.Last.Status), dueTime(j.Last.Due)
			}
			if j.Stopped {
				next = "stopped"
			}
			rows = append(rows, []string{string(j.Name), format.OneLine(cmp.Or(j.Cron, "manual")), format.OneLine(j.Timezone), last, due, next})
		}
		o.Table([]string{"JOB", "SCHEDULE", "ZONE", "STATUS", "LAST", "NEXT"}, rows)
		for _, j := range list {
			for _, text := range j.Warnings {
				o.Notef("Note: %s\n", format.OneLine(text))
			}
			if j.Problem != "" {
				o.Warnf("%s: %s", j.Name, format.OneLine(j.Problem))
			}
		}
	})
}

func showHistory(ctx context.Context, in *command.Invocation) error {
	job := cluster.ProcessType(in.Arg(0))
	if err := job.Validate(); err != nil {
		return err
	}
	list, err := in.Client.JobRuns(ctx, in.App, job)
	if err != nil {
		return err
	}
	return in.Print(list, func(o *display.Output) {
		if len(list) == 0 {
			o.Notef("Job %s has not run yet.\n", job)
			o.Next(fmt.Sprintf("paas jobs run %s -a %s", job, in.App))
			return
		}
		var rows [][]string
		for _, r := range list {
			name, release, node, took, by := "-", "-", "-", "-", "schedule"
			if r.Instance != "" {
				name, release, node = r.Instance, r.Release.String(), r.NodeName
			}
			if r.Duration > 0 {
				took = format.Elapsed(r.Duration)
			}
			if r.By != "" {
				by = format.OneLine(r.By)
			}
			rows = append(rows, []string{name, dueTime(r.Due), status(o, r.Status), took, release, node, by, o.Cause(r.Excerpt, r.Reason)})
		}
		o.Table([]string{"RUN", "DUE", "STATUS", "DURATION", "RELEASE", "NODE", "BY", "REASON"}, rows)
		explainFailure(o, in.App, list)
	})
}

// explainFailure quotes the output of a job's latest outcome, if that is a failure.
func explainFailure(o *display.Output, app cluster.AppName, runs []api.JobRun) {
	var job cluster.JobState
	for _, r := range runs {
		job.Results = append(job.Results, r.RunResult)
	}
	last := job.LastOutcome()
	if last == nil || !last.Status.Failure() || last.Instance == "" {
		return
	}
	o.Warnf("%s did not succeed: %s", last.Instance, format.OneLine(last.Reason))
	o.NoteExcerpt(last.Excerpt)
	o.Next(fmt.Sprintf("paas logs %s -a %s", last.Instance, app))
}

// dueTime formats t like PAAS_DUE.
func dueTime(t time.Time) string {
	if t.IsZero() {
		return "-"
	}
	return t.UTC().Format(time.RFC3339)
}

func status(o *display.Output, s cluster.RunStatus) string {
	switch {
	case s == cluster.RunSucceeded:
		return o.State(display.Good, string(s))
	case s.Failure():
		return o.State(display.Bad, string(s))
	}
	return format.OneLine(string(s))
}
