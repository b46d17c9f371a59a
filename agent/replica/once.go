package replica

import (
	"context"
	"errors"
	"fmt"
	"time"

	"paas/agent/engine"
	"paas/api/mesh"
	"paas/cluster"
	"paas/internal/wait"
)

// startTimeout limits the start of a run's container, which a shutdown of the agent does not interrupt.
const startTimeout = 30 * time.Second

// runOnce takes a run of a job, or a detached command, to its result. The container is never started twice, and
// outlives ctx. live also ends when the run should stop.
func (r *replica) runOnce(ctx, live context.Context) {
	a := r.assignment()
	_ = r.users.take(live, a) // the steps below see the end of live
	c, err := r.inspectRun(ctx, r.found)
	started := r.obs.State >= cluster.AllocationStarting || a.Run.Started || err == nil && !c.Created
	if ctx.Err() != nil {
		return
	}
	if started {
		if r.found != "" {
			r.obs.ContainerID = r.found
		}
	} else if err := r.startOnce(ctx, live); err != nil {
		if ctx.Err() == nil {
			r.notStarted(live, err)
			r.finish(ctx)
		}
		return
	}
	r.awaitResult(ctx, live)
	if ctx.Err() == nil {
		r.finish(ctx)
	}
}

// inspectRun inspects a container. It returns only ErrNoContainer and the error of ctx, and retries all others.
func (r *replica) inspectRun(ctx context.Context, id string) (engine.Container, error) {
	for id != "" {
		c, err := r.runtime.Containers.Inspect(ctx, id)
		if err == nil || errors.Is(err, engine.ErrNoContainer) {
			return c, err
		}
		if err := wait.Sleep(ctx, engineRetry); err != nil {
			return c, err
		}
	}
	return engine.Container{}, engine.ErrNoContainer
}

// startOnce creates the container, records on disk that it was started, and starts it. After an error it has not run.
func (r *replica) startOnce(ctx, live context.Context) error {
	s := r.spec()
	release, err := r.pins.Hold(live, s.Image)
	if err != nil {
		return err
	}
	defer release()
	if err := r.prepareRun(ctx, live, &s); err != nil {
		return err
	}
	select {
	case r.starts <- struct{}{}:
		defer func() { <-r.starts }()
	case <-live.Done():
		return live.Err()
	}
	err = patiently(live, func() (err error) {
		r.obs.ContainerID, err = r.runtime.Containers.Create(ctx, s)
		return err
	})
	if err = errors.Join(err, live.Err()); err != nil {
		return err
	}
	r.obs.State = cluster.AllocationStarting
	if err := r.save(mesh.Observed{ID: s.Assignment.ID, Observation: r.obs}); err != nil {
		return fmt.Errorf("record the start: %w", err)
	}
	starting, cancel := context.WithTimeout(context.WithoutCancel(ctx), startTimeout)
	defer cancel()
	if err := r.runtime.Containers.Start(starting, r.obs.ContainerID); err != nil {
		if c, unknown := r.inspectRun(ctx, r.obs.ContainerID); unknown == nil && c.Created {
			r.obs.ExitCode = c.ExitCode
			return err
		}
		r.log.Warn("start of a run not confirmed", "err", err) // awaitResult finds out
	}
	return nil
}

// prepareRun gets the image and the volumes, and puts a one-off command into s.
func (r *replica) prepareRun(ctx, live context.Context, s *engine.Spec) error {
	backoff := wait.Backoff{First: time.Second, Limit: 4 * time.Second}
	for try := 1; ; try++ {
		err := patiently(live, func() error {
			if present, err := r.runtime.Images.Has(live, s.Image); present || err != nil {
				return err
			}
			r.report(cluster.AllocationPulling)
			return r.runtime.Images.Fetch(live, s.Image, func() { r.board.notePullProgress(s.Assignment.ID) })
		})
		if err == nil {
			break
		}
		if try == fetchTries || errors.Is(err, engine.ErrNoImage) || wait.Sleep(live, backoff.Next()) != nil {
			return fmt.Errorf("fetch image: %w", err)
		}
	}
	if p, command := &s.Assignment.Process, s.Assignment.Run.Command; len(command) > 0 {
		image, err := r.runtime.Images.Config(live, s.Image)
		if err != nil {
			return fmt.Errorf("inspect image: %w", err)
		}
		p.KeepEntrypoint, p.Command = image.UsesEntrypoint(*p, command), command
	}
	return r.fence(ctx, live)
}

