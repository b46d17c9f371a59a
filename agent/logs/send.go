package logs

import (
	"context"
	"errors"
	"time"

	"paas/cluster"
	"paas/wait"
)

const (
	// sendRetryDelay is the delay after a failed send, and readRetryDelay the delay after a spool file could not be
	// opened.
	sendRetryDelay, readRetryDelay = time.Second, 10 * time.Second
)

// sendSpool sends the spooled records to the servers, oldest first.
func (o *Collector) sendSpool(ctx context.Context) error {
	in := &spoolReader{spool: o.spool}
	defer in.close()
	for told := false; ctx.Err() == nil; {
		if n := o.spool.lost(); n > 0 {
			o.log.Warn("no server took output for too long: the oldest of it is lost", "parts", n)
		}
		record, number, err := in.oldest()
		switch {
		case errors.Is(err, errDamaged):
			o.log.Warn("a part of the output that waits is damaged and left out", "err", errors.Join(err, o.spool.skip(number)))
			continue
		case err != nil:
			o.log.Warn("the output that waits cannot be read now", "err", err)
			_ = wait.Sleep(ctx, readRetryDelay)
			continue
		case record == nil:
			select {
			case <-o.spool.more:
			case <-ctx.Done():
			}
			continue
		case len(record) == 0 || record[0] != recordLines:
			o.spool.done(number)
			continue
		}
		err = o.send(ctx, record[1:])
		switch {
		case cluster.KindOf(err) == cluster.KindInvalid: // it must not block later records
			o.log.Error("a part of the output is left out, because no server can read it", "err", err)
		case err != nil:
			if !told && ctx.Err() == nil {
				o.log.Warn("no server takes output of replicas; it waits on the disk", "err", err)
				told = true
			}
			_ = wait.Sleep(ctx, sendRetryDelay)
			continue
		default:
			told = false
		}
		o.spool.done(number)
	}
	return nil
}
