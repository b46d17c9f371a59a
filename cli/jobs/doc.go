// Package jobs has the commands for scheduled jobs.
package jobs
