// Package logline declares the log lines that nodes send, and the filters that search them. Logs are not part of the
// cluster's state; package telemetry stores them.
package logline
