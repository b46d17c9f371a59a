package observe

import (
	"errors"
	"time"

	"paas/telemetry"
)

// notStored remembers lines that this server's stores did not take for a reason that passes, and
// that another server has or will have. err is what the stores said.
func (m *measurements) notStored(lines []byte, err error) {
	switch {
	case errors.Is(err, telemetry.ErrDown):
		m.putAside(lines)
	case errors.Is(err, telemetry.ErrFull): // that may last: they are copied from the other server then
		m.mu.Lock()
		defer m.mu.Unlock()
		m.leaveOut()
	}
}

// putAside keeps lines until the stores answer again.
func (m *measurements) putAside(lines []byte) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.spareSize+len(lines) > maxSpare {
		m.leaveOut()
		return
	}
	m.spare, m.spareSize = append(m.spare, lines), m.spareSize+len(lines)
}

// leaveOut notes that lines are missing from now on. The caller holds mu.
func (m *measurements) leaveOut() {
	if m.unkept == 0 {
		m.unkept = time.Now().Add(-handTime).UnixMilli() // they were on their way
	}
}

// missUnkept notes the time of lines that were left out as a gap, and as history what is too old for
// one.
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
