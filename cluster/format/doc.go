// Package format formats values for messages of the CLI, the dashboard, the server and builds.
package format
