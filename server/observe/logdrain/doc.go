// Package logdrain sends logs to external servers as syslog, NDJSON, OTLP or Loki pushes, and metrics as Prometheus remote
// writes.
//
// A Pump queues the lines of one drain in bounded memory and delivers them in order. Each line is delivered once,
// unless the target's response is lost. Adding lines never blocks. The package stores nothing on disk, and its errors
// contain no secrets of a target.
package logdrain
