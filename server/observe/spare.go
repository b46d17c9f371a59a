package observe

import (
	"errors"
	"time"

	"paas/telemetry"
)

// handleWriteError arranges to recover lines that the local stores rejected with a temporary error. Another server has
// or will have the lines.
func (m *collector) handleWriteError(lines []byte, err error) {
	switch {
	case errors.Is(err, telemetry.ErrDown):
		m.bufferLines(lines)
	case errors.Is(err, telemetry.ErrFull): // this may last, so copy the lines from a peer later
		m.mu.Lock()
		defer m.mu.Unlock()
		m.markDropping()
	}
}

// bufferLines keeps lines in memory until the stores are available again.
func (m *collector) bufferLines(lines []byte) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.spareSize+len(lines) > maxSpareBytes {
		m.markDropping()
		return
	}
	m.spare, m.spareSize = append(m.spare, lines), m.spareSize+len(lines)
}

// markDropping records that lines are being dropped from now on. The caller holds mu.
func (m *collector) markDropping() {
	if m.droppingSince == 0 {
		m.droppingSince = time.Now().Add(-replicateTimeout).UnixMilli() // include the lines in flight
	}
}

// recordDropped records the period of dropped lines as a gap. Any part too old for a gap becomes missing history.
func (m *collector) recordDropped() {
	m.mu.Lock()
	from, now := m.droppingSince, time.Now()
	m.droppingSince = 0
	m.mu.Unlock()
	if from == 0 {
		return
	}
	if oldest := now.Add(-fillLimit).UnixMilli(); from < oldest {
		if err := m.recordMissingHistory(from, oldest); err != nil {
			m.Log.Warn("lines of the time in which nothing could be stored are not copied", "err", err)
		}
		from = oldest
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.addGap(gap{from: from, to: now.UnixMilli(), lines: true})
}
