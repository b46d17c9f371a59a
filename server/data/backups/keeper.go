package backups

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"paas/cluster"
	"paas/cluster/metric"
	"paas/cluster/setting"
	"paas/identity"
	"paas/internal/wait"
	"paas/server/control"
	"paas/server/data/archive"
	"paas/server/data/nodeio"
	"paas/server/fleet"
	"paas/services"
	"paas/store/command"
)

const (
	// logEvery is the interval between pieces of a database's log. The loss of its host loses about that much.
	logEvery = 10 * time.Second
	// copyEvery is the interval at which new pieces are copied to the other places.
	copyEvery = logEvery / 5
	// idleLogEvery applies to a database without changes.
	idleLogEvery = 15 * time.Minute
	// RetryDelay is the delay after a failed full backup. After a gap, retries begin at gapRetry and double.
	RetryDelay = 5 * time.Minute
	gapRetry   = time.Second
	// gapAlert is the time for which a closed gap in the log is still reported.
	gapAlert = time.Hour
	// TimeLimit ends a backup or a restore test that hangs.
	TimeLimit         = 12 * time.Hour
	volumeBackupEvery = 24 * time.Hour
	restoreTestEvery  = 7 * 24 * time.Hour
	sweepEvery        = 10 * time.Minute
	mergeEvery        = 5 * time.Minute
	// restoreTestRetry is the delay before the first restore test, and after a failed one.
	restoreTestRetry = time.Hour
	// maxArchiveLead is how far backups may be dated in the future before a new archive begins. It allows for a failover
	// between hosts whose clocks are both wrong by cluster.MaxClockLead.
	maxArchiveLead = 3 * cluster.MaxClockLead
	// expiryNotice is the time for which an ended archive must have been about to expire, by the monotonic clock. So a
	// wrong clock that is corrected within this time deletes none.
	expiryNotice = 6 * time.Hour
)

// archiveKeeper maintains one archive.
type archiveKeeper struct {
	*control.Plane
	nodes      nodeio.Client
	oneOffs    *fleet.OneOffs
	id         cluster.ArchiveID
	replicator *archive.Replicator
	listed     chan struct{}   // closed after archive.Replicator.Start
	term       <-chan struct{} // identifies the leader's term in which the pieces were listed
	reading    atomic.Pointer[metric.SampleSet]
	gap        chan struct{} // capacity 1: the log has a new gap
	saved      chan struct{} // capacity 1: there is a new full backup
	turns      turns
	spaces     func(cluster.NodeID) []cluster.Space
	running    atomic.Pointer[activity] // the backup or restore that began last, while it runs
	// databaseBehind is set if the database's clock was behind the archive when the last log piece was saved.
	databaseBehind atomic.Bool
	// substitute is what a recovery restores, because the newest data of this inherited archive is unrestorable.
	substitute    atomic.Pointer[Restoration]
	expiringSince time.Time // see expiryNotice; only expire uses it

	saving  *semaphore.Weighted // held while a full backup is made
	logging sync.Mutex          // held while a log piece is made
	savedAt time.Time           // of this keeper's last full backup; guarded by saving
	// restores counts those that are running. Expiry pauses for them, so that they neither wait nor lose their pieces.
	restores atomic.Int32
	// discarded is set by Manager.Discard.
	discarded atomic.Bool

	mu       sync.Mutex
	failures map[archive.Kind]error // of the last attempts; guarded by mu
}

