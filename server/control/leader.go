package control

import (
	"context"
	"time"

	"paas/api"
	"paas/cluster"
)

// ErrNotLeading ends what only the leader does.
var ErrNotLeading = cluster.Errorf(cluster.KindUnavailable, "not_leader", "this server does not lead the cluster any more").
	WithHint("try again: another one does")

// Leader is who leads at the moment, as far as this server knows.
type Leader struct {
	Term    context.Context // this server leads, until it ends
	Other   cluster.NodeID  // another server leads; "" if nobody is known to
	Changed <-chan struct{} // closed when that is not so any more
}

// AwaitLeader waits until somebody leads: this server, prepared, or another one. after is
// who was found not to lead; a channel that is closed when that may have changed is
// waited for. KindUnavailable when nobody does within d.
func (c *Plane) AwaitLeader(ctx context.Context, d time.Duration) (Leader, error) {
	ctx, cancel := context.WithTimeout(ctx, d)
	defer cancel()
	for {
		tenure, tenureChanged := c.tenure.now()
		id, leadChanged := c.Store.FollowLeader()
		switch {
		case tenure != nil:
			return Leader{Term: tenure, Changed: tenureChanged}, nil
		case id != "" && id != c.Self:
			return Leader{Other: id, Changed: leadChanged}, nil
		}
		select {
		case <-tenureChanged:
		case <-leadChanged:
		case <-ctx.Done():
			return Leader{}, cluster.Errorf(cluster.KindUnavailable, api.CodeNoLeader, "the cluster has no leader right now").
				Because("this server waited %s for one; a majority of the servers has to be up", d).
				WithHint("see which servers run, and try again; if most are lost for good: paas cluster recover --help")
		}
	}
}
