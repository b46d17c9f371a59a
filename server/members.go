package server

import (
	"context"
	"errors"
	"sync"
	"time"

	"paas/cluster"
	"paas/internal/wait"
	"paas/server/control"
	"paas/store"
	"paas/store/command"
)

// memberInterval is how often a server that is learning is asked how far it is.
const memberInterval = 200 * time.Millisecond

// memberTries bounds the look at servers that do not answer.
const memberTries = 2 * time.Second

// members keeps Raft's group what the state says: servers that joined come in as
// learners and vote once they have what the leader has; those that were removed go.
// A server that is only down stays: majorities are of all servers, dead or alive.
type members struct {
	*control.Plane
	peers *control.Peering
}

// Run works while this server leads.
func (m *members) Run(ctx context.Context) error {
	wait.Loop(ctx, func() error {
		st := m.Store.State()
		pending, err := m.pass(ctx, st)
		if err != nil {
			return err
		}
		if pending {
			return m.AwaitChange(ctx, st, memberInterval)
		}
		return m.AwaitChange(ctx, st, time.Hour) // an occasional pass repairs unforeseen differences
	}, func(err error) { m.Log.Warn("raft membership is not up to date yet", "err", err) })
	return nil
}

// pass does the next step for each server: it becomes a learner once it answers, and
// votes once it has all that was committed when it was asked. pending says that one is
// on its way.
func (m *members) pass(ctx context.Context, st *cluster.State) (pending bool, err error) {
	have := m.Store.Servers()
	var waiting []cluster.Member
	for n := range st.Servers() {
		if have[n.ID] != store.Voter {
			waiting = append(waiting, n.Member())
		}
	}
	want := m.Store.Applied()
	at := m.positions(ctx, waiting)
	var errs []error
	for _, n := range waiting {
		applied, answers := at[n.ID]
		_, in := have[n.ID]
		switch {
		case !answers: // it starts, or is down: it is asked again
		case !in:
			m.Log.Info("adding server to the raft group", "node", n.Name)
			errs = append(errs, m.Store.AddServer(ctx, n.ID, store.Learner))
		case applied >= want:
			m.Log.Info("promoting server to voter", "node", n.Name)
			errs = append(errs, m.Store.AddServer(ctx, n.ID, store.Voter))
		}
	}
	for id := range have {
		if _, err := st.Node(id); err == nil || id == m.Self && !st.Roster().Refuses(id) {
			continue
		}
		m.Log.Info("removing server from the raft group", "node", string(id))
		errs = append(errs, m.Store.RemoveServer(ctx, id))
	}
	errs = append(errs, m.upgrade(ctx, st))
	return len(waiting) > 0, errors.Join(errs...)
}

// upgrade raises the feature level once all servers have it.
func (m *members) upgrade(ctx context.Context, st *cluster.State) error {
	if st.Settings().FeatureLevel >= cluster.FeatureLevel || st.MayRevertServer(time.Now()) {
		return nil
	}
	servers := 0
	for n := range st.Servers() {
		if n.FeatureLevel < cluster.FeatureLevel {
			return nil
		}
		servers++
	}
	if servers == 0 {
		return nil // this server's own agent has yet to say hello
	}
	_, err := m.Store.Propose(ctx, command.RaiseFeatureLevel{By: control.Platform(), Level: cluster.FeatureLevel})
	return err
}

// positions asks servers how far they are, all at the same time: one that is silent
// costs the others nothing. Who does not answer is left out: it starts, or is down, and
// is asked again.
func (m *members) positions(ctx context.Context, list []cluster.Member) map[cluster.NodeID]uint64 {
	ctx, cancel := context.WithTimeout(ctx, memberTries)
	defer cancel()
	var asking sync.WaitGroup
	var mu sync.Mutex
	at := map[cluster.NodeID]uint64{} // guarded by mu
	for _, n := range list {
		asking.Go(func() {
			applied, err := m.peers.PositionOf(ctx, n.ID)
			if err != nil {
				return
			}
			mu.Lock()
			defer mu.Unlock()
			at[n.ID] = applied
		})
	}
	asking.Wait()
	return at
}