// run does all scheduled work until ctx ends. Each job has its own loop, so that a long one blocks no other.
func (k *archiveKeeper) run(ctx context.Context) {
	if k.record().Inherited != nil {
		k.keepInherited(ctx)
		return
	}
	var jobs sync.WaitGroup
	defer jobs.Wait()
	loop := func(every time.Duration, message string, job func(context.Context) error) {
		jobs.Go(func() { k.Repeat(ctx, every, k.record().App, message, job) })
	}
	jobs.Go(func() { k.followLog(ctx) })
	jobs.Go(func() { k.saveWhenDue(ctx) })
	for _, scope := range []archive.Scope{archive.Servers, archive.Buckets} { // a slow one does not delay the other
		loop(copyEvery, "failed to copy a database's transaction log", func(ctx context.Context) error {
			return k.replicator.ReplicateLog(ctx, scope)
		})
	}
	loop(copyEvery, "failed to list backups", k.replicator.Refresh)
	loop(mergeEvery, "failed to merge a database's transaction log", k.merge)
	jobs.Go(func() {
		k.RepeatOrWake(ctx, logEvery, k.saved, k.record().App, "failed to copy a backup", k.replicateFull)
	})
	loop(time.Minute, "a backup failed its restore test", k.testRestoreIfDue)
	loop(time.Minute, "failed to remove old backups", k.expire)
	loop(sweepEvery, "failed to free the space of old backups", k.sweep)
	for ; ctx.Err() == nil; _ = wait.Sleep(ctx, metric.SampleInterval) {
		k.reading.Store(k.measure(time.Now()))
	}
}

// replicateFull copies the full backups to all places, and keeps the servers' caches within their limit meanwhile.
func (k *archiveKeeper) replicateFull(ctx context.Context) (err error) {
	for more := true; more && ctx.Err() == nil; {
		more, err = k.replicator.Replicate(ctx)
		err = errors.Join(err, k.replicator.Evict(ctx))
	}
	return err
}

// record returns the archive; an empty one after its removal.
func (k *archiveKeeper) record() *cluster.Archive {
	return cmp.Or(k.Store.State().Archive(k.id), &cluster.Archive{})
}

// schedule returns the interval between full backups, and whether the log is saved between them.
func (k *archiveKeeper) schedule() (every time.Duration, logs bool) {
	if s := k.record().Service; s != nil {
		if recipe, err := services.Find(s.Kind); err == nil {
			return recipe.Every, recipe.Has(services.Log)
		}
	}
	return volumeBackupEvery, false
}

// reachable reports whether a backup could be made now.
func (k *archiveKeeper) reachable() bool {
	st, x := k.Store.State(), k.record()
	v, err := st.Volume(x.App, x.Volume)
	if err != nil || !v.Written || !x.EndedAt.IsZero() {
		return false
	}
	_, err = k.nodes.Sessions.Node(v.Node)
	holder := st.HolderOf(v)
	return err == nil && (x.Service == nil || holder != nil && holder.Observed.State == cluster.AllocationHealthy)
}

func (k *archiveKeeper) active() bool { return k.record().Scheduled && k.reachable() }

// note records the result of an attempt, and returns err.
func (k *archiveKeeper) note(kind archive.Kind, err error) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.failures[kind] = err
	return err
}

// fullDue reports whether the newest full backup is old or damaged, or the log does not continue it.
func (k *archiveKeeper) fullDue() bool {
	every, logs := k.schedule()
	has := k.replicator.Summary()
	if has.Broken || has.Full.Until == 0 || k.replicator.Damaged(has.Full) && time.Since(k.savedAt) > RetryDelay {
		return true
	}
	age := backupAge(has.Full.Time(), k.savedAt, logs)
	if since, set := setting.SinceBackupTime(k.Store.State().Settings(), time.Now()); set && every == 24*time.Hour {
		return min(age, time.Since(k.savedAt)) > since // a database whose clock is behind dates its backup too early
	}
	return age >= every
}

// backupAge returns the age of the newest full backup. A leader whose clock was ahead may have dated it in the future;
// then the time of this leader's own last backup counts. Backups with a log are dated by the database instead.
func backupAge(dated, savedAt time.Time, logs bool) time.Duration {
	if !logs && time.Until(dated) > time.Minute {
		return time.Since(savedAt)
	}
	return time.Since(dated)
}

func (k *archiveKeeper) featureLevel() int { return k.Store.State().Settings().FeatureLevel }

