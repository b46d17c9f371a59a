package replica

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"time"

	"paas/agent/engine"
	"paas/agent/logs"
	"paas/cluster"
	"paas/cluster/format"
	"paas/internal/wait"
)

// The steps of a replica that make and end its container.

// begin adopts the container that was found, or makes one.
func (r *replica) begin(ctx, live context.Context) (happening, []string) {
	if err := r.users.take(live, r.assignment()); err != nil {
		return nothing, nil
	}
	if r.found == "" {
		if r.obs.ContainerID != "" {
			r.obs.Reason = ""
			return endedOutside, nil // removed by paas down, or by a cleanup of the host
		}
		return r.launch(ctx, live)
	}
	var c engine.Container
	err := patiently(live, func() (err error) {
		c, err = r.runtime.Containers.Inspect(live, r.found)
		return err
	})
	switch {
	case errors.Is(err, engine.ErrNoContainer):
		return r.launch(ctx, live)
	case err != nil:
		return r.retry(live, "inspect container", err)
	}
	return r.adopt(ctx, live, c)
}

// adopt keeps c if it matches the assignment, so that a restart of the agent does not restart replicas.
func (r *replica) adopt(ctx, live context.Context, c engine.Container) (happening, []string) {
	known, last := r.obs.ContainerID == c.ID, r.obs.State
	if known {
		r.elsewhere = r.obs.Port()
	}
	r.obs.ContainerID = c.ID
	switch {
	case c.Created:
		return r.launch(ctx, live)
	case c.Running && c.Spec != r.spec().Hash():
		r.log.Warn("container does not match its spec", "container", c.ID)
		if err := r.discard(ctx, c.ID, engine.StopGrace(r.assignment().Process)); err != nil {
			return r.retry(live, "replace container", err)
		}
		return r.launch(ctx, live)
	case !c.Running && known && phaseBackoff.state() == last:
		return foundWaiting, nil
	case !c.Running:
		r.served = r.hasCheck() && (last == phaseHealthy.state() || last == phaseUnhealthy.state())
		return r.exitedAs(ctx, c)
	}
	if c.Frozen && len(c.Volumes) > 0 { // the last agent ended during a backup
		if err := r.runtime.VolumeData.Thaw(ctx, c.ID); err != nil {
			return r.retry(live, "unpause container", err)
		}
	}
	r.see(c)
	r.resumeRelay()
	switch {
	case known && last == phaseHealthy.state():
		return foundHealthy, nil
	case known && last == phaseUnhealthy.state():
		return foundUnhealthy, nil
	}
	return containerStarted, nil
}

// fetch pulls the image. A missing image is a permanent failure. Other errors are retried a few times, because the
// registry may be starting too.
func (r *replica) fetch(ctx, live context.Context) (happening, []string) {
	ref := r.spec().Image
	release, err := r.pins.Hold(live, ref)
	if err != nil {
		return nothing, nil
	}
	defer release()
	err = patiently(live, func() error {
		return r.runtime.Images.Fetch(live, ref, func() { r.board.notePullProgress(r.assignment().ID) })
	})
	if err == nil {
		return r.launch(ctx, live)
	}
	r.tries++
	if live.Err() == nil && (errors.Is(err, engine.ErrNoImage) || r.tries >= fetchTries) {
		r.obs.ContainerID = ""
		r.obs.Reason = "cannot fetch image: " + oneLine(err.Error())
		if errors.Is(err, engine.ErrNoImage) {
			r.obs.Reason = "its image is not in the registry, as after a restore without images: push or deploy the app again"
		}
		return imageImpossible, nil
	}
	r.log.Warn("image not fetched", "try", r.tries, "err", err)
	_ = wait.Sleep(live, time.Duration(r.tries)*time.Second)
	return nothing, nil
}

// rest waits before the next start, longer each time.
func (r *replica) rest(ctx, live context.Context) (happening, []string) {
	if wait.Sleep(live, r.backoff.Next()) != nil {
		return nothing, nil
	}
	return r.launch(ctx, live)
}

// launch makes a fresh container and starts it. Creating and starting are not
// interrupted by a stop: half a start is harder to clean up than a whole one.
func (r *replica) launch(ctx, live context.Context) (happening, []string) {
	s := r.spec()
	release, err := r.pins.Hold(live, s.Image)
	if err != nil {
		return nothing, nil
	}
	defer release() // its container keeps it now
	if err := patiently(live, func() error { return r.findImage(live, s) }); err != nil {
		return r.imageError(live, err)
	}
	if err := r.fence(ctx, live); err != nil {
		return r.retry(live, "wait for the volume", err)
	}
	if err := r.dataFiles.Save(ctx, r.assignment(), r.obs.ContainerID); err != nil {
		return r.retry(live, "save files", err)
	}
	select {
	case r.starts <- struct{}{}:
		defer func() { <-r.starts }()
	case <-live.Done():
		return nothing, nil
	}
	r.preserve(ctx, r.obs.ContainerID)
	var c engine.Container
	err = patiently(live, func() (err error) {
		c, err = r.start(ctx, s)
		return err
	})
	switch {
	case live.Err() != nil:
		return nothing, nil
	case errors.Is(err, engine.ErrNoImage):
		return r.imageError(live, err)
	case err != nil:
		return r.refused(c, err), nil
	}
	r.see(c)
	if !c.Running {
		wait.Notify(r.poke)
	}
	return containerStarted, nil
}

