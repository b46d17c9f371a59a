package cluster

// Sequence returns the last number used in an ID.
func (s *State) Sequence() uint64 { return s.sequence }

// SkipSequence makes NextSequence continue above n.
func (d *Draft) SkipSequence(n uint64) { d.s.sequence = max(d.s.sequence, n) }
