package floating

import (
	"cmp"
	"context"
	"log/slog"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"paas/cluster"
	"paas/cluster/setting"
	"paas/internal/wait"
)

const (
	// drainDelay lets the response to the command that drains the holder leave before the address does.
	drainDelay = time.Second
	// maxHandover limits Withdraw, which takes that long only while a hook runs.
	maxHandover = 10 * time.Second
)

// Config configures a Keeper.
type Config struct {
	Node   cluster.NodeID
	Roster func() *cluster.Roster
	// Dial connects to the Serve method of another router.
	Dial func(context.Context, cluster.NodeID) (net.Conn, error)
	// Unready returns why the router cannot serve visitors at the address now, or nil.
	Unready func() error
	// BeforeHandover is called when the holder begins to hand the address over.
	BeforeHandover func()
	// Hook is a program that routes an address, its argument, to this host. With "", the address is announced on the
	// local network.
	Hook string
	// Port is the router's HTTPS port. With a hook, it tells whether another host serves the address.
	Port   uint16
	Logger *slog.Logger

	// open replaces the host's network in tests.
	open func(ips []netip.Addr, rival func(host string)) (link, error)
}

// Keeper takes part in the election for one router, and holds the address when it wins. It is safe for concurrent use.
type Keeper struct {
	config Config
	wake   chan struct{} // capacity 1

	mu        sync.Mutex
	addresses string              // guarded by mu, as are the following
	stopping  bool                // Withdraw was called
	advert    advert              // the latest
	status    cluster.RouterEntry // without Checked
	leaving   bool                // another router will get the traffic that this one has
	published chan struct{}       // closed and replaced when advert is set
}

// New returns a Keeper for a list of addresses, which may be "". It starts nothing.
func New(c Config, addresses string) *Keeper {
	if c.open == nil {
		c.open = func(ips []netip.Addr, rival func(string)) (link, error) { return openHost(c, ips, rival) }
	}
	return &Keeper{config: c, addresses: addresses, wake: make(chan struct{}, 1), published: make(chan struct{})}
}

// SetAddresses replaces the list of addresses, and reports whether it has changed.
func (k *Keeper) SetAddresses(list string) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	changed := k.addresses != list
	k.addresses = list
	wait.Notify(k.wake)
	return changed
}

func (k *Keeper) orders() (addresses string, stopping bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.addresses, k.stopping
}

// Status returns the router's part in the floating address. It is zero without one.
func (k *Keeper) Status() cluster.RouterEntry {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.status
}

func (k *Keeper) publish(a advert, status cluster.RouterEntry, leaving bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	close(k.published)
	k.advert, k.status, k.leaving, k.published = a, status, leaving, make(chan struct{})
}

// Withdraw hands the address over if another router can take it, and returns when that has happened. Call it while Run
// is running, before the node stops.
func (k *Keeper) Withdraw(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, maxHandover)
	defer cancel()
	wait.Notify(k.wake)
	for {
		k.mu.Lock()
		k.stopping = true
		pending, next := k.leaving, k.published
		k.mu.Unlock()
		if !pending || !wait.For(ctx, next) {
			return
		}
	}
}

// Run takes part in the election until ctx ends.
func (k *Keeper) Run(ctx context.Context) error {
	for ctx.Err() == nil {
		addresses, _ := k.orders()
		if addresses == "" {
			wait.For(ctx, k.wake)
			continue
		}
		t := &term{Keeper: k, election: newElection(k.config.Node, addresses), ips: setting.IPs(addresses),
			news: make(chan func(time.Time)), followed: map[cluster.NodeID]context.CancelFunc{}}
		t.run(ctx)
		k.publish(advert{}, cluster.RouterEntry{}, false)
	}
	return nil
}

// candidates returns the other routers that take part, and whether self does.
func candidates(r *cluster.Roster, self cluster.NodeID) (others []cluster.NodeID, included bool) {
	all := r.FloatingCandidates()
	included = slices.Contains(all, self)
	return slices.DeleteFunc(all, func(id cluster.NodeID) bool { return id == self }), included
}

// term is the work of a Keeper for one value of the setting. Only the goroutine of run uses its fields; the others send
// it news.
type term struct {
	*Keeper
	election *election
	ips      []netip.Addr
	news     chan func(now time.Time)
	work     sync.WaitGroup

	roster   *cluster.Roster
	others   []cluster.NodeID
	included bool
	followed map[cluster.NodeID]context.CancelFunc
	// undrainedAt is the last step at which the node was not draining.
	undrainedAt time.Time

	network
}

