// Package jobs has the pages for cron jobs and one-off jobs.
package jobs
