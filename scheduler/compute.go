package scheduler

import (
	"time"

	"paas/cluster"
	"paas/cluster/cron"
)

// Input is all that a decision depends on.
type Input struct {
	State *cluster.State
	// Routers has each router's latest acknowledgement. A router that is up and missing here has acknowledged nothing
	// yet.
	Routers map[cluster.NodeID]cluster.RouterStatus
	// Fetched has the time of the latest progress of each replica's image pull. Replicas that reported none are
	// missing.
	Fetched map[cluster.AllocationID]time.Time
	// Comparisons hold the counts of routers for apps with a canary.
	Comparisons map[cluster.AppName]cluster.Comparison
	// Busy are hosts that have too much to do: they get a new replica only if no other host
	// of a zone that may have it has room.
	Busy map[cluster.NodeID]bool
	// Now is the caller's clock.
	Now time.Time
	// LeadingSince is the time at which the caller became the leader. Earlier time does not count towards deadlines,
	// because no progress could be made or reported. Zero counts all time.
	LeadingSince time.Time
}

// Compute returns the changes that the cluster needs. It is a pure function and safe for concurrent use. The plan for a
// settled cluster is empty. Plan.Next is set only if the passing of time would change the result.
func Compute(in Input) cluster.Plan { return new(Planner).Plan(in) }

// pass is the state of one call of Compute.
type pass struct {
	state       *cluster.State
	fetched     map[cluster.AllocationID]time.Time
	comparisons map[cluster.AppName]cluster.Comparison
	now         time.Time
	leading     time.Time
	world       *world
	acks        acks
	needs       []need
	// restless are the process types that may be uneven; moving is how many replicas
	// are on the way to a host, by index in world.hosts.
	restless []restless
	moving   map[int]int
	plan     cluster.Plan
	// newcomers has the hosts on which this plan places a replica that does not take the place of its predecessor.
	newcomers []int
	// destinations caches the results of destinationsIn.
	destinations map[*zone]*destinations
	// vacancies is nil until awaitsVacancy needs it.
	vacancies []vacancy
	// pins are the nodes that this plan gives to volumes without one.
	pins map[*cluster.Volume]cluster.NodeID
	// inputs records what the decisions about the current app depend on; nil outside of planApp.
	inputs *inputs
}

func newPass(in Input, w *world) *pass {
	w.busy = in.Busy
	return &pass{
		state: in.State, fetched: in.Fetched, comparisons: in.Comparisons, now: in.Now, leading: in.LeadingSince, world: w,
		acks: readAcks(w.routers, in.Routers), plan: cluster.Plan{Index: in.State.Index()}, moving: map[int]int{},
		destinations: map[*zone]*destinations{},
	}
}

// run plans the given apps, which are sorted by name, and returns the inputs of each.
func (p *pass) run(apps []*cluster.App) map[cluster.AppName]*inputs {
	all := make(map[cluster.AppName]*inputs, len(apps))
	for _, app := range apps {
		all[app.Name] = &inputs{}
		p.planApp(all[app.Name], func() { p.reconcile(app) })
	}
	p.placeNeeds()
	schedules := map[cluster.Job]cron.Zoned{}
	for _, app := range apps { // after the replicas, which get free capacity first
		p.planApp(all[app.Name], func() { p.planJobs(app, schedules) })
	}
	for _, x := range p.restless {
		p.planApp(all[x.app.app.Name], func() { p.rebalance(x) })
	}
	return all
}

// reconcile plans one app: first the replicas to stop, then those to start, and then its deployment.
func (p *pass) reconcile(app *cluster.App) {
	if app.Destroying || app.Canary != nil || p.state.ActiveDeployment(app.Name) != nil {
		p.markVolatile()
	}
	if app.Destroying {
		p.destroy(app)
		return
	}
	if app.Canary != nil && p.planCanary(app) {
		return
	}
	v, ok := p.view(app)
	if !ok {
		return
	}
	p.sweep(v)
	if p.convict(v) || p.rollBackCrashed(v) {
		return // the next pass sees a failed release and reverts it
	}
	if v.target != nil && v.target.Mounts != nil && p.state.ActiveDeployment(app.Name) != nil {
		return // a release command is running, and a replacement would get the next release's mounts
	}
	for _, g := range v.groups {
		p.retire(v, g)
		p.want(v, g)
	}
	p.deferCanarySlots(app)
	p.conclude(v)
	p.watchMoves(v)
}

// moved returns the time of a's latest progress, by the leader's clock: its creation, or progress of its image pull.
func (p *pass) moved(a *cluster.Allocation) time.Time {
	p.markVolatile()
	return cluster.Later(a.CreatedAt, p.fetched[a.ID])
}

// patience returns the deadline that is d after t, not counting the time before the leader was elected.
func (p *pass) patience(t time.Time, d time.Duration) time.Time {
	t = cluster.Later(t, p.leading)
	return t.Add(d)
}

// wake asks for another pass at t, unless that is now or never.
func (p *pass) wake(t time.Time) {
	if !t.After(p.now) {
		return
	}
	p.plan.Next = firstDeadline(p.plan.Next, t)
	if p.inputs != nil {
		p.inputs.until = firstDeadline(p.inputs.until, t)
	}
}

// drain takes r out of service gracefully: a replica that routers may know is drained first, and any other is stopped.
func (p *pass) drain(r *replica) {
	if r.a.Type == cluster.ProcessWeb && !r.lost() && r.mayServe() {
		r.leaving = true
		p.plan.Drain = append(p.plan.Drain, r.a.ID)
		return
	}
	p.stop(r)
}

// stop ends r now.
func (p *pass) stop(r *replica) {
	r.leaving = true
	p.plan.Stop = append(p.plan.Stop, r.a.ID)
}
