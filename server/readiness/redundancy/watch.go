package redundancy

import (
	"context"
	"errors"
	"slices"
	"time"

	"paas/cluster"
	"paas/cluster/metric"
	"paas/server/control"
	"paas/server/readiness/whatif"
	"paas/store/command"
)

const (
	watchEvery = time.Minute
	// restFactor times the duration of a verdict passes before the next one, up to maxRest. That is 0.5% of a core.
	restFactor = 200
	maxRest    = 30 * time.Minute
	// maxDeferral bounds the wait for a moment without deployments, which a large cluster may never have.
	maxDeferral = 15 * time.Minute
	// armAfter is the time for which a cluster must survive a kind of loss before the alert expects that. It keeps a
	// cluster that is being set up from arming the alert between its first app and its first database.
	armAfter = 10 * time.Minute
)

// watcher is the memory of one term.
type watcher struct {
	*Service
	judged    whatif.Input
	verdict   whatif.Verdict
	restUntil time.Time
	// currentAt is the last time at which the verdict was up to date.
	currentAt time.Time
	since     map[cluster.LossKind]time.Time // from when on the cluster has survived
}

func (s *Service) watch(ctx context.Context) error {
	defer s.survives.Store(nil)
	defer s.worst.Store(nil)
	w := &watcher{Service: s, currentAt: time.Now(), since: map[cluster.LossKind]time.Time{}}
	w.restUntil = time.Now().Add(watchEvery / 2) // a new leader has more urgent work
	s.Repeat(ctx, watchEvery, "", "failed to check the cluster's redundancy", w.pass)
	return nil
}

func (w *watcher) pass(ctx context.Context) (err error) {
	defer control.CatchPanic(&err)
	in, began := w.input(w.Store.State()), time.Now()
	if c := w.worst.Load(); !c.holdsFor(in) { // it keeps an old state in memory
		w.worst.CompareAndSwap(c, nil)
	}
	if !in.State.Supports(cluster.LevelRedundancy) || began.Before(w.restUntil) {
		return nil
	}
	if !in.Same(w.judged) {
		if began.Sub(w.currentAt) < maxDeferral && deploying(in.State) {
			return nil
		}
		w.verdict = whatif.Judge(in)
		w.restUntil = time.Now().Add(min(restFactor*time.Since(began), maxRest))
	}
	w.judged, w.currentAt = in, began
	w.publish()
	for _, kind := range cluster.LossKinds() {
		err = errors.Join(err, w.arm(ctx, kind))
	}
	return err
}

// deploying reports whether replicas of a permanent app are changing their places, which can tip a close verdict.
func deploying(st *cluster.State) bool {
	for app := range st.Apps() {
		if st.ActiveDeployment(app.Name) != nil && !st.Temporary(app) {
			return true
		}
	}
	return false
}

// publish omits the survival of an incomplete cluster: an alert must not resolve because the feared loss has happened.
func (w *watcher) publish() {
	results := map[cluster.LossKind]bool{}
	for _, kind := range cluster.LossKinds() {
		if survives := slices.Contains(w.verdict.Survives, kind); !survives || !w.verdict.Incomplete {
			results[kind] = survives
		}
	}
	w.survives.Store(&results)
}

func (w *watcher) arm(ctx context.Context, kind cluster.LossKind) (err error) {
	switch v := w.verdict; {
	case v.Empty || v.Incomplete || !slices.Contains(v.Survives, kind):
		delete(w.since, kind)
	case w.since[kind].IsZero():
		w.since[kind] = time.Now()
	case time.Since(w.since[kind]) >= armAfter && !slices.Contains(w.judged.State.Settings().Survived, kind):
		_, err = w.Store.Propose(ctx, command.ChangeAlerts{By: control.Platform(), Survived: kind})
	}
	return err
}

// samples has a series for each kind of loss that the cluster once survived. Without a result, as on a new leader, the
// series keeps the alert as it is.
func (s *Service) samples(st *cluster.State) (all []metric.SampleSet) {
	var results map[cluster.LossKind]bool
	if latest := s.survives.Load(); latest != nil {
		results = *latest
	}
	for _, kind := range st.Settings().Survived {
		survives, known := results[kind]
		set := metric.SampleSet{Labels: []string{"loss", string(kind)}}
		set.Add(metric.RedundancyLost, metric.BoolValue(known && !survives || !known && firing(st, kind)))
		all = append(all, set)
	}
	return all
}

func firing(st *cluster.State, kind cluster.LossKind) bool {
	for a := range st.Alerts() {
		if a.Firing() && a.Rule == cluster.AlertRedundancyLost && a.Labels["loss"] == string(kind) {
			return true
		}
	}
	return false
}
