package failover

import "time"

// Disk is the result of the last test write to a member's volume.
type Disk int

// The results of a test write.
const (
	DiskUnknown Disk = iota
	DiskOK
	DiskHung
	DiskFull // or failing in another way that the write reports
)

// Member is the leader's knowledge of one database of a pair. All times are by the leader's clock. Methods return the
// next value and change nothing.
type Member struct {
	// Status is the response to the order of Version.
	Status  Status
	Version int64
	// Position is the last one reported, and Entry the first one at which it was followed under Version.
	Position, Entry int64

	LastResponse time.Time // it responded to an order
	Alive        time.Time // it responded to anything
	Up           time.Time // its database responded
	Followed     time.Time // its standby kept up
	Unfollowed   time.Time // its standby did not
	Moved        time.Time // its position changed
	Granted      time.Time // it may have received a lease

	Disk      Disk
	DiskSince time.Time

	// slow holds, for each longer lease, the last two renewals that called for it. The newer one is first.
	slow [len(leases) - 1][2]time.Time
}

// NewMember assumes that everything happened just now, because another leader may have seen it.
func NewMember(now time.Time) Member {
	return Member{LastResponse: now, Alive: now, Up: now, Followed: now, Unfollowed: now, Moved: now, Granted: now}
}

// Observe returns m after a response to the order of a version.
func (m Member) Observe(s Status, version int64, now time.Time) Member {
	if m.Version != version {
		m.Entry = 0
	}
	if s.Followed && m.Entry == 0 {
		m.Entry = s.Position
	}
	if s.Followed || !s.leads() || !m.Status.leads() { // a primary that returns needs a moment for its standby
		m.Followed = now
	}
	if !s.Followed {
		m.Unfollowed = now
	}
	if s.State != Down && s.State != Busy {
		m.Up = now
	}
	if s.hasPosition() && (s.Position != m.Position || m.Version == 0) {
		m.Position, m.Moved = s.Position, now
	}
	m.Status, m.Version, m.LastResponse, m.Alive = s, version, now, now
	return m
}

func (s Status) leads() bool { return s.State == Primary || s.State == Stalled }

// Granting returns m after it has reported its clock for a lease. Call it before the grant is confirmed and sent.
func (m Member) Granting(now time.Time) Member {
	m.Granted, m.Alive = now, now
	return m
}

// Renewed returns m after a lease renewal, or a round trip in its place, that had the given duration.
func (m Member) Renewed(took time.Duration, now time.Time) Member {
	m.Alive = now
	for i := range m.slow {
		if took >= leases[i]/4 {
			m.slow[i] = [2]time.Time{now, m.slow[i][0]}
		}
	}
	return m
}

// Probed returns m after a test write.
func (m Member) Probed(d Disk, now time.Time) Member {
	if d != m.Disk {
		m.Disk, m.DiskSince = d, now
	}
	return m
}
