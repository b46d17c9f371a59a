package backups

import (
	"cmp"
	"context"
	"time"

	"paas/api"
	"paas/server/control"
)

// activity is a running backup or restore.
type activity struct {
	name  string
	meter *api.Meter
}

// begin shows the progress of a backup or restore in the list of backups until done is called, and in report unless that is nil.
func (k *archiveKeeper) begin(name string, report *control.Report, totalBytes int64) (meter *api.Meter, done func()) {
	report = cmp.Or(report, control.NewReport(nil))
	a, began := &activity{name, report.Meter(totalBytes)}, time.Now()
	k.running.Store(a)
	return a.meter, func() {
		k.running.CompareAndSwap(a, nil)
		if time.Since(began) >= time.Second {
			report.Send(api.Progress{Kind: api.ProgressWaiting}) // the last estimate no longer holds
		}
	}
}

const (
	// scheduledAtOnce limits the scheduled backups and restore tests, each of which needs about 20 MB of the leader's memory.
	scheduledAtOnce = 2
	// maxTurn is the time after which a long one no longer holds up the others.
	maxTurn = 10 * time.Minute
)

// turns is a semaphore for scheduled work.
type turns chan struct{}

// take waits for a turn or the end of ctx. The caller calls release in both cases.
func (t turns) take(ctx context.Context) (release func()) {
	select {
	case t <- struct{}{}:
	case <-ctx.Done():
		return func() {}
	}
	limit := time.AfterFunc(maxTurn, func() { <-t })
	return func() {
		if limit.Stop() {
			<-t
		}
	}
}