func (r *replica) notStarted(live context.Context, err error) {
	r.obs.Result, r.obs.Reason = cluster.RunFailed, "did not run: "+oneLine(r.maskReferences(err.Error()))
	if live.Err() != nil {
		r.obs.Result, r.obs.Reason = cluster.RunStopped, "was stopped"
	}
}

// awaitResult waits until the container has ended, and stops it at its timeout or when live ends. It sets the result,
// unless ctx ends first.
func (r *replica) awaitResult(ctx, live context.Context) {
	var stoppedAs cluster.RunStatus
	var timeout <-chan time.Time
	process := r.assignment().Process
	for {
		c, err := r.inspectRun(ctx, r.obs.ContainerID)
		switch {
		case ctx.Err() != nil:
			return
		case err != nil:
			r.obs.Result, r.obs.Reason = cluster.RunUnknown, "did not finish: its container was removed"
			return
		case c.Created: // after a power loss, Docker may not remember that it ran
			r.obs.Result, r.obs.Reason = cluster.RunUnknown, "did not finish: its node restarted while starting it"
			return
		case !c.Running:
			r.setResult(c, stoppedAs)
			return
		}
		r.see(c)
		r.report(cluster.AllocationHealthy)
		if timeout == nil && process.Job != nil {
			timeout = time.After(time.Until(c.StartedAt.Add(process.Job.Timeout)))
		}
		if stoppedAs == "" {
			select {
			case <-r.poke:
				continue
			case <-timeout:
				stoppedAs = cluster.RunTimedOut
			case <-live.Done():
				stoppedAs = cluster.RunStopped
			}
		}
		if ctx.Err() != nil {
			return
		}
		if err := r.runtime.Containers.Stop(ctx, c.ID, engine.StopGrace(process)); err != nil {
			r.retry(ctx, "stop container", err)
		}
	}
}

// setResult describes the end of c. stoppedAs is the result if the agent has stopped it.
func (r *replica) setResult(c engine.Container, stoppedAs cluster.RunStatus) {
	o, a := &r.obs, r.assignment()
	o.StartedAt, o.Duration, o.ExitCode = c.StartedAt.UTC(), max(0, c.FinishedAt.Sub(c.StartedAt)), c.ExitCode
	o.OOM = (c.OOM || r.oom.Load()) && c.ExitCode == exitKilled
	o.Result, o.Reason = cluster.RunFailed, fmt.Sprintf("exited with code %d", c.ExitCode)
	switch {
	case stoppedAs == cluster.RunTimedOut:
		o.Result, o.Reason = stoppedAs, "was stopped at its timeout of "+a.Process.Job.Timeout.String()
	case stoppedAs == cluster.RunStopped:
		o.Result, o.Reason = stoppedAs, "was stopped"
	case r.memory.Eviction() != "" && c.ExitCode != 0:
		o.Reason, o.OOM = r.memory.Eviction(), true
	case o.OOM:
		o.Reason = fmt.Sprintf("ran out of memory (limit %d MiB)", a.Process.MemoryBytes>>20)
	case c.ExitCode == exitNotFound && len(a.Run.Command) > 0:
		o.Reason = "did not run: command not found in the image"
	case c.ExitCode == 0:
		o.Result = cluster.RunSucceeded
	}
}

// exitNotFound is the exit code of shells and of Docker's init for a missing program.
const exitNotFound = 127

// finish collects the logs and reports the result, and only then removes the container.
func (r *replica) finish(ctx context.Context) {
	r.preserve(ctx, r.obs.ContainerID)
	if ctx.Err() != nil {
		return
	}
	r.logs.Forget(r.obs.ContainerID)
	r.trackProcess(r.assignment().ID, 0)
	r.log.Info("run ended", "result", r.obs.Result, "reason", r.obs.Reason)
	if r.obs.Result.Failure() {
		r.report(cluster.AllocationFailed, r.outputOfRun(ctx)...)
	} else {
		r.report(cluster.AllocationStopped)
	}
	if id := r.obs.ContainerID; id != "" {
		_ = r.runtime.Containers.Remove(ctx, id) // on failure, the Reconciler removes it as unassigned
	}
}

// outputOfRun returns the last lines of a run, or nil if it got no container.
func (r *replica) outputOfRun(ctx context.Context) []string {
	if r.obs.ContainerID == "" {
		return nil
	}
	return r.tail(ctx, r.obs.ContainerID)
}

// report publishes the observation of a run, with the last lines of one that has failed.
func (r *replica) report(state cluster.AllocationState, log ...string) {
	r.obs.State = state
	r.board.Put(mesh.Observed{ID: r.assignment().ID, Observation: r.obs, Log: log})
	if len(r.assignment().Mounts) > 0 {
		r.inventory.Refresh()
	}
}
