package cli

var jobCodes = []codeHelp{
	{"job", "The app's current release has no cron job with this name.", "List the jobs: `paas jobs`"},
	{"schedule", "The schedule of a cron job or of autoscaling is invalid, or the process type cannot be a job.",
		"See the valid values: `paas help paas.toml`"},
	{"job_running", "The job is still running, and its concurrency policy allows no further run.",
		"Wait for the run, or stop the one that the message names: `paas jobs cancel RUN`"},
	{"job_stopped", "The job or its app is stopped.", "Resume it: `paas ps start`"},
	{"job_failed", "The run failed, timed out, was stopped or was lost with its node.", "See its output: `paas logs NAME`"},
	{"run_outdated", "The app or the node changed while the run was being placed. Nothing was started.", "Try again."},
}