func (t *term) run(parent context.Context) {
	ctx, cancel := context.WithCancel(parent)
	ticks := time.NewTicker(advertInterval)
	defer ticks.Stop()
	for due := true; ctx.Err() == nil; {
		addresses, stopping := t.orders()
		if addresses != t.election.addresses {
			break
		}
		t.step(ctx, stopping, due)
		select {
		case apply := <-t.news:
			apply(time.Now())
			due = false
		case <-ticks.C:
			due = true
		case <-t.wake:
		case <-ctx.Done():
		}
	}
	var rest time.Duration
	switch {
	case t.endLease == nil:
	case parent.Err() == nil: // the response to the change of the setting may still need the address
		rest = lease
	case t.config.Hook != "" || !t.election.hasSuccessor(t.others, time.Now()): // visitors should wait here while paas restarts
		rest = longLease
	}
	cancel()
	t.work.Wait()
	t.leave(rest)
}

// tell passes news to the goroutine of run.
func (t *term) tell(ctx context.Context, apply func(now time.Time)) {
	select {
	case t.news <- apply:
	case <-ctx.Done():
	}
}

// step advances the election. It sends an advert if one is due, or if the router's part has changed.
func (t *term) step(ctx context.Context, stopping, due bool) {
	now := time.Now()
	t.followCandidates(ctx)
	own, problem := t.fitness(ctx, stopping, now)
	t.mu.Lock()
	before, wasLeaving := t.advert, t.leaving
	t.mu.Unlock()
	successor := t.election.hasSuccessor(t.others, now)
	if before.Holds && successor && own == reluctant && before.Claim.Fitness > reluctant {
		t.config.BeforeHandover()
	}
	next, a := t.election.step(own, t.others, now)
	if next != probe || due {
		t.act(ctx, next)
	}
	t.settleLease(own, now)
	a.Routed = t.routed
	if t.election.blocked && problem == nil {
		problem = rivalError(t.rival)
	}
	status := cluster.RouterEntry{Holds: a.Routed, Eligible: own > unfit && !t.election.blocked && !now.Before(t.hookPenalty)}
	if problem != nil {
		status.Problem = problem.Error()
	}
	if status.Problem != "" && status.Problem != t.Status().Problem {
		t.config.Logger.Warn("floating address has a problem", "address", t.election.addresses, "err", problem, "output", outputOf(problem))
	}
	leaving := t.endLease != nil && successor && (!a.Holds || t.election.view(t.others, now).majority) // see displaces
	if due || leaving != wasLeaving || a.Holds != before.Holds || a.Routed != before.Routed || a.Claim != before.Claim ||
		(a.Heard == nil) != (before.Heard == nil) {
		t.publish(a, status, leaving)
	}
}

// fitness returns the router's fitness, and the problem that lowers it.
func (t *term) fitness(ctx context.Context, stopping bool, now time.Time) (fitness, error) {
	if !t.included {
		return unfit, nil
	}
	if err := cmp.Or(t.checkLink(ctx, now), t.config.Unready()); err != nil {
		return unfit, err
	}
	self, _ := t.roster.Member(t.config.Node)
	if !self.Draining {
		t.undrainedAt = now
	}
	switch {
	case stopping || now.Sub(t.undrainedAt) >= drainDelay || now.Before(t.hookPenalty):
		return reluctant, t.hookFailure
	case self.Server && t.hookPenalty.IsZero(): // a router whose hook has never worked must not preempt another
		return fitServer, t.hookFailure
	}
	return fitRouter, t.hookFailure
}

// followCandidates listens to the routers that take part, and to no others.
func (t *term) followCandidates(ctx context.Context) {
	r := t.config.Roster()
	if r == t.roster {
		return
	}
	t.roster = r
	if t.others, t.included = candidates(r, t.config.Node); !t.included {
		t.others = nil
	}
	t.alone.Store(len(t.others) == 0)
	for id, stop := range t.followed {
		if !slices.Contains(t.others, id) {
			stop()
			delete(t.followed, id)
		}
	}
	for _, id := range t.others {
		if t.followed[id] == nil {
			following, stop := context.WithCancel(ctx)
			t.followed[id] = stop
			t.work.Go(func() { t.follow(following, id) })
		}
	}
}
