package fleet

import (
	"context"
	"encoding/json"
	"net/http"
	"sync"
	"time"

	"paas/api/mesh"
	"paas/cluster"
	"paas/internal/wait"
)

// A lease allows an agent the time to find another server, and a busy host the time to send. A host that has lost its power
// or its network needs neither, and a probe can tell: the kernel of any other host accepts or refuses a connection.
const (
	// probeAfter is the silence after which the servers probe a node's port.
	probeAfter = mesh.HeartbeatInterval * 3 / 2
	// A probe makes probeDials connections within probeTime, so that a lost packet does not decide it.
	probeTime  = time.Second
	probeDials = 4
	// voteTime limits the wait for the probes of other servers.
	voteTime = probeTime + 500*time.Millisecond
	// maxProbedNodes is the largest cluster in which nodes are probed. Larger ones lose whole racks, and wait for them.
	maxProbedNodes = 100

	probePath = "/probe/"
)

// probes finds the nodes whose hosts are gone. Only the loop of the leases calls its methods.
type probes struct {
	fleet *Fleet
	work  sync.WaitGroup

	mu     sync.Mutex
	byNode map[cluster.NodeID]*probe // guarded by mu, as are their fields
}

// probe is what the leader has found out about one node.
type probe struct {
	address string
	running bool
	// tried is set after the first probe, and reachable once the node has responded to one. Silence proves nothing about a
	// node that a firewall hides from the servers.
	tried, reachable bool
	// heard is the heartbeat after which the node was last probed, and gone the result.
	heard time.Time
	gone  bool
}

// gone reports whether the host of a node that is up has responded to no server since its last heartbeat. It starts the
// probes that are due, and wakes the loop when they end.
func (p *probes) gone(ctx context.Context, n *cluster.Node, heard, now time.Time) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	x := p.byNode[n.ID]
	if x == nil || x.address != n.Address {
		x = &probe{address: n.Address, tried: n.Server, reachable: n.Server} // Raft needs a server's port
		p.byNode[n.ID] = x
	}
	overdue := now.Sub(heard) >= probeAfter
	if !x.running && (!x.tried && !overdue || x.reachable && overdue && !x.heard.Equal(heard)) {
		x.running = true
		p.work.Go(func() { p.run(ctx, n, x, heard, overdue) })
	}
	return x.gone && x.heard.Equal(heard)
}

// ended reports whether a probe has found the node gone since that heartbeat, or since a later one that was assumed.
func (p *probes) ended(id cluster.NodeID, heard time.Time) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	x := p.byNode[id]
	return x != nil && x.gone && !heard.After(x.heard)
}

func (p *probes) run(ctx context.Context, n *cluster.Node, x *probe, heard time.Time, overdue bool) {
	gone, reached := false, false
	if overdue {
		gone = p.fleet.nobodyReaches(ctx, n)
	} else {
		reached, heard = p.fleet.reaches(ctx, n), time.Time{}
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	x.running, x.tried, x.reachable, x.heard, x.gone = false, true, x.reachable || reached, heard, gone
	wait.Notify(p.fleet.heard)
}

// nobodyReaches lets each server probe a node.
func (f *Fleet) nobodyReaches(ctx context.Context, n *cluster.Node) bool {
	voters := f.Voters()
	all := []vote{func(ctx context.Context) (bool, error) { return f.reaches(ctx, n), nil }}
	for _, id := range voters.Others {
		if id != n.ID {
			all = append(all, func(ctx context.Context) (bool, error) { return f.askToProbe(ctx, id, n.ID) })
		}
	}
	return votedGone(ctx, cluster.Majority(voters.Count()), all)
}

// A vote is the probe of one server. It returns an error if that server does not respond.
type vote func(context.Context) (reached bool, err error)

// votedGone reports whether a majority of the servers cannot reach a node, before any other one can. A node that is cut off
// only from the leader soon reports through another server.
func votedGone(ctx context.Context, majority int, all []vote) bool {
	ctx, cancel := context.WithTimeout(ctx, voteTime)
	var asking sync.WaitGroup
	defer asking.Wait()
	defer cancel()
	results := make(chan bool, len(all))
	for _, v := range all {
		asking.Go(func() {
			if reached, err := v(ctx); err == nil {
				results <- reached
			}
		})
	}
	for range majority {
		select {
		case reached := <-results:
			if reached {
				return false
			}
		case <-ctx.Done():
			return false
		}
	}
	return true
}

// reaches reports whether the host of a node responds at its port, if only with a refusal.
func (f *Fleet) reaches(ctx context.Context, n *cluster.Node) bool {
	probing, cancel := context.WithTimeout(ctx, probeTime)
	defer cancel()
	results := make(chan bool, probeDials)
	for i := range time.Duration(probeDials) {
		go func() {
			results <- wait.Sleep(probing, i*probeTime/(probeDials+1)) == nil && mesh.Filtered(probing, f.dial, n.Address) == ""
		}()
	}
	reached := false
	for range probeDials {
		if <-results {
			reached = true
			cancel()
		}
	}
	// If this process was paused, it may have missed the response.
	deadline, _ := probing.Deadline()
	return reached || ctx.Err() != nil || time.Since(deadline) > lateTimer
}

func (f *Fleet) askToProbe(ctx context.Context, server, node cluster.NodeID) (reached bool, err error) {
	resp, err := f.peers.Request(ctx, server, http.MethodGet, probePath+string(node), nil)
	if err != nil {
		return false, err
	}
	defer resp.Body.Close()
	err = json.NewDecoder(resp.Body).Decode(&reached)
	return reached, err
}

func (f *Fleet) serveProbe(w http.ResponseWriter, r *http.Request) {
	n, err := f.Store.State().Node(cluster.NodeID(r.PathValue("node")))
	if err != nil {
		http.NotFound(w, r)
		return
	}
	_ = json.NewEncoder(w).Encode(f.reaches(r.Context(), n)) // a leader that has left needs no vote
}
