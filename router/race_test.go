//go:build race

package router

// raceDetector reports whether the race detector is on. It makes sync.Pool drop items, so allocations cannot be measured.
const raceDetector = true
