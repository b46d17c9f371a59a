// Package tasks runs long work on the leader, without a client. It knows no feature: each registers its
// control.Operation values in its Part. DESIGN.md explains how a task survives a leader change and is cancelled.
package tasks
