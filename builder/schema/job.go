package schema

// Schedule returns the keys of [process.TYPE.schedule].
func Schedule() []Key {
	return []Key{
		{Name: "cron", Field: "Cron", Type: String, Example: `"30 2 * * *"`,
			Doc: "A cron expression with 5 fields, @hourly, @daily, @weekly, @monthly, @yearly or an interval such as @every 10m."},
		{Name: "timezone", Field: "Timezone", Type: String, Example: `"Europe/Berlin"`, Default: "UTC",
			Doc: "The IANA time zone of the expression."},
		{Name: "concurrency", Field: "Concurrency", Type: String, Example: `"queue"`, Default: "forbid",
			Values: []string{"forbid", "queue", "allow", "replace"},
			Doc:    "If the job is due while it runs: skip that time, wait, overlap up to 10 runs, or stop the old run."},
		{Name: "missed_fires", Field: "MissedFires", Type: String, Example: `"skip"`, Default: "one",
			Values: []string{"one", "skip"},
			Doc:    "After an outage: run once for all missed times, or skip a run that is 5 minutes late."},
	}
}