// findImage returns ErrNoImage if the image of s is missing. Without volumes it trusts the cache, because Create reports
// a missing image too. With volumes it asks the engine, so that fence does not stop their previous user for a container
// that cannot be created.
func (r *replica) findImage(ctx context.Context, s engine.Spec) error {
	if len(s.Assignment.Mounts) == 0 {
		_, err := r.runtime.Images.Config(ctx, s.Image)
		return err
	}
	if has, err := r.runtime.Images.Has(ctx, s.Image); has || err != nil {
		return err
	}
	return engine.ErrNoImage
}

// imageError starts a pull if the image is missing and was not just pulled. Otherwise the step is retried.
func (r *replica) imageError(live context.Context, err error) (happening, []string) {
	if errors.Is(err, engine.ErrNoImage) && r.phase != phasePulling {
		return imageMissing, nil
	}
	return r.retry(live, "look for image", err)
}

// refused records that a container did not start. Repeated failures for the same missing volume count only once.
func (r *replica) refused(c engine.Container, err error) happening {
	reason := "cannot start: " + oneLine(r.maskReferences(err.Error()))
	if errors.Is(err, engine.ErrNoVolume) {
		r.backoff = backoffFrom(min(r.backoff.Next(), volumeRetry))
		if r.phase == phaseBackoff && r.obs.Reason == reason {
			return nothing
		}
	}
	r.outside = false
	r.obs.Reason, r.obs.ExitCode, r.obs.OOM, r.obs.Symptom = reason, c.ExitCode, false, cluster.Symptom{NotStarted: true}
	return exited
}

// start creates, starts and inspects a container.
func (r *replica) start(ctx context.Context, s engine.Spec) (engine.Container, error) {
	id, err := r.runtime.Containers.Create(ctx, s)
	if err != nil {
		return engine.Container{}, err
	}
	r.logs.Forget(r.obs.ContainerID) // the new one took its place
	r.obs.ContainerID, r.elsewhere = id, 0
	r.oom.Store(false)
	r.killed.Store(false)
	if err := r.runtime.Containers.Start(ctx, id); err != nil {
		c, _ := r.runtime.Containers.Inspect(ctx, id) // for its exit code only
		return c, err
	}
	select {
	case <-r.poke: // this inspection covers all events so far
	default:
	}
	return r.runtime.Containers.Inspect(ctx, id)
}

// see copies the reported fields of a running container from c.
func (r *replica) see(c engine.Container) {
	r.obs.ContainerID, r.obs.StartedAt, r.pid = c.ID, c.StartedAt.UTC(), c.PID
	r.trackProcess(r.assignment().ID, r.pid)
	r.watchMemory(c)
	r.logs.Follow(r.assignment(), c.ID)
	r.obs.Address = ""
	if port := r.port(); port != 0 && c.IP != "" {
		r.obs.Address = net.JoinHostPort(c.IP, strconv.Itoa(port))
	}
}

// end removes the container of a replica that is given up. Its logs remain readable.
func (r *replica) end(ctx context.Context) (happening, []string) {
	id := r.obs.ContainerID
	err := patiently(ctx, func() error {
		return r.runtime.Containers.Stop(ctx, id, engine.StopGrace(r.assignment().Process))
	})
	if err != nil && !errors.Is(err, engine.ErrNoContainer) {
		return r.retry(ctx, "stop container", err)
	}
	if c, err := r.runtime.Containers.Inspect(ctx, id); err == nil {
		r.obs.ExitCode = c.ExitCode
	}
	log := r.tail(ctx, id)
	if err := r.discard(ctx, id, 0); err != nil {
		return r.retry(ctx, "remove container", err)
	}
	return exited, log
}

// vanish ends and removes everything of the allocation.
func (r *replica) vanish(ctx context.Context) (happening, []string) {
	a := r.assignment()
	var all []engine.Container
	err := patiently(ctx, func() (err error) {
		all, err = r.runtime.Containers.List(ctx)
		return err
	})
	for _, c := range all {
		if c.Allocation != a.ID || c.OneOff != "" {
			continue
		}
		if err = r.discard(ctx, c.ID, engine.StopGrace(a.Process)); err != nil {
			break
		}
	}
	if err != nil {
		return r.retry(ctx, "remove container", err)
	}
	return endedAsWanted, nil
}

// discard stops and removes one container, and keeps its logs.
func (r *replica) discard(ctx context.Context, id string, grace time.Duration) error {
	err := patiently(ctx, func() error { return r.runtime.Containers.Stop(ctx, id, grace) })
	if errors.Is(err, engine.ErrNoContainer) {
		r.logs.Forget(id)
		return nil
	}
	if err != nil {
		return err
	}
	if c, err := r.runtime.Containers.Inspect(ctx, id); err == nil && id == r.obs.ContainerID {
		r.obs.ExitCode = c.ExitCode
	}
	if err := r.dataFiles.Save(ctx, r.assignment(), id); err != nil {
		return err
	}
	r.preserve(ctx, id)
	err = patiently(ctx, func() error { return r.runtime.Containers.Remove(ctx, id) })
	if err == nil {
		r.logs.Forget(id)
	}
	return err
}

