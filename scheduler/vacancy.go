package scheduler

import (
	"time"

	"paas/cluster"
)

// vacancyPatience is how long an update waits for another replica to drain, and again for it to stop. It is twice the
// default of each.
const vacancyPatience = time.Minute

// vacancy is the capacity that the stopping replicas of a host will free.
type vacancy struct {
	freed cluster.Reservation
	until time.Time // when the first of them is overdue; zero if there is none
}

// admits reports whether d fits on h once v is free.
func (v vacancy) admits(h host, d demand) bool {
	h.reserved = h.reserved.Sub(v.freed)
	return refused(&h, d) == nil
}

// awaitsVacancy reports whether the only replica of n's type keeps serving for now, because its successor will fit next to
// it once other replicas have ended. The wait leaves a deployment at least half of its deadline.
func (p *pass) awaitsVacancy(n *need) bool {
	if n.group.wanted != 1 || !n.cover.healthy() {
		return false
	}
	var limit time.Time
	if d := p.state.ActiveDeployment(n.app); d != nil {
		target, err := p.state.Release(n.app, d.Release)
		if err != nil {
			return false
		}
		if limit = d.ProgressAt.Add(rolloutPatience(target) / 2); !limit.After(p.now) {
			return false
		}
	}
	if p.vacancies == nil {
		p.vacancies = p.world.vacancies(func(a *cluster.Allocation, _ cluster.Process) bool {
			return a.DesiredAt.Add(vacancyPatience).After(p.now)
		})
	}
	for i, v := range p.vacancies {
		if !v.until.IsZero() && v.admits(p.world.hosts[i], n.group.demand) {
			p.wake(firstDeadline(limit, v.until))
			return true
		}
	}
	return false
}

// fitsSoon reports whether d fits on a host now, or before awaitsVacancy gives up. It does not count on draining
// replicas, because their requests may take longer.
func (w *world) fitsSoon(d demand) bool {
	stopsSoon := func(a *cluster.Allocation, proc cluster.Process) bool {
		return a.Desired == cluster.DesiredStop && proc.StopGrace < vacancyPatience
	}
	for i, v := range w.vacancies(stopsSoon) {
		if v.admits(w.hosts[i], d) {
			return true
		}
	}
	return false
}

// vacancies returns the vacancy of each host from the stopping replicas that counts selects, by index in w.hosts.
func (w *world) vacancies(counts func(*cluster.Allocation, cluster.Process) bool) []vacancy {
	all := make([]vacancy, len(w.hosts))
	for a := range w.state.Allocations() {
		if a.Desired == cluster.DesiredRun || !a.Live() {
			continue
		}
		i, known := w.byID[a.Node]
		r, err := w.state.Release(a.App, a.Release)
		if known && err == nil && counts(a, r.Processes[a.Type]) && !w.hasHeir(a) {
			v := &all[i]
			v.freed = v.freed.Add(w.demandOf(r, a.Type).Reservation)
			v.until = firstDeadline(v.until, a.DesiredAt.Add(vacancyPatience))
		}
	}
	return all
}

// hasHeir reports whether the slot of a stopping replica is wanted and empty, so that its successor gets its capacity.
func (w *world) hasHeir(a *cluster.Allocation) bool {
	app := w.state.LookupApp(a.App)
	if a.Run != nil || app == nil || app.Destroying || a.Slot > app.Quantity(a.Type) {
		return false
	}
	for other := range w.state.ReplicasOf(a.App) {
		if other.Type == a.Type && other.Slot == a.Slot && other.Desired == cluster.DesiredRun {
			return false
		}
	}
	return true
}
