// Package wait has the small tools of level-triggered loops: sleeping, backing off and waking another goroutine.
package wait
