package writecheck

import (
	"context"
	"errors"
	"sync"
	"time"

	"paas/cluster"
	"paas/internal/wait"
	"paas/services"
	"paas/services/failover"
)

const (
	// interval separates the tests of a healthy member, and retryInterval those of a failing one.
	interval      = 10 * time.Second
	retryInterval = 2 * time.Second
	// timeLimit bounds a test write on hosts of normal speed.
	timeLimit = 5 * time.Second
	// failuresToReport in a row make a member unhealthy.
	failuresToReport = 2
)

// Result is the outcome of a member's recent tests. The zero value means that nothing is known.
type Result struct {
	Disk failover.Disk
	// Error is the reason why the member cannot write; "" if it can.
	Error string
}

// Run executes a command in a member. It returns the exit code and the end of the standard error.
type Run func(ctx context.Context, member *cluster.Allocation, command []string) (code int, stderr string, err error)

// Results holds the results of all members. The zero value is ready, and it is safe for concurrent use.
type Results struct {
	of sync.Map // Result by container ID
}

// Of returns the result of a member, which may be nil.
func (r *Results) Of(member *cluster.Allocation) Result {
	if member == nil {
		return Result{}
	}
	found, _ := r.of.Load(member.Observed.ContainerID)
	result, _ := found.(Result)
	return result
}

// Watch tests one process type of a service until ctx ends.
func (r *Results) Watch(ctx context.Context, state func() *cluster.State, name cluster.AppName, t cluster.ProcessType, run Run) {
	var container string
	defer func() { r.of.Delete(container) }()
	for failures := 0; ; {
		tested, result := test(ctx, state(), name, t, run)
		if tested != container {
			r.of.Delete(container)
			container, failures = tested, 0
		}
		delay := retryInterval
		if result.Error == "" {
			failures = 0
			if result.Disk == failover.DiskOK {
				delay = interval
			}
		} else {
			failures++
			if failures < failuresToReport {
				result.Error = ""
			}
		}
		if container != "" {
			r.of.Store(container, result)
		}
		if wait.Sleep(ctx, delay) != nil {
			return
		}
	}
}

// test runs one test, and returns the container that it ran in. A member that is starting or stopping is not tested.
func test(ctx context.Context, st *cluster.State, name cluster.AppName, t cluster.ProcessType, run Run) (string, Result) {
	app, err := st.App(name)
	member := st.Member(name, t)
	if err != nil || app.Service == nil || member == nil || member.Observed.State != cluster.AllocationHealthy {
		return "", Result{}
	}
	recipe, err := services.Find(app.Service.Kind)
	if err != nil {
		return "", Result{}
	}
	limit := timeLimit
	if app.Pair != nil {
		limit = failover.Scale(app.Pair, limit)
	}
	command := recipe.ProbeDisk(*app.Service, limit)
	if t == app.Service.Process() && !app.HoldsConnections() {
		command = recipe.ProbeCommit(*app.Service, limit)
	}
	return member.Observed.ContainerID, check(ctx, member, command, limit, run)
}

func check(ctx context.Context, member *cluster.Allocation, command []string, limit time.Duration, run Run) Result {
	ctx, cancel := context.WithTimeout(ctx, 4*limit)
	defer cancel()
	code, stderr, err := run(ctx, member, command)
	switch {
	case err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded):
		return Result{Disk: failover.DiskHung, Error: "a test write did not finish"}
	case err != nil:
		return Result{}
	case code == 0:
		return Result{Disk: failover.DiskOK}
	case code == services.DiskHung:
		return Result{Disk: failover.DiskHung, Error: stderr}
	case code == services.DiskFull:
		return Result{Disk: failover.DiskFull, Error: stderr}
	}
	return Result{Disk: failover.DiskOK, Error: "a test write failed: " + stderr}
}
