package replica

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"runtime"
	"slices"
	"sync"
	"time"

	"paas/agent/engine"
	"paas/agent/images"
	"paas/agent/logs"
	"paas/api/mesh"
	"paas/cluster"
	"paas/wait"
)

const (
	// pollInterval is the slow look at the engine behind its event stream.
	pollInterval = 10 * time.Second
	// reconcileRetry is the wait after a failed pass, doubling up to the poll.
	reconcileRetry = 500 * time.Millisecond
)

// Reconciler makes the node have what is assigned to it. It is level-triggered:
// every pass reads the newest assignments and what the engine has.
type Reconciler struct {
	shared *shared
	log    *slog.Logger
	dirty  chan struct{} // capacity 1: look again; never closed

	Mu       sync.Mutex // guards what follows
	set      *mesh.AssignmentSet
	fresh    bool // set came from a server, not from disk
	Replicas map[cluster.AllocationID]*replica

	// For run's goroutine only.
	sweeping map[string]chan struct{} // containers being removed, closed when done
	removals *removals
	work     sync.WaitGroup // replicas, sweeps and ends of volumes
}

// Config configures a Reconciler.
type Config struct {
	Cluster   cluster.ClusterID
	Life      string // identifies this run of the agent
	Runtime   engine.Runtime
	Registry  func() cluster.RegistryEndpoint // where the engine pulls images
	Board     *Board                          // receives the observations
	Inventory *Inventory                      // is refreshed when volumes may have changed; may be nil
	Pins      *images.Pins
	Archive   *logs.Archive
	Logs      *logs.Collector // nil collects no logs
	// TrackProcess receives the main process of a replica when it starts, and 0 when it ends.
	TrackProcess func(id cluster.AllocationID, pid int)
	Logger       *slog.Logger
}

// New returns a Reconciler for the assignments that were saved last; set is nil if there are none.
func New(c Config, set *mesh.AssignmentSet) *Reconciler {
	return newReconciler(&shared{
		cluster: c.Cluster, life: c.Life, runtime: c.Runtime, registry: c.Registry, board: c.Board, inventory: c.Inventory,
		pins: c.Pins, archive: c.Archive, outputs: c.Logs, trackProcess: c.TrackProcess, log: c.Logger,
		probe: checkReplica, listening: listeningPorts, users: newUsers(),
		starts: make(chan struct{}, startLimit(runtime.NumCPU())),
	}, set)
}

func newReconciler(s *shared, set *mesh.AssignmentSet) *Reconciler {
	return &Reconciler{shared: s, log: s.log, dirty: make(chan struct{}, 1), set: set,
		Replicas: map[cluster.AllocationID]*replica{}, sweeping: map[string]chan struct{}{}, removals: newRemovals()}
}

// Assign replaces what the node should have.
func (m *Reconciler) Assign(set *mesh.AssignmentSet) {
	m.Mu.Lock()
	m.set, m.fresh = set, true
	m.Mu.Unlock()
	wait.Notify(m.dirty)
}

// Assignment is what is assigned under id.
func (m *Reconciler) Assignment(id cluster.AllocationID) (mesh.Assignment, bool) {
	m.Mu.Lock()
	defer m.Mu.Unlock()
	if m.set != nil {
		for _, a := range m.set.Assignments {
			if a.ID == id {
				return a, true
			}
		}
	}
	if r, ok := m.Replicas[id]; ok {
		return r.assignment(), true
	}
	return mesh.Assignment{}, false
}

// Images are those of everything that is assigned or still has a replica.
func (m *Reconciler) Images() []engine.ImageRef {
	m.Mu.Lock()
	defer m.Mu.Unlock()
	var out []engine.ImageRef
	add := func(a mesh.Assignment) {
		out = append(out, engine.ImageRef{Registry: m.shared.registry(), Image: a.Image})
	}
	if m.set != nil {
		for _, a := range m.set.Assignments {
			add(a)
		}
	}
	for _, r := range m.Replicas {
		add(r.assignment())
	}
	return out
}

// Run reconciles until ctx ends, then waits for the replicas. settled is called
// after each good pass over a server's set.
func (m *Reconciler) Run(ctx context.Context, settled func()) error {
	defer m.work.Wait()
	tick := time.NewTicker(pollInterval)
	defer tick.Stop()
	delay := reconcileRetry
	retry := time.NewTimer(0) // the first pass
	defer retry.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-m.dirty: // the watcher's word that the engine is back waits for no retry
		case <-retry.C:
		case <-tick.C:
		}
		fresh, err := m.pass(ctx)
		switch {
		case err != nil && ctx.Err() == nil:
			m.log.Debug("reconcile pass not done", "err", err) // the engine's watcher says once that it is gone
			retry.Reset(delay)
			delay = min(2*delay, pollInterval)
		case err == nil:
			retry.Stop()
			delay = reconcileRetry
			if fresh {
				settled()
			}
		}
	}
}

