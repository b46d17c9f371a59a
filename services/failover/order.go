package failover

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"paas/cluster"
)

// Role is the behaviour that an order requires of a member.
type Role string

// The roles of members.
const (
	Free   Role = "free"   // a primary that needs no lease
	Leased Role = "leased" // a primary that is suspended when its lease expires
	Follow Role = "follow" // a standby that replicates
	Detach Role = "detach" // a standby that does not replicate
	Stop   Role = "stop"
	Recall Role = "recall" // changes nothing, and asks for the last order
)

// Mode is a member's replication mode.
type Mode string

// The modes of replication.
const (
	None  Mode = "none"
	Async Mode = "async"
	Sync  Mode = "sync"
	// Yield makes a standby stop renewing the primary's lease while it keeps replicating.
	Yield Mode = "yield"
)

// Order gives a member its role. A member ignores orders that are older than its last one.
type Order struct {
	Version int64
	Role    Role
	Mode    Mode
	// Copy increases when a standby has to copy all data again.
	Copy int64
	// Lease is the length of the primary's lease.
	Lease time.Duration
	// Seeded makes a primary refuse the order if its volume has never had one.
	Seeded bool
}

// ClockUnit is the unit of a member's clock.
const ClockUnit = 10 * time.Millisecond

// AskClock is the line that asks a member's shell for its clock.
const AskClock = "clock"

// ReadClock parses the response to AskClock.
func ReadClock(response string) (clock int64, err error) {
	_, err = fmt.Sscanf(response, "0 %d", &clock)
	return clock, err
}

// Grant returns the line that renews a primary's lease. The lease starts at a reading of the primary's own clock, so a
// line that arrives late grants less. If its last order has a longer lease than cluster.PairLease, the member adds the
// difference.
func Grant(clock int64) string {
	return fmt.Sprintf("grant %d", clock+int64(cluster.PairLease/ClockUnit))
}

// Grants reports whether the leader renews the primary's lease in a phase.
func Grants(phase cluster.PairPhase) bool {
	return phase == cluster.PairJoining || phase == cluster.PairInSync || phase == cluster.PairSwitching
}

// PrimaryOrder returns the order for the primary of a pair.
func PrimaryOrder(p *cluster.Pair) Order {
	o := Order{Version: p.Version, Role: Free, Mode: Async, Lease: p.LeaseTime(), Seeded: p.IsSeeded()}
	switch p.Phase {
	case cluster.PairUnconfirmed:
		o.Role = Recall
	case cluster.PairJoining, cluster.PairInSync:
		o.Role = Leased
		if p.Sync {
			o.Mode = Sync
		}
	case cluster.PairSwitching, cluster.PairFencing:
		o.Role = Stop
	case cluster.PairEnding:
		o.Mode = None
	}
	return o
}

// StandbyOrder returns the order for the standby of a pair.
func StandbyOrder(p *cluster.Pair) Order {
	o := Order{Version: p.Version, Role: Follow, Mode: None, Copy: p.Copy, Lease: p.LeaseTime()}
	switch p.Phase {
	case cluster.PairUnconfirmed:
		o.Role = Recall
	case cluster.PairSwitching:
		o.Mode = Yield
	case cluster.PairFencing:
		o.Role = Detach
	case cluster.PairPromoting, cluster.PairEnding: // the primary cannot drop a slot that is in use
		o.Role = Stop
	}
	return o
}

// String returns the line that obey.sh reads.
func (o Order) String() string {
	if o.Role == Recall {
		return string(Recall)
	}
	return fmt.Sprintf("order %d %s %d %s %d %t", o.Version, o.Role, o.Copy, o.Mode, o.Lease/ClockUnit, o.Seeded)
}

// State is the condition of a member's database. Primary, Standby and Stopped also confirm the order.
type State string

// The states of members.
const (
	Primary  State = "primary"
	Standby  State = "standby"
	Stopped  State = "stopped"
	Stalled  State = "stalled" // a primary whose commits wait for the standby
	Empty    State = "empty"   // a primary that has lost its data, and has stopped
	Busy     State = "busy"    // it did not respond in time
	Down     State = "down"
	Recalled State = "recalled" // it has only named its last order
)

// Status is a member's response to an order.
type Status struct {
	State State
	// Position counts the bytes of the log that the member has. A standby has all data of a stopped primary when it
	// reaches the primary's position. -1 means that the primary did not stop cleanly.
	Position int64
	// Followed is set for a primary whose standby keeps up, and whose commits wait for it if they should.
	Followed bool
	// System identifies the database that the data descends from; "" if its kind has no identifier.
	System string
	// LastCommit is the time of a standby's newest commit; zero if unknown.
	LastCommit time.Time
	// Rejoined is the version at which a former primary found LostCommits commits that only it has.
	Rejoined, LostCommits int64
	// Order is the version of the order that a member has Recalled, and Role the role in it.
	Order int64
	Role  Role
	// Reason explains why a member is Down.
	Reason string
}

// ReadStatus parses the response to an order: an exit code, then "STATE POSITION FOLLOWED [KEY=VALUE...]".
func ReadStatus(response string) Status {
	var s Status
	if _, err := fmt.Sscanf(response, "0 recalled %d %s", &s.Order, &s.Role); err == nil {
		s.State = Recalled
		return s
	}
	code, rest, _ := strings.Cut(strings.TrimSpace(response), " ")
	if code == "124" { // of timeout(1)
		return Status{State: Busy}
	}
	var followed string
	if _, err := fmt.Sscanf(response, "0 %s %d %s", &s.State, &s.Position, &followed); err != nil {
		return Status{State: Down, Reason: rest}
	}
	s.Followed = followed == "yes"
	for field := range strings.FieldsSeq(rest) {
		key, value, _ := strings.Cut(field, "=")
		n, _ := strconv.ParseInt(value, 10, 64) // an empty value means unknown
		switch {
		case key == "system":
			s.System = value
		case key == "commit" && n > 0:
			s.LastCommit = time.Unix(n, 0).UTC()
		case key == "rejoined":
			s.Rejoined = n
		case key == "lost":
			s.LostCommits = n
		}
	}
	return s
}

// hasPosition reports whether s.Position is known.
func (s Status) hasPosition() bool {
	return s.State == Primary || s.State == Standby || s.State == Stopped || s.State == Empty
}
