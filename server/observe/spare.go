package observe

import (
	"errors"
	"time"

	"paas/telemetry"
)

// handleWriteError arranges to recover lines that the local stores rejected with a temporary error. Another server has
// or will have the lines.
func (m *measurements) notStored(lines []byte, err error) {
	switch {
	case errors.Is(err, telemetry.ErrDown):
		m.putAside(lines)
	case errors.Is(err, telemetry.ErrFull): // this may last, so copy the lines from a peer later
		m.mu.Lock()
		defer m.mu.Unlock()
		m.leaveOut()
	}
}

// bufferLines keeps lines in memory until the stores are available again.
func (m *measurements) putAside(lines []byte) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.spareSize+len(lines) > maxSpare {
		m.leaveOut()
		return
	}
	m.spare, m.spareSize = append(m.spare, lines), m.spareSize+len(lines)
}

// markDropping records that lines are being dropped from now on. The caller holds mu.
func (m *measurements) leaveOut() {
	if m.unkept == 0 {
		m.unkept = time.Now().Add(-handTime).UnixMilli() // include the lines in flight
	}
}

// recordDropped records the period of dropped lines as a gap. Any part too old for a gap becomes missing history.
func (m *measurements) missUnkept() {
	m.mu.Lock()
	from, now := m.unkept, time.Now()
	m.unkept = 0
	m.mu.Unlock()
	if from == 0 {
		return
	}
	if oldest := now.Add(-fillLimit).UnixMilli(); from < oldest {
		if err := m.lacks(from, oldest); err != nil {
			m.Log.Warn("lines of the time in which nothing could be stored are not copied", "err", err)
		}
		from = oldest
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.miss(gap{from: from, to: now.UnixMilli(), lines: true})
}