// pass compares and acts once. It reports whether it worked on a server's set.
func (m *Reconciler) pass(ctx context.Context) (fresh bool, err error) {
	m.Mu.Lock()
	set, fresh := m.set, m.fresh
	m.Mu.Unlock()
	if set == nil {
		return false, nil // never told anything: nothing here is known to be unwanted
	}
	all, err := m.shared.runtime.Containers.List(ctx)
	if err != nil {
		return false, fmt.Errorf("list containers: %w", err)
	}
	for _, a := range diff(m.shared.life, set.Assignments, m.known(), m.unswept(all)) {
		m.log.Debug("reconcile action", "action", a.Kind, "alloc", a.ID, "container", a.Container)
		m.act(ctx, a)
	}
	m.destroyVolumes(ctx, set, all)
	return fresh, nil
}

// known is what diff must know of the allocations here. Replicas are looked at
// before the board: one that ends has put its end there before it is gone, and
// would otherwise be seen as neither, and be started again.
func (m *Reconciler) known() map[cluster.AllocationID]known {
	out := map[cluster.AllocationID]known{}
	m.Mu.Lock()
	for id, r := range m.Replicas {
		a := r.assignment()
		out[id] = known{Desired: a.Desired, App: a.App}
	}
	m.Mu.Unlock()
	for id, o := range m.shared.board.Snapshot() {
		k := out[id]
		k.State, k.Container = o.State, o.ContainerID
		out[id] = k
	}
	return out
}

// unswept is all without the containers that are being removed already.
func (m *Reconciler) unswept(all []engine.Container) []engine.Container {
	for id, done := range m.sweeping {
		select {
		case <-done: // if it did not go, it is tried again
			delete(m.sweeping, id)
		default:
		}
	}
	return slices.DeleteFunc(all, func(c engine.Container) bool { return m.sweeping[c.ID] != nil })
}

func (m *Reconciler) act(ctx context.Context, a action) {
	switch a.Kind {
	case actionStart:
		m.start(ctx, a)
	case actionForget:
		m.shared.board.forget(a.ID)
		m.shared.archive.Forget(a.ID)
	case actionRemove:
		m.sweep(ctx, a.Container)
	case actionTell, actionStop, actionLook:
		m.Mu.Lock()
		r := m.Replicas[a.ID]
		m.Mu.Unlock()
		if r != nil { // else it has ended since diff saw it, which makes another pass
			r.act(a)
		}
	}
}

// act does what is for a replica to do.
func (r *replica) act(a action) {
	switch a.Kind {
	case actionTell:
		r.update(a.Assignment)
		if o, ok := r.board.Get(a.ID); ok {
			r.outputs.Relabel(a.Assignment, o.Observation.ContainerID)
		}
	case actionStop:
		want := r.assignment()
		want.Desired = cluster.DesiredStop
		r.update(want)
	case actionLook:
		wait.Notify(r.poke)
	}
}

// start gives an allocation its replica.
func (m *Reconciler) start(ctx context.Context, a action) {
	r := newReplica(m.shared, a.Assignment, a.Container)
	m.Mu.Lock()
	m.Replicas[a.ID] = r
	m.Mu.Unlock()
	m.work.Go(func() {
		r.run(ctx)
		m.Mu.Lock()
		delete(m.Replicas, a.ID)
		m.Mu.Unlock()
		wait.Notify(m.dirty)
	})
}

// sweep removes a container that belongs to nobody, as gently as a replica's.
func (m *Reconciler) sweep(ctx context.Context, id string) {
	m.log.Info("removing a container that nobody wants", "container", id)
	done := make(chan struct{})
	m.sweeping[id] = done
	m.work.Go(func() {
		defer close(done)
		c := m.shared.runtime.Containers
		err := c.Stop(ctx, id, cluster.DefaultStopGrace)
		if err == nil {
			err = c.Remove(ctx, id)
		}
		if err != nil && ctx.Err() == nil && !errors.Is(err, engine.ErrNoContainer) {
			m.log.Warn("container not removed", "container", id, "err", err)
		}
	})
}

// look makes the replica of an allocation look at its container.
func (m *Reconciler) look(e engine.Event) {
	m.Mu.Lock()
	r := m.Replicas[e.Allocation]
	m.Mu.Unlock()
	if r == nil {
		return
	}
	if e.OOM {
		r.oom.Store(true)
	}
	if e.Killed {
		r.killed.Store(true)
	}
	wait.Notify(r.poke)
}

// lookAll makes everybody look, after a time in which news may have been missed.
func (m *Reconciler) lookAll() {
	m.Mu.Lock()
	for _, r := range m.Replicas {
		wait.Notify(r.poke)
	}
	m.Mu.Unlock()
	wait.Notify(m.dirty)
}

// Assignments returns what the node is to run. Callers must not change it.
func (m *Reconciler) Assignments() []mesh.Assignment {
	m.Mu.Lock()
	defer m.Mu.Unlock()
	if m.set == nil {
		return nil
	}
	return m.set.Assignments
}
