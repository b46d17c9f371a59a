// Package alerts has the pages for alerts, their rules and notification channels.
package alerts
