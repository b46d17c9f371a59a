package scheduler

import (
	"time"

	"paas/cluster"
)

const (
	// VacancyPatience is how long an update waits for another replica to drain, and again for it to stop. It is twice the
	// default of each.
	VacancyPatience = time.Minute
	// maxVacancyWait limits the wait of a deployment while one replica after another stops.
	maxVacancyWait = 2 * VacancyPatience
)

// vacancy is the capacity that the stopping replicas of a host will free.
type vacancy struct {
	freed cluster.Reservation
	until time.Time // when the first of them is overdue; zero if there is none
}

// awaitsVacancy reports whether the only replica of n's type keeps serving for now, because its successor will fit next to
// it once other replicas have ended. A deployment stops waiting well before its deadline, which then starts again; see
// waitEnded.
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
		if limit = p.patience(d.ProgressAt, min(maxVacancyWait, rolloutPatience(target)/2)); !limit.After(p.now) {
			return false
		}
	}
	if p.vacancies == nil {
		p.vacancies = p.findVacancies()
	}
	for i, v := range p.vacancies {
		after := p.world.hosts[i]
		after.reserved = after.reserved.Sub(v.freed)
		if !v.until.IsZero() && refused(&after, n.group.demand) == nil {
			p.wake(firstDeadline(limit, v.until))
			return true
		}
	}
	return false
}

// waitEnded returns when a rolling deployment began to replace the only replica of g, or else its last recorded progress.
// The state does not tell whether the time before was spent in awaitsVacancy, so it assumes that for maxVacancyWait.
func (p *pass) waitEnded(d *cluster.Deployment, g *group) time.Time {
	if g.wanted != 1 {
		return d.ProgressAt
	}
	var began time.Time
	for _, r := range g.replicas {
		if r.a.Release == d.Release {
			began = firstDeadline(began, r.a.CreatedAt)
		} else if r.a.Release == d.From && r.a.Desired != cluster.DesiredRun && r.a.DesiredAt.After(d.ProgressAt) {
			began = firstDeadline(began, r.a.DesiredAt)
		}
	}
	return cluster.Later(d.ProgressAt, cluster.Earlier(began, p.patience(d.ProgressAt, maxVacancyWait)))
}

// findVacancies returns the vacancy of each host, by its index.
func (p *pass) findVacancies() []vacancy {
	all := make([]vacancy, len(p.world.hosts))
	for a := range p.state.Allocations() {
		if a.Desired == cluster.DesiredRun || !a.Live() {
			continue
		}
		until := p.patience(a.DesiredAt, VacancyPatience)
		if !until.After(p.now) || a.DesiredAt.After(p.now.Add(time.Second)) { // it is overdue, or the clock was set back
			continue
		}
		if i, known := p.world.byID[a.Node]; known && !p.world.hasHeir(a) {
			all[i] = vacancy{all[i].freed.Add(p.state.ClaimOf(a)), firstDeadline(all[i].until, until)}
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
