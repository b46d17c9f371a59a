package command

import (
	"errors"
	"time"

	"paas/cluster"
)

// A Command is one change of the state: plain data, applied deterministically on
// every server. Clock readings and random IDs are its fields, stamped by the
// proposer. What apply refuses comes back from Propose as a *cluster.Error and
// has changed nothing.
type Command interface {
	// apply writes to d. It must not read clocks, random numbers or maps in map
	// order, must not block, and must leave nothing half done when it returns an
	// error: the draft is then thrown away.
	apply(d *cluster.Draft) (Outcome, error)
	// by says who proposed it; commands get it by embedding By.
	by() By
}

// Outcome names what a command made. Fields that do not apply are zero.
type Outcome struct {
	// Index is the state's index after the command: the command's own, or the older
	// one if there was nothing to change.
	Index      uint64
	Release    cluster.ReleaseVersion
	Deployment cluster.DeploymentID
	Build      cluster.BuildID
	Node       cluster.NodeID
	// Rejected lists placements of a plan that no longer fitted.
	Rejected int
}

// By says who changes something, and when, by the proposer's clock in UTC.
type By struct {
	Actor string    `json:"actor"`
	At    time.Time `json:"at"`
	// Source and Request are of cluster.Event. Commands have them from the feature level
	// cluster.LevelPeople on.
	Source  string `json:"source,omitempty"`
	Request string `json:"request,omitempty"`
}

// errUnchanged is returned by a command's apply that has nothing to change. The
// proposer sees success; the state and its index stay as they were, so that
// nobody wakes up for it.
var errUnchanged = errors.New("nothing to change")

// Apply returns the state after c is applied to s at the given log index. It returns s itself if c is rejected or
// changes nothing. The same arguments always give the same result.
func Apply(s *cluster.State, index uint64, c Command) (*cluster.State, Outcome, error) {
	if err := admit(s, c); err != nil {
		return s, Outcome{}, err
	}
	d := s.Draft(index)
	out, err := c.apply(d)
	switch {
	case errors.Is(err, errUnchanged):
		out.Index = s.Index()
		return s, out, nil
	case err != nil:
		return s, Outcome{}, err
	}
	out.Index = index
	return d.State(), out, nil
}

// admit checks what holds for every command.
func admit(s *cluster.State, c Command) error {
	if at := c.by().At; at.IsZero() || at.Year() > 9999 {
		return cluster.Invalid("at", "the change has no valid time")
	}
	if _, first := c.(Bootstrap); !first && !s.Bootstrapped() {
		return cluster.Conflict("no_cluster", "there is no cluster yet").WithHint("start one with: paas server")
	}
	return nil
}

// by returns the command's author: every command embeds one.
func (b By) by() By { return b }

// event records in the audit that b did action. Servers of the first version stop at
// fields that they do not know.
func (b By) event(d *cluster.Draft, e cluster.Event) {
	e.Actor = b.Actor
	e.Text = oneLine(e.Text)
	e.Before, e.After, e.Source, e.Request = oneLine(e.Before), oneLine(e.After), oneLine(b.Source), oneLine(b.Request)
	if d.State().Settings().FeatureLevel < cluster.LevelPeople {
		e.Before, e.After, e.Source, e.Request = "", "", "", ""
	}
	d.Event(b.At, e)
}

// Bootstrap makes a cluster out of nothing. It is refused when there is one.
type Bootstrap struct {
	By
	Settings cluster.Settings
}

func (c Bootstrap) apply(d *cluster.Draft) (Outcome, error) {
	if d.State().Bootstrapped() {
		return Outcome{}, cluster.Conflict("cluster_exists", "there is a cluster already")
	}
	s := c.Settings
	if err := s.ID.Validate(); err != nil {
		return Outcome{}, err
	}
	if err := cluster.ValidateDomain(s.Domain); err != nil {
		return Outcome{}, err
	}
	if s.CreatedAt.IsZero() {
		s.CreatedAt = c.At
	}
	d.PutSettings(s)
	c.event(d, cluster.Event{Action: "cluster.created", Target: string(s.ID), Text: "cluster created; apps live under " + string(s.Domain)})
	return Outcome{}, nil
}
