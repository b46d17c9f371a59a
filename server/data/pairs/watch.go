package pairs

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"paas/api/mesh"
	"paas/cluster"
	"paas/internal/wait"
	"paas/server/data/writecheck"
	"paas/services"
	"paas/services/failover"
	"paas/store/command"
)

const (
	// decideEvery is the interval between decisions.
	decideEvery = 75 * time.Millisecond
	// reconnectTime lets the shells in a member reconnect after a planned restart of its node.
	reconnectTime = 10 * time.Second
	// flushTime bounds the checkpoint before a switchover.
	flushTime = 10 * time.Second
)

// Store is the replicated state.
type Store interface {
	State() *cluster.State
	AppChanged(since *cluster.State, app cluster.AppName) <-chan struct{}
	Read(ctx context.Context) (*cluster.State, error)
	Propose(ctx context.Context, c command.Command) (command.Outcome, error)
	Timeouts() (present, calm time.Duration)
}

// Config configures a Watcher.
type Config struct {
	Store  Store
	Log    *slog.Logger
	Checks *writecheck.Results
	// Exec runs a command in a member.
	Exec func(ctx context.Context, member *cluster.Allocation, command []string, t mesh.Terminal) (int, error)
	// Flush makes the primary write its memory to disk, so that it stops quickly.
	Flush func(ctx context.Context) error
}

// Watcher runs the protocol for one service. It is safe for concurrent use.
type Watcher struct {
	cfg  Config
	name cluster.AppName

	mu        sync.Mutex
	members   map[cluster.ProcessType]failover.Member // guarded by mu
	restarted map[cluster.ProcessType]time.Time       // when a member's node was last seen restarting; guarded by mu
	view      failover.View                           // of the last decision; guarded by mu
}

// New returns the Watcher of a service.
func New(cfg Config, name cluster.AppName) *Watcher {
	return &Watcher{cfg: cfg, name: name, members: map[cluster.ProcessType]failover.Member{},
		restarted: map[cluster.ProcessType]time.Time{}}
}

// Run watches the pair until ctx ends.
func (w *Watcher) Run(ctx context.Context) {
	app := w.paired(w.cfg.Store.State())
	if app == nil {
		return
	}
	recipe, err := services.Find(app.Service.Kind)
	if err != nil {
		w.cfg.Log.Error("cannot monitor the standby", "app", string(w.name), "err", err)
		return
	}
	var loops sync.WaitGroup
	defer loops.Wait()
	command := recipe.Obey(*app.Service)
	for _, t := range []cluster.ProcessType{app.Service.Process(), app.Service.Standby()} {
		w.note(t, func(failover.Member) failover.Member { return failover.NewMember(time.Now()) })
		loops.Go(func() { w.connect(ctx, t, command, w.giveOrders) })
		loops.Go(func() { w.connect(ctx, t, command, w.renewLease) })
	}
	for failed := false; wait.Sleep(ctx, decideEvery) == nil; {
		err := w.decide(ctx)
		if err != nil && !failed && ctx.Err() == nil {
			w.cfg.Log.Warn("failed to record the state of a standby", "app", string(w.name), "err", err)
		}
		failed = err != nil
	}
}

// View returns the input of the last decision. Its Pair is nil before the first one.
func (w *Watcher) View() failover.View {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.view
}

// paired returns the service, or nil if it has no standby.
func (w *Watcher) paired(st *cluster.State) *cluster.App {
	if app, err := st.App(w.name); err == nil && app.Pair != nil {
		return app
	}
	return nil
}

func (w *Watcher) note(t cluster.ProcessType, change func(failover.Member) failover.Member) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.members[t] = change(w.members[t])
}

// look updates the view.
func (w *Watcher) look(st *cluster.State, app *cluster.App) failover.View {
	primary, standby := st.Member(w.name, app.Service.Process()), st.Member(w.name, app.Service.Standby())
	present, calm := w.cfg.Store.Timeouts()
	w.mu.Lock()
	defer w.mu.Unlock()
	v := failover.View{Pair: app.Pair, Began: w.view.Began, Now: time.Now(), Cache: app.Service.Cache,
		RaftFactor: int(present / calm), OldStandby: standby == nil || st.Outdated(app, standby)}
	if w.view.Pair == nil || w.view.Pair.Version != app.Pair.Version {
		v.Began = v.Now
	}
	probed := func(t cluster.ProcessType, member *cluster.Allocation) failover.Member {
		w.members[t] = w.members[t].Probed(w.cfg.Checks.Of(member).Disk, v.Now)
		return w.members[t]
	}
	v.Primary, v.Standby = probed(app.Service.Process(), primary), probed(app.Service.Standby(), standby)
	// A member needs a moment to respond again after its node's restart.
	restarts := func(t cluster.ProcessType, member *cluster.Allocation) bool {
		if member != nil && v.Now.Before(st.RestartsUntil(member.Node)) {
			w.restarted[t] = v.Now
		}
		return v.Now.Sub(w.restarted[t]) < reconnectTime
	}
	v.PrimaryRestarts, v.StandbyRestarts = restarts(app.Service.Process(), primary), restarts(app.Service.Standby(), standby)
	if primary != nil {
		v.OldPrimary, v.Draining = st.Outdated(app, primary), st.PrimaryDrains(primary)
		if release, err := st.Release(w.name, primary.Release); err == nil {
			v.Yields = services.Yields(release.Processes[primary.Type])
		}
	}
	w.view = v
	return v
}

// decide records the next change of the pair, if it has one.
func (w *Watcher) decide(ctx context.Context) error {
	st := w.cfg.Store.State()
	app := w.paired(st)
	if app == nil {
		return nil
	}
	v, by := w.look(st, app), command.By{Actor: "paas", At: time.Now().UTC()}
	if step := v.Next(); step.Phase != "" {
		return w.Move(ctx, by, app.Pair, step)
	}
	if !st.Supports(cluster.LevelRecovery) {
		return nil
	}
	var err error
	if lease, fence, changed := v.NextLease(); changed {
		_, err = w.cfg.Store.Propose(ctx, command.SetLease{By: by, App: w.name, Version: app.Pair.Version, Lease: lease, Fence: fence})
	} else if n, ok := v.LostCommits(); ok {
		_, err = w.cfg.Store.Propose(ctx, command.CountLoss{By: by, App: w.name, Version: app.Pair.Failover.Version, Commits: n})
	}
	return err
}

// Move records a step. It is refused if the pair has changed since the record from.
func (w *Watcher) Move(ctx context.Context, by command.By, from *cluster.Pair, step failover.Step) error {
	if v := w.View(); step.Phase == cluster.PairSwitching && v.Pair != nil && v.Is(v.Primary, failover.Primary) &&
		v.Primary.Disk != failover.DiskHung {
		limited, cancel := context.WithTimeout(ctx, flushTime)
		defer cancel()
		_ = w.cfg.Flush(limited) // without it the pause is only longer
	}
	move := command.MovePair{By: by, App: w.name, Version: from.Version, Phase: step.Phase, Why: step.Why}
	if w.cfg.Store.State().Supports(cluster.LevelRecovery) {
		move.After, move.Failover = step.After, step.Failover
	}
	_, err := w.cfg.Store.Propose(ctx, move)
	if err == nil {
		w.cfg.Log.Info("standby changed", "app", string(w.name), "phase", string(step.Phase), "reason", step.Why)
	}
	return err
}
