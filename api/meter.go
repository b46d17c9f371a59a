package api

import (
	"fmt"
	"sync"
	"time"

	"paas/cluster/format"
)

const (
	meterEvery = time.Second
	// meterMemory is about the time over which the rate is averaged.
	meterMemory = 20 * time.Second
)

// Meter counts the bytes of a transfer, and reports them with their rate and the remaining time, at most once a second. It is
// safe for concurrent use.
type Meter struct {
	report func(Progress)

	mu                sync.Mutex
	total, done, seen int64 // seen is done at the last report
	began, reported   time.Time
	rate              float64 // bytes per second
}

// NewMeter returns a Meter that sends ProgressWaiting to report. A total of 0 means that it is unknown.
func NewMeter(totalBytes int64, report func(Progress)) *Meter {
	return &Meter{report: report, total: totalBytes, began: time.Now(), reported: time.Now()}
}

// Expect sets the number of bytes that are still to come.
func (m *Meter) Expect(remainingBytes int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.total = m.done + remainingBytes
}

// Write counts p.
func (m *Meter) Write(p []byte) (int, error) {
	m.Add(int64(len(p)))
	return len(p), nil
}

// Add counts n bytes.
func (m *Meter) Add(n int64) {
	if m.count(n) {
		m.report(Progress{At: time.Now().UTC(), Kind: ProgressWaiting, Text: m.String()})
	}
}

func (m *Meter) count(n int64) (due bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.done += n
	now := time.Now()
	passed := now.Sub(m.reported)
	if passed < meterEvery {
		return false
	}
	weight := min(1, passed.Seconds()/min(now.Sub(m.began), meterMemory).Seconds())
	m.rate += weight * (float64(m.done-m.seen)/passed.Seconds() - m.rate)
	m.reported, m.seen = now, m.done
	return true
}

// String returns a text such as "30 MiB of 90 MiB, 10 MiB/s, 6s left". It omits a total that has been exceeded.
func (m *Meter) String() string {
	m.mu.Lock()
	defer m.mu.Unlock()
	text := format.Bytes(m.done)
	if m.total > m.done {
		text += " of " + format.Bytes(m.total)
	}
	if m.rate < 1 {
		return text
	}
	text += fmt.Sprintf(", %s/s", format.Bytes(int64(m.rate)))
	if left := float64(m.total-m.done) / m.rate; left > 0 && left < (100*time.Hour).Seconds() {
		text += fmt.Sprintf(", %s left", format.Duration(time.Duration(max(1, left))*time.Second))
	}
	return text
}
