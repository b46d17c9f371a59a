// Package telemetry runs the process that stores metrics and logs, and is its client.
//
// The databases run in a separate process (package stores, the command "telemetry"), because they exit when a disk
// fails, and because a heavy query may need more memory than the control plane can spare. The server writes to it and
// queries it, and keeps working without it.
package telemetry
