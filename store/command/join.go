package command

import (
	"bytes"
	"fmt"
	"strings"
	"time"

	"paas/cluster"
)

// joinKept is how long a join string is remembered after its end: whoever comes
// with it late is told that it has expired, and a host that never saw the answer
// gets it again.
const joinKept = 24 * time.Hour

// CreateJoin stores the hash of a join string's secret.
type CreateJoin struct {
	By
	Join cluster.Join
}

func (c CreateJoin) apply(d *cluster.Draft) (Outcome, error) {
	j := c.Join
	if err := j.Validate(); err != nil {
		return Outcome{}, err
	}
	if _, err := d.State().Join(j.ID); err == nil {
		return Outcome{}, cluster.Conflict("join_exists", "join token %s already exists", j.ID)
	}
	if !j.ExpiresAt.After(c.At) {
		return Outcome{}, cluster.Invalid("expires_at", "the join token's expiry time is in the past")
	}
	pruneMembership(c.By, d)
	j.CreatedAt, j.CreatedBy, j.Key, j.UsedAt, j.Node = c.At, c.Actor, nil, time.Time{}, ""
	d.PutJoin(j)
	c.record(d, cluster.Event{Action: "join.created", Target: string(j.ID)}, j.ID, joiner(j.Server))
	return Outcome{}, nil
}

// joiner names what a host becomes, with its article.
func joiner(server bool) string {
	if server {
		return "a server"
	}
	return "an agent"
}

// RedeemJoin uses up a join string and makes the host a node: Outcome.Node. The
// same key may come again and gets the same node; KindUnauthenticated for any
// other. Node.Server is the role that the host asks for; it must be the string's.
type RedeemJoin struct {
	By
	ID   cluster.TokenID
	Key  []byte // SHA-256 of the host's public key
	Node cluster.Node
}

// The host's record is made with the same command that uses up the string: there is
// no moment in which one is there without the other.
func (c RedeemJoin) apply(d *cluster.Draft) (Outcome, error) {
	s := d.State()
	j, err := c.redeemable(s)
	if err != nil {
		return Outcome{}, err
	}
	if j.Used() {
		return Outcome{Node: j.Node}, errUnchanged // the answer was lost: it is given again
	}
	n := c.Node
	if err := n.Validate(); err != nil {
		return Outcome{}, err
	}
	if _, err := s.Node(n.ID); err == nil || s.WasRemoved(n.ID) {
		return Outcome{}, cluster.Conflict("node_exists", "node %s already exists", n.ID)
	}
	n.State, n.StateAt, n.CreatedAt, n.Cordoned, n.Draining, n.OperatorLabels = cluster.NodeUnknown, c.At, c.At, false, false, nil
	used := *j
	used.Key, used.UsedAt, used.Node = bytes.Clone(c.Key), c.At, n.ID
	pruneMembership(c.By, d)
	d.PutJoin(used)
	d.PutNode(n)
	c.record(d, cluster.Event{Action: "node.joined/token", Target: string(n.ID)},
		n.Name, n.Zone, joiner(n.Server), j.ID)
	return Outcome{Node: n.ID}, nil
}

// redeemable is the join string, if the host with c.Key may join with it.
func (c RedeemJoin) redeemable(s *cluster.State) (*cluster.Join, error) {
	again := cluster.NewFix("create a new one on a server", "paas join create")
	refused := cluster.Errorf(cluster.KindUnauthenticated, "join", "the join token is not valid")
	j, err := s.Join(c.ID)
	switch {
	case len(c.Key) != 32:
		return nil, cluster.Invalid("key", "the host's key is missing")
	case err != nil:
		return nil, refused.Because("it is unknown, revoked or expired").WithFixes(again)
	case j.Server != c.Node.Server:
		return nil, cluster.Errorf(cluster.KindForbidden, "join_role", "the host cannot join as %s", joiner(c.Node.Server)).
			Because("the join token is for %s", joiner(j.Server)).
			WithFixes(cluster.NewFix("create one for a server", "paas join create --role server"),
				cluster.NewFix("or for an agent", "paas join create --role agent"))
	case j.Used() && !bytes.Equal(j.Key, c.Key):
		return nil, refused.Because("it is single-use, and another host used it at %s", j.UsedAt.UTC().Format(time.RFC3339)).WithFixes(again)
	case j.Used() && s.WasRemoved(j.Node):
		return nil, refused.Because("this host already joined with it and was then removed from the cluster").WithFixes(again)
	case !j.Used() && !j.ExpiresAt.After(c.At):
		return nil, refused.Because("it expired at %s", j.ExpiresAt.UTC().Format(time.RFC3339)).WithFixes(again)
	}
	return j, nil
}

// RevokeJoin makes a join string good for nothing. A host that joined with it stays.
type RevokeJoin struct {
	By
	ID cluster.TokenID
}

