package replica

import (
	"context"
	"time"

	"paas/agent/engine"
	"paas/api/mesh"
	"paas/cluster"
	"paas/internal/wait"
)

const (
	// hungGrace limits the time from SIGTERM to SIGKILL. A frozen process would use all of its grace period.
	hungGrace = 5 * time.Second
	// thawTime is how long the leader may take to withdraw a restart after the replica has begun to respond again.
	thawTime = time.Minute
)

// updateHung tells replicas which containers the leader wants replaced.
func (m *Reconciler) updateHung(set *mesh.AssignmentSet) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, a := range set.Assignments {
		if r := m.replicas[a.ID]; r != nil {
			r.mu.Lock()
			r.want.Hung = a.Hung
			r.mu.Unlock()
			if a.Hung != "" {
				wait.Notify(r.poke)
			}
		}
	}
}

// pausedForCopy reports whether a backup of c's volumes may be the reason why it does not respond.
func (r *replica) pausedForCopy(c engine.Container) bool {
	if c.Frozen && len(c.Volumes) > 0 {
		r.frozenAt = time.Now()
	}
	return time.Since(r.frozenAt) < thawTime
}

// endHung stops a container that does not respond. The replica then starts another one, as after a crash.
func (r *replica) endHung(ctx context.Context, c engine.Container) (happening, []string) {
	if err := r.runtime.Containers.Stop(ctx, c.ID, min(hungGrace, engine.StopGrace(r.assignment().Process))); err != nil {
		return r.retry(ctx, "stop hung container", err)
	}
	if ended, err := r.runtime.Containers.Inspect(ctx, c.ID); err == nil {
		r.obs.ExitCode = ended.ExitCode
	}
	r.outside, r.obs.OOM, r.obs.Symptom = false, false, cluster.Symptom{}
	r.obs.Reason = "stopped responding to requests, so paas restarted it"
	r.crash = crash{reason: r.obs.Reason, at: time.Now()}
	return exited, r.tail(ctx, c.ID)
}
