package command

import (
	"fmt"
	"slices"
	"strings"

	"paas/cluster"
)

// PlanRestart records that the process of a node is about to restart. It has no effect on a node that is not up.
type PlanRestart struct {
	By
	ID      cluster.NodeID
	Process string
}

func (c PlanRestart) apply(d *cluster.Draft) (Outcome, error) {
	found, err := d.State().Node(c.ID)
	if err != nil {
		return Outcome{}, err
	}
	if found.State != cluster.NodeUp || found.Restart != nil && found.Restart.Process == c.Process {
		return Outcome{}, errUnchanged
	}
	n := *found
	n.Restart = &cluster.PlannedRestart{Process: c.Process, Until: c.At.Add(cluster.RestartTime)}
	d.PutNode(n)
	c.event(d, cluster.Event{Action: "node.restarting", Target: string(n.ID), Text: fmt.Sprintf("node %s is restarting", n.Name)})
	return Outcome{}, nil
}

// EndRestart removes the restart that Process has planned.
type EndRestart struct {
	By
	ID      cluster.NodeID
	Process string
}

func (c EndRestart) apply(d *cluster.Draft) (Outcome, error) {
	found, err := d.State().Node(c.ID)
	if err != nil || found.Restart == nil || found.Restart.Process != c.Process {
		return Outcome{}, errUnchanged
	}
	n := *found
	n.Restart = nil
	d.PutNode(n)
	return Outcome{}, nil
}

// BeginRollingUpgrade starts an upgrade of all nodes. It is refused while another one is active.
type BeginRollingUpgrade struct {
	By
	ID, Version     string
	Sums, Signature string
}

func (c BeginRollingUpgrade) apply(d *cluster.Draft) (Outcome, error) {
	if c.ID == "" || c.Sums == "" || c.Signature == "" {
		return Outcome{}, cluster.Invalid("cluster_upgrade", "the upgrade has no ID or no signed release")
	}
	if err := cluster.ValidateLine("version", c.Version); err != nil {
		return Outcome{}, err
	}
	if err := CheckNoUpgrade(d.State()); err != nil {
		return Outcome{}, err
	}
	d.PutRollingUpgrade(&cluster.RollingUpgrade{ID: c.ID, Version: c.Version, Phase: cluster.RollingPreparing,
		Sums: c.Sums, Signature: c.Signature, StartedAt: c.At, StartedBy: c.Actor})
	c.event(d, cluster.Event{Action: "cluster.upgrade.started", Target: c.Version, Text: "upgrade to " + c.Version + " started"})
	return Outcome{}, nil
}

// CheckNoUpgrade returns a KindConflict error if an upgrade is active.
func CheckNoUpgrade(s *cluster.State) error {
	if u := s.RollingUpgrade(); u.Active() {
		return cluster.Conflict("cluster_upgrade", "the cluster is already being upgraded to %s", u.Version).
			WithFixes(cluster.NewFix("follow it", "paas cluster upgrade --status"),
				cluster.NewFix("or stop it", "paas cluster upgrade --cancel"))
	}
	return nil
}

// MoveRollingUpgrade records the leader's next step: the nodes that restart now, or the end. It is refused unless the
// upgrade with the ID is active, and it starts no further nodes after a cancellation.
type MoveRollingUpgrade struct {
	By
	ID      string
	Phase   cluster.RollingPhase
	Nodes   []cluster.NodeID // with RollingRestarting
	Failure string           // with RollingFailed
}

func (c MoveRollingUpgrade) apply(d *cluster.Draft) (Outcome, error) {
	found := d.State().RollingUpgrade()
	if !found.Active() || found.ID != c.ID || found.Cancelling && len(c.Nodes) > 0 {
		return Outcome{}, cluster.Conflict("cluster_upgrade", "the upgrade has ended or was cancelled")
	}
	u := cluster.RollingUpgrade{ID: found.ID, Version: found.Version, Phase: c.Phase, StartedAt: found.StartedAt,
		StartedBy: found.StartedBy, EndedAt: c.At}
	event := cluster.Event{Action: "cluster.upgrade." + string(c.Phase), Target: u.Version}
	switch c.Phase {
	case cluster.RollingRestarting:
		u = *found
		u.Phase, u.Current, u.Deadline = c.Phase, slices.Clone(c.Nodes), c.At.Add(cluster.NodeUpgradeTime)
		d.PutRollingUpgrade(&u)
		return Outcome{}, nil // each node has an event of its own
	case cluster.RollingDone:
		event.Text = "upgrade to " + u.Version + " finished" + skippedNodes(d.State(), u.Version)
	case cluster.RollingFailed:
		u.Failure, event.Text = c.Failure, "upgrade to "+u.Version+" failed: "+c.Failure
	case cluster.RollingCancelled:
		event.Text = "upgrade to " + u.Version + " stopped"
	default:
		return Outcome{}, cluster.Invalid("cluster_upgrade", "an upgrade cannot enter the phase %.40q", c.Phase)
	}
	d.PutRollingUpgrade(&u)
	c.event(d, event)
	return Outcome{}, nil
}

// skippedNodes returns a clause that names the nodes without version, or "".
func skippedNodes(s *cluster.State, version string) string {
	var names []string
	for n := range s.Nodes() {
		if n.Version != version {
			names = append(names, n.Name)
		}
	}
	if names == nil {
		return ""
	}
	slices.Sort(names)
	return fmt.Sprintf("; skipped because they are down: %.200s", strings.Join(names, ", "))
}

// CancelRollingUpgrade asks the leader to stop the active upgrade after the current nodes.
type CancelRollingUpgrade struct{ By }

func (c CancelRollingUpgrade) apply(d *cluster.Draft) (Outcome, error) {
	found := d.State().RollingUpgrade()
	if !found.Active() {
		return Outcome{}, cluster.Conflict("cluster_upgrade", "no upgrade is in progress").
			WithFix("see the last one", "paas cluster upgrade --status")
	}
	if found.Cancelling {
		return Outcome{}, errUnchanged
	}
	u := *found
	u.Cancelling = true
	d.PutRollingUpgrade(&u)
	c.event(d, cluster.Event{Action: "cluster.upgrade.cancelling", Target: u.Version,
		Text: "upgrade to " + u.Version + " cancelled; nodes that are restarting will finish"})
	return Outcome{}, nil
}
