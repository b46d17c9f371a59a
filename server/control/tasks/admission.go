package tasks

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"paas/api/rest"
	"paas/cluster"
	"paas/internal/wait"
)

// admissionTime is how long a client can ask for the fate of a request that has ended. Clients reconnect for less time.
const admissionTime = 2 * time.Minute

// An admission is a request for a task. It keeps that task from starting after its client, on another connection, was
// told that it does not exist.
type admission struct {
	// decided is set by whoever comes first: the request that starts the task, or the client that gives that request up.
	decided atomic.Bool
	// settled is closed by settle, once the task has started or never will.
	settled chan struct{}
	settle  func()
	output  atomic.Pointer[output]
}

type admissionKey struct {
	task  cluster.TaskID
	token cluster.TokenID
}

// admit registers the request of ctx. The caller must call end.
func (m *Manager) admit(ctx context.Context, id cluster.TaskID) (a *admission, end func()) {
	key, settled := admissionKey{id, rest.ActorFrom(ctx).Token}, make(chan struct{})
	a = &admission{settled: settled, settle: sync.OnceFunc(func() { close(settled) })}
	m.admissions.Store(key, a)
	return a, func() {
		a.settle()
		time.AfterFunc(admissionTime, func() { m.admissions.CompareAndDelete(key, a) })
	}
}

// settleAdmission returns once the caller's request for a task has started it or never will. If the task was refused
// and has left no record, it returns that refusal.
func (m *Manager) settleAdmission(ctx context.Context, id cluster.TaskID) error {
	value, found := m.admissions.Load(admissionKey{id, rest.ActorFrom(ctx).Token})
	if !found {
		return nil
	}
	a := value.(*admission)
	if !a.decided.Swap(true) {
		a.settle()
	}
	if wait.For(ctx, a.settled) && a.output.Load() != nil {
		return a.output.Load().refusalOr(nil)
	}
	return nil
}
