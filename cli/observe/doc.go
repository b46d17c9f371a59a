// Package observe holds the commands for logs, metrics, events, alerts and log drains.
package observe