// restartIfMisdated begins a new archive after a clock that was ahead has been corrected. Pieces are ordered by their
// times, so this one could only date further backups in the future, where a restore to a time does not find them.
func (k *archiveKeeper) restartIfMisdated(ctx context.Context) {
	if k.saving.Acquire(ctx, 1) != nil {
		return
	}
	defer k.saving.Release(1)
	_, logs := k.schedule()
	all, x := k.replicator.Pieces(), k.record()
	if len(all) == 0 || time.Until(all.End()) <= maxArchiveLead || logs && !k.databaseBehind.Load() || !k.active() ||
		k.featureLevel() < cluster.LevelClockCorrection {
		return
	}
	if time.Now().Before(k.Store.State().Settings().CreatedAt) { // it is the present clock that is wrong
		return
	}
	if _, err := k.Store.Propose(ctx, command.KeepArchive{By: control.Platform(), ID: cluster.ArchiveID(identity.NewID()),
		App: x.App, Volume: x.Volume, Scheduled: true, Succeeds: k.id}); err != nil && ctx.Err() == nil {
		k.Log.Warn("failed to begin a new series of backups", "app", string(x.App), "err", err)
	}
}

// saveWhenDue makes scheduled full backups until ctx ends, and one immediately after a gap in the log.
func (k *archiveKeeper) saveWhenDue(ctx context.Context) {
	for failures := 0; ctx.Err() == nil; {
		k.restartIfMisdated(ctx)
		began, delay := time.Now(), logEvery
		err := k.saveScheduled(ctx)
		if err == nil {
			failures = 0
		} else {
			failures++
			if failures == 1 && ctx.Err() == nil {
				k.Log.Warn("backup failed", "app", string(k.record().App), "err", err)
			}
		}
		switch has := k.replicator.Summary(); {
		case has.Broken && !has.GapEnd.IsZero():
			delay = wait.Delay(gapRetry, RetryDelay, failures+1)
		case err != nil && time.Since(began) > logEvery: // back off after an expensive attempt
			delay = RetryDelay
		}
		select {
		case <-time.After(delay):
		case <-k.gap:
		case <-ctx.Done():
		}
	}
}

// releaseLog lets a database without scheduled backups drop its log.
func (k *archiveKeeper) releaseLog(ctx context.Context) {
	if x := k.record(); x.Service != nil && !x.Scheduled && x.Successor == "" {
		k.logging.Lock()
		defer k.logging.Unlock()
		_ = k.nodes.Call(ctx, x.App, services.Unlog) // else it keeps a bounded amount
		if standby := k.standby(); standby != nil {
			_, _ = k.nodes.InMember(ctx, standby, nodeio.Script{Name: services.Unlog})
		}
	}
}

// measure returns the values that alerts watch; nil for an archive that ended.
func (k *archiveKeeper) measure(now time.Time) *metric.SampleSet {
	x := k.record()
	if !x.EndedAt.IsZero() {
		return nil
	}
	r := &metric.SampleSet{Labels: []string{"app", string(x.App), "volume", string(x.Volume)}}
	if due, has := x.CreatedAt, k.replicator.Summary(); x.Scheduled {
		every, logs := k.schedule()
		if spans := has.Spans; len(spans) > 0 {
			due = has.Full.Time().Add(every)
			if logs {
				due = cluster.Earlier(due.Add(TimeLimit), spans[len(spans)-1].To.Add(idleLogEvery))
			}
		}
		r.Add(metric.ArchiveOverdue, max(0, now.Sub(due).Seconds()))
		if logs {
			r.Add(metric.ArchiveGap, metric.BoolValue(recentGap(has, now)))
		}
	}
	r.Add(metric.ArchiveUnreadable, metric.BoolValue(x.Rehearsal != nil && x.Rehearsal.Failed))
	r.Add(metric.ArchiveUncopied, metric.BoolValue(slices.ContainsFunc(k.replicator.Copies(), func(c archive.Copy) bool {
		return c.Failure != nil && !c.Former
	})))
	return r
}
