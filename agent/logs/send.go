package logs

import (
	"context"
	"errors"
	"time"

	"paas/cluster"
	"paas/internal/wait"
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
			o.log.Warn("no server accepted logs for too long; the oldest logs were dropped", "parts", n)
		}
		record, number, err := in.oldest()
		switch {
		case errors.Is(err, errDamaged):
			o.log.Warn("skipped a corrupt part of the log spool", "err", errors.Join(err, o.spool.skip(number)))
			continue
		case err != nil:
			o.log.Warn("cannot read the log spool", "err", err)
			_ = wait.Sleep(ctx, readRetryDelay)
			continue
		case record == nil:
			wait.For(ctx, o.spool.more)
			continue
		case len(record) == 0 || record[0] != recordLines:
			o.spool.done(number)
			continue
		}
		err = o.send(ctx, record[1:])
		switch {
		case cluster.KindOf(err) == cluster.KindInvalid: // it must not block later records
			o.log.Error("dropped a batch of logs that no server can read", "err", err)
		case err != nil:
			if !told && ctx.Err() == nil {
				o.log.Warn("no server accepts replica logs; spooling them to disk", "err", err)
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