// preserve keeps the last lines of a container that is about to go.
func (r *replica) preserve(ctx context.Context, id string) {
	if id != "" {
		r.logs.Finish(ctx, r.assignment(), id)
		r.archive.Save(ctx, r.runtime.Logs, r.assignment().ID, id)
	}
}

// tail returns a container's last log lines, for the report of its failure.
func (r *replica) tail(ctx context.Context, id string) []string {
	var out []string
	size := 0
	for _, e := range logs.ReadTail(ctx, r.runtime.Logs, id, evidenceLines) {
		out, size = append(out, e.Text), size+len(e.Text)
	}
	for size > evidenceBytes {
		out, size = out[1:], size-len(out[0])
	}
	return out
}

// exitedAs reports how c exited. An external stop, including Docker's shutdown, and an unobserved exit, as in a
// shutdown of the host, do not count as crashes.
func (r *replica) exitedAs(ctx context.Context, c engine.Container) (happening, []string) {
	ran := c.FinishedAt.Sub(c.StartedAt)
	r.obs.ContainerID, r.obs.StartedAt = c.ID, c.StartedAt.UTC()
	r.obs.ExitCode = c.ExitCode
	hadOOMKill := c.OOM || r.oom.Load() // some process was killed, not necessarily the main one
	r.obs.OOM, r.obs.Symptom = hadOOMKill && c.ExitCode == exitKilled, cluster.Symptom{OutOfMemory: hadOOMKill}
	// A container that is found dead needs no comparison of times, which a clock step during boot would mislead.
	killed, seen := r.killed.Load(), r.phase != phasePending && r.watched.saw(c.FinishedAt)
	final := !r.served && !r.assignment().Process.Container.RestartPolicy().Restarts(c.ExitCode)
	seen = seen || final && r.exitedByItself(ctx, c)
	r.outside = !r.obs.OOM && (killed || !seen)
	r.obs.Reason = fmt.Sprintf("exited with code %d after %s", c.ExitCode, format.Uptime(ran))
	switch eviction := r.memory.Eviction(); {
	case eviction != "":
		r.obs.Reason, r.obs.OOM, r.obs.Symptom, r.outside = eviction, true, cluster.Symptom{Evicted: true}, false
	case r.obs.OOM:
		r.obs.Reason = fmt.Sprintf("ran out of memory (limit %d MiB) after %s", r.assignment().Process.MemoryBytes>>20, format.Uptime(ran))
	case hadOOMKill:
		r.obs.Reason += fmt.Sprintf("; one of its processes had run out of memory (limit %d MiB)", r.assignment().Process.MemoryBytes>>20)
	case killed:
		r.obs.Reason += ", stopped outside paas"
	case !seen:
		r.obs.Reason += ", while paas or Docker was down"
	}
	if !r.outside {
		r.crash = crash{reason: "crashed before: " + r.obs.Reason, at: c.FinishedAt}
	}
	if r.outside || !final || !seen && r.phase == phasePending {
		return r.ended(), r.tail(ctx, c.ID)
	}
	return r.finishAs(ctx, c)
}

// signalMargin covers the 10 s that "docker stop" waits by default.
const signalMargin = 15 * time.Second

// exitedByItself asks the engine about an exit that was not observed. The exit code is no evidence, because a worker also
// exits with 0 when its host shuts down. In doubt, the replica starts again.
func (r *replica) exitedByItself(ctx context.Context, c engine.Container) bool {
	since := cluster.Later(c.StartedAt, c.FinishedAt.Add(-engine.StopGrace(r.assignment().Process)-signalMargin))
	own, err := r.runtime.Engine.ExitedByItself(ctx, c.ID, since)
	if err != nil {
		r.log.Warn("cause of an exit not read", "container", c.ID, "err", err)
	}
	return own
}

// finishAs removes the container of a replica that does not start again. Its logs remain readable.
func (r *replica) finishAs(ctx context.Context, c engine.Container) (happening, []string) {
	log := r.tail(ctx, c.ID)
	if err := r.discard(ctx, c.ID, 0); err != nil {
		r.log.Warn("container not removed", "container", c.ID, "err", err) // the reconciler sweeps it
	}
	if c.ExitCode == 0 {
		return completed, nil
	}
	return exitedForGood, log
}

// exitKilled is the exit code after SIGKILL, also of a shell whose program it ended.
const exitKilled = 137

// retry reports a failed action and waits. The phase does not change.
func (r *replica) retry(live context.Context, what string, err error) (happening, []string) {
	if live.Err() == nil {
		r.log.Warn("replica step failed", "step", what, "phase", r.phase, "err", err)
		_ = wait.Sleep(live, time.Second)
	}
	return nothing, nil
}

// oneLine fits an engine's error into an observation.
func oneLine(s string) string { return format.Excerpt(s, 300) }
