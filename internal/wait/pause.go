package wait

import (
	"sync"
	"time"
)

// PauseDetector notices that the process did not run for a while, for example because its VM was paused. It is safe for
// concurrent use.
type PauseDetector struct {
	minPause time.Duration

	mu       sync.Mutex
	lastTick time.Time
	resumed  time.Time
}

// NewPauseDetector returns a detector that counts a gap of minPause between two readings of the clock as a pause.
func NewPauseDetector(minPause time.Duration) *PauseDetector {
	return &PauseDetector{minPause: minPause}
}

// Run reads the clock 4 times per minPause until done is closed.
func (d *PauseDetector) Run(done <-chan struct{}) {
	for {
		select {
		case <-done:
			return
		case <-Tick(d.minPause / 4):
			d.LastResume()
		}
	}
}

// LastResume returns the end of the latest pause, or the zero time. It reads the clock itself, because its caller
// may be the first goroutine to run after a pause. A forward step of the wall clock also counts as a pause: only that
// clock advances while a machine is suspended.
func (d *PauseDetector) LastResume() time.Time {
	d.mu.Lock()
	defer d.mu.Unlock()
	now := time.Now()
	gap := max(now.Sub(d.lastTick), now.Round(0).Sub(d.lastTick.Round(0)))
	if gap >= d.minPause && !d.lastTick.IsZero() {
		d.resumed = now
	}
	d.lastTick = now
	return d.resumed
}
