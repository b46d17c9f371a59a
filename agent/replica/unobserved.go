package replica

import (
	"context"
	"errors"
	"slices"
	"time"

	"paas/agent/engine"
	"paas/cluster"
)

const (
	// signalMargin covers the 10 s that "docker stop" waits by default.
	signalMargin = 15 * time.Second
	// shutdownMargin covers the 90 s that systemd waits for a process at a shutdown.
	shutdownMargin = 2 * time.Minute
	// maxSeedTime tells a command that has done its work from a worker that a user has stopped.
	maxSeedTime = time.Hour
	// exitUnknown is Docker's exit code for a container that it finds dead. The time of that exit is Docker's own start.
	exitUnknown = 255
)

// uptime is a period in which neither Docker nor the host began to shut down.
type uptime struct{ from, until time.Time }

// readUptimes returns the periods that the exited containers prove, because a shutdown stops all containers together.
// It must run before their replicas replace them.
func (m *Reconciler) readUptimes(ctx context.Context, all []engine.Container) (periods []uptime) {
	for _, listed := range all {
		if listed.Running || listed.Created {
			continue
		}
		a, assigned := m.Assignment(listed.Allocation)
		if !assigned {
			continue
		}
		if c, err := m.shared.runtime.Containers.Inspect(ctx, listed.ID); err == nil && c.ExitCode != exitUnknown {
			periods = append(periods, uptime{c.StartedAt, c.FinishedAt.Add(-engine.StopGrace(a.Process) - shutdownMargin)})
		}
	}
	return periods
}

// exitedByItself asks the engine about an exit that was not observed. The exit code is no evidence, because a worker also
// exits with 0 when its host shuts down. In doubt, the replica starts again.
func (r *replica) exitedByItself(ctx context.Context, c engine.Container) bool {
	since := cluster.Later(c.StartedAt, c.FinishedAt.Add(-engine.StopGrace(r.assignment().Process)-signalMargin))
	own, err := r.runtime.Engine.ExitedByItself(ctx, c.ID, since)
	if errors.Is(err, engine.ErrNoHistory) {
		return c.ExitCode == 0 && c.FinishedAt.Sub(c.StartedAt) <= maxSeedTime &&
			slices.ContainsFunc(r.uptimes, func(u uptime) bool { return u.from.Before(c.FinishedAt) && c.FinishedAt.Before(u.until) })
	}
	if err != nil {
		r.log.Warn("cause of an exit not read", "container", c.ID, "err", err)
	}
	return own
}
