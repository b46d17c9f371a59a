package control

import (
	"context"
	"time"

	"paas/api/rest"
	"paas/cluster"
)

// ErrNotLeading ends work that requires leadership when this server loses it.
var ErrNotLeading = cluster.Errorf(cluster.KindUnavailable, "not_leader", "this server is no longer the leader").
	WithHint("try again to reach the new leader")

// Leader is this server's view of the current leadership.
type Leader struct {
	Term    context.Context // set if this server leads; done when its term ends
	Other   cluster.NodeID  // set if another server leads
	Changed <-chan struct{} // closed when the leadership changes
}

// AwaitLeader waits until another server is the leader, or this server is and has begun its term. It returns an error
// of KindUnavailable if there is no leader within d.
func (p *Plane) AwaitLeader(ctx context.Context, d time.Duration) (Leader, error) {
	ctx, cancel := context.WithTimeout(ctx, d)
	defer cancel()
	for {
		term, termChanged := p.term.now()
		id, leadChanged := p.Store.FollowLeader()
		switch {
		case term != nil:
			return Leader{Term: term, Changed: termChanged}, nil
		case id != "" && id != p.Self:
			return Leader{Other: id, Changed: leadChanged}, nil
		}
		select {
		case <-termChanged:
		case <-leadChanged:
		case <-ctx.Done():
			return Leader{}, cluster.Errorf(cluster.KindUnavailable, rest.CodeNoLeader, "the cluster has no leader right now").
				Because("this server waited %s for one; a majority of servers must be up", d).
				WithFix("check which servers are up, and try again; if most are permanently lost", "paas cluster recover --help")
		}
	}
}