func (c RevokeJoin) apply(d *cluster.Draft) (Outcome, error) {
	j, err := d.State().Join(c.ID)
	if err != nil {
		return Outcome{}, err
	}
	d.RemoveJoin(j.ID)
	c.record(d, cluster.Event{Action: "join.revoked", Target: string(j.ID)}, j.ID)
	return Outcome{}, nil
}

// pruneMembership removes expired join tokens and expired records of removed nodes.
func pruneMembership(b By, d *cluster.Draft) {
	s := d.State()
	for j := range s.Joins() {
		if j.ExpiresAt.Add(joinKept).Before(b.At) {
			d.RemoveJoin(j.ID)
		}
	}
	for r := range s.Removed() {
		if !r.Until.IsZero() && r.Until.Before(b.At) {
			d.ForgetRemoved(r.Node)
		}
	}
}

// RemoveNode ends a node's membership: its record goes, and its certificate is
// refused from then on. It is refused for a node that runs something, unless the
// node is down or Force is set, and while it has data of volumes unless Force is set:
// its replicas are then replaced elsewhere, but for those whose volume is there.
type RemoveNode struct {
	By
	ID cluster.NodeID
	// Until is when no certificate of the node can be valid any more.
	Until time.Time
	Force bool
}

func (c RemoveNode) apply(d *cluster.Draft) (Outcome, error) {
	s := d.State()
	n, err := s.Node(c.ID)
	if err != nil {
		return Outcome{}, err
	}
	if n.Server && !anotherServer(s, n.ID) {
		return Outcome{}, cluster.Conflict("last_server", "node %s cannot be removed", n.Name).Because("it is the only server of the cluster")
	}
	if err := c.busy(s, n); err != nil {
		return Outcome{}, err
	}
	if err := c.dataBehind(s, n); err != nil {
		return Outcome{}, err
	}
	pruneMembership(c.By, d)
	d.RemoveNode(n.ID)
	d.PutRemoved(cluster.Removed{Node: n.ID, Name: n.Name, At: c.At, Until: c.Until})
	c.event(d, cluster.Event{Action: "node.removed", Target: string(n.ID), Text: fmt.Sprintf("node %s removed", n.Name)})
	return Outcome{Node: n.ID}, nil
}

// busy refuses to end what runs on a node that is up. What has a volume does not leave
// by a drain: it has to lose that first.
func (c RemoveNode) busy(s *cluster.State, n *cluster.Node) error {
	if n.State == cluster.NodeDown || c.Force {
		return nil
	}
	live := 0
	var held []string
	for _, a := range s.AllocationsOn(n.ID) {
		if !a.Live() {
			continue
		}
		live++
		if len(a.Mounts) > 0 {
			held = append(held, s.EvacuationAdvice(s.MountedVolume(a)))
		}
	}
	if live == 0 {
		return nil
	}
	fixes := cluster.Fixes{cluster.NewFix("drain it first", "paas nodes drain %s --watch", n.Name)}
	if len(held) > 0 {
		fixes = cluster.Fixes{{Text: "move the replicas that have a volume:\n" + strings.Join(held, "\n")}}
		if len(held) < live {
			fixes = append(fixes, cluster.NewFix("drain the others", "paas nodes drain %s --watch", n.Name))
		}
		fixes = fixes.Or(cluster.NewFix("remove it anyway and lose them", "paas nodes remove %s --force", n.Name))
	}
	what := "1 replica"
	if live > 1 {
		what = fmt.Sprintf("%d replicas", live)
	}
	return cluster.Conflict("node_busy", "node %s cannot be removed yet", n.Name).Because("it is running %s", what).WithFixes(fixes...)
}

// dataBehind refuses to leave data of volumes behind by accident: nobody in the
// cluster reaches it any more. Nothing of it is removed, with Force either.
func (c RemoveNode) dataBehind(s *cluster.State, n *cluster.Node) error {
	if c.Force {
		return nil
	}
	var names, held []string
	for v := range s.Volumes() {
		if v.Node != n.ID || !v.Written || v.Destroyed {
			continue
		}
		names = append(names, fmt.Sprintf("%s of app %s", v.Name, v.App))
		if v.Attached() {
			held = append(held, s.EvacuationAdvice(v))
		}
	}
	if len(names) == 0 {
		return nil
	}
	fixes := cluster.Fixes{cluster.NewFix("back up the data you need, then force the removal; the data stays on its disk",
		"paas nodes remove %s --force", n.Name)}
	if len(held) > 0 {
		fixes = append(fixes, cluster.Fix{Text: "to run its replicas elsewhere:\n" + strings.Join(held, "\n")})
	}
	return cluster.Conflict("node_volumes", "node %s cannot be removed yet", n.Name).
		Because("it holds volume %s, which would become unreachable", strings.Join(names, ", ")).WithFixes(fixes...)
}

// anotherServer reports whether there is a server other than that of ID id.
func anotherServer(s *cluster.State, id cluster.NodeID) bool {
	for n := range s.Nodes() {
		if n.Server && n.ID != id {
			return true
		}
	}
	return false
}
