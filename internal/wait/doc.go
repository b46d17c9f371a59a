// Package wait has the small tools of level-triggered loops: sleeping, backing off, waking another goroutine,
// detecting pauses and draining operations.
package wait
