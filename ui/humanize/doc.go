// Package humanize formats numbers, durations and errors for the dashboard.
package humanize
