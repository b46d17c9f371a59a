// Package jobs serves the API and the metrics of cron jobs. The scheduler starts their runs; see scheduler/DESIGN.md.
package jobs
