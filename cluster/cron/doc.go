// Package cron parses and evaluates the five-field time expressions of crontab(5), in UTC. It reads no clock.
package cron
