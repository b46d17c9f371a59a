package mesh

import (
	"cmp"

	"paas/cluster"
	"paas/cluster/routeset"
)

// Encoder encodes the desired state for one session. It sends each set as its difference from the previous one, or in
// full if the agent is of a version that accepts nothing else.
type Encoder struct {
	deltas       bool
	paths        bool   // the router can route by path
	rosterDigest []byte // of the roster that the agent had at the start
	rosters      *rosterCache
	sent         Desired
}

// NewEncoder returns the Encoder for a session that began with hello.
func (s *SessionServer) NewEncoder(hello *Hello) *Encoder {
	return &Encoder{deltas: hello.Deltas, rosterDigest: hello.RosterDigest, rosters: &s.rosters,
		paths: hello.Node.Supports(cluster.LevelRouting)}
}

// Sent returns the indexes of the sets that were encoded last.
func (e *Encoder) Sent() (has Indexes) {
	if e.sent.Assignments != nil {
		has.Assignments = e.sent.Assignments.Index
	}
	if e.sent.Routes != nil {
		has.Routes = e.sent.Routes.Index
	}
	if e.sent.Roster != nil {
		has.Roster = e.sent.Roster.Index
	}
	return has
}

// Encode returns the messages for the parts of d that are set. The caller must send all of them, in order.
func (e *Encoder) Encode(d Desired) (encoded [][]byte, err error) {
	if d.Roster != nil { // first: the others may name hosts that it introduces
		body, err := e.encodeRoster(d.Roster)
		if err != nil {
			return nil, err
		}
		encoded, e.sent.Roster = append(encoded, body), d.Roster
	}
	var messages []message
	if d.Assignments != nil {
		messages, e.sent.Assignments = append(messages, e.assignments(d.Assignments)), d.Assignments
	}
	if d.Routes != nil {
		if !e.paths {
			d.Routes = new(d.Routes.WithoutPaths())
		}
		messages, e.sent.Routes = append(messages, e.routes(d.Routes)), d.Routes
	}
	for _, m := range messages {
		body, err := Marshal(m)
		if err != nil {
			return nil, err
		}
		encoded = append(encoded, body)
	}
	return encoded, nil
}

func (e *Encoder) assignments(set *AssignmentSet) message {
	if !e.deltas || e.sent.Assignments == nil {
		return message{Assignments: set}
	}
	return message{AssignmentsDelta: diffAssignments(e.sent.Assignments, set)}
}

func (e *Encoder) routes(set *routeset.Set) message {
	if !e.deltas {
		return message{Routes: set.Table()}
	}
	return message{RoutesDelta: set.DeltaFrom(*cmp.Or(e.sent.Routes, &routeset.Set{}))}
}

func (e *Encoder) encodeRoster(r *cluster.Roster) ([]byte, error) {
	switch {
	case e.deltas && e.sent.Roster != nil:
		return e.rosters.delta(e.sent.Roster, r)
	case e.deltas && e.rosters.hasDigest(r, e.rosterDigest):
		return Marshal(message{RosterDelta: &rosterDelta{Index: r.Index, Removed: r.Removed}})
	}
	return e.rosters.full(r)
}

// Decoder rebuilds full sets from the messages of one Encoder. The zero Decoder has received nothing.
type Decoder struct {
	assignments *AssignmentSet
	routes      routeset.Set
	roster      *cluster.Roster
}

// Decode returns the sets that an encoded message changes.
func (c *Decoder) Decode(body []byte) (Desired, error) {
	var m message
	if err := Unmarshal(body, &m); err != nil {
		return Desired{}, err
	}
	return c.apply(&m)
}

func (c *Decoder) apply(m *message) (d Desired, err error) {
	d.Assignments, d.Roster = m.Assignments, m.Roster
	switch {
	case m.AssignmentsDelta != nil:
		d.Assignments, err = m.AssignmentsDelta.apply(c.assignments)
	case m.RosterDelta != nil:
		d.Roster, err = m.RosterDelta.apply(c.roster)
	case m.RoutesDelta != nil:
		c.routes, err = c.routes.Apply(m.RoutesDelta)
		d.Routes = new(c.routes)
	case m.Routes != nil:
		c.routes = routeset.FromTable(m.Routes)
		d.Routes = new(c.routes)
	}
	c.assignments, c.roster = cmp.Or(d.Assignments, c.assignments), cmp.Or(d.Roster, c.roster)
	return d, err
}
