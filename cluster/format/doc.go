// Package format formats sizes, durations, times and text for the CLI, the dashboard, the server and builds.
package format
