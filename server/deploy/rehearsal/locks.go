package rehearsal

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"paas/api"
	"paas/cluster/format"
	"paas/server/control"
	"paas/services"
)

// maxSampleBytes limits a line of services.WatchLocks. It has about 25 bytes for each lock.
const maxSampleBytes = 16 << 20

// lockGrace is how long a migration may continue beyond the limit for locks. The end of a lock can be reported late.
const lockGrace = 5 * time.Second

var errLockedTooLong = errors.New("a lock exceeded the limit")

// lockAlarm returns a context that ends with errLockedTooLong, and the function that gets the samples of longestLocks. A
// limit of 0 is none. stop ends the context too.
func lockAlarm(ctx context.Context, limit time.Duration) (_ context.Context, sampled func(lockSample), stop func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	alarm := time.AfterFunc(time.Hour, func() { cancel(errLockedTooLong) })
	alarm.Stop()
	return ctx, func(s lockSample) {
		switch {
		case limit > 0 && s.longestEnded > limit:
			cancel(errLockedTooLong)
		case limit > 0 && s.held:
			alarm.Reset(limit + lockGrace - s.oldestHeld)
		default:
			alarm.Stop()
		}
	}, func() { alarm.Stop(); cancel(nil) }
}

// withLockWatch calls work, and adds the locks that the copies have meanwhile to the result.
func (r *run) withLockWatch(ctx context.Context, work func(context.Context) error) error {
	for _, c := range r.copies {
		if recipe, err := services.Find(c.original.Service.Kind); err == nil && recipe.Has(services.WatchLocks) {
			inner := work
			work = func(ctx context.Context) error { return r.watchLocks(ctx, c, inner) }
		} else if r.Release.Rollout.RehearseMaxLock > 0 && !c.original.Service.Cache {
			r.report.Line(fmt.Sprintf("rehearse_max_lock does not apply to %s, because only Postgres reports its locks", c.original.Name))
		}
	}
	return work(ctx)
}

// watchLocks is withLockWatch for one copy. It interrupts work once a lock has exceeded the release's limit.
func (r *run) watchLocks(ctx context.Context, c databaseCopy, work func(context.Context) error) error {
	var running sync.WaitGroup
	defer running.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	until, stop := io.Pipe()
	defer func() { _ = stop.Close() }() // a pipe closes without error
	samples, out := io.Pipe()
	sampling, done := make(chan struct{}), make(chan error, 1)
	limited, sampled, stopAlarm := lockAlarm(ctx, r.Release.Rollout.RehearseMaxLock)
	defer stopAlarm()
	var locks []api.TableLock
	running.Go(func() { out.CloseWithError(r.config.Databases.WatchLocks(ctx, c.name, until, out)) })
	running.Go(func() {
		var err error
		begun := sync.OnceFunc(func() { close(sampling) })
		locks, err = longestLocks(samples, func(s lockSample) { begun(); sampled(s) })
		samples.CloseWithError(err)
		done <- err
	})
	var err, interrupted error
	select {
	case err = <-done:
		err = cmp.Or(err, errors.New("the measurement ended early"))
	case <-sampling:
		if interrupted = work(limited); interrupted != nil && !errors.Is(context.Cause(limited), errLockedTooLong) {
			return interrupted
		}
		_ = stop.Close()
		err = <-done
	}
	if err != nil {
		return refused().Because("the locks in the copy of %s were not measured: %s", c.original.Name, control.FailureText(err)).
			WithHint("try again")
	}
	r.reportLocks(c, locks)
	if interrupted != nil {
		r.report.Line("the migration was stopped early, so a lock may last longer")
		return cmp.Or[error](r.checkLocks(), refused().Because("the end of a lock was reported too late").WithHint("try again"))
	}
	return nil
}

func (r *run) reportLocks(c databaseCopy, locks []api.TableLock) {
	r.report.Step("Longest locks in the copy of %s", c.original.Name)
	if len(locks) == 0 {
		r.report.Line("none was seen on an existing table")
	}
	for _, l := range locks {
		l.Database = c.original.Name
		r.result.Locks = append(r.result.Locks, l)
		r.report.Line(l.String())
	}
	slices.SortStableFunc(r.result.Locks, func(a, b api.TableLock) int { return cmp.Compare(b.Held, a.Held) })
}

// checkLocks applies the release's limit.
func (r *run) checkLocks() error {
	limit := r.Release.Rollout.RehearseMaxLock
	if limit == 0 || len(r.result.Locks) == 0 || r.result.Locks[0].Held <= limit {
		return nil
	}
	return failed(codeLock, "a table was locked for too long").Because("%s, and the limit is %s", r.result.Locks[0], format.Duration(limit)).
		WithHint("split the migration into shorter transactions, create indexes concurrently, or raise rehearse_max_lock under [deploy]")
}

// heldLock identifies the locks of one transaction on one table.
type heldLock struct {
	table, transaction string
	exclusive          bool
}

// lockSample describes the locks at one moment. oldestHeld is the age of the oldest one, if any is held.
type lockSample struct {
	held                     bool
	oldestHeld, longestEnded time.Duration
}

// longestLocks reads the output of services.WatchLocks, and calls sampled for each sample. It returns the longest
// exclusive lock, and then the longest lock against writes if that is longer.
func longestLocks(output io.Reader, sampled func(lockSample)) (locks []api.TableLock, err error) {
	names, since := map[string]string{}, map[heldLock]int64{}
	longest := map[bool]api.TableLock{} // by TableLock.Exclusive
	lines := bufio.NewScanner(output)
	lines.Buffer(nil, maxSampleBytes)
	for lines.Scan() {
		if rest, ok := strings.CutPrefix(lines.Text(), "table "); ok {
			id, name, _ := strings.Cut(rest, " ")
			names[id] = format.OneLine(name)
			continue
		}
		at, held := parseSample(lines.Text(), names)
		if held == nil {
			continue
		}
		oldest := at
		for l, began := range since {
			if _, still := held[l]; still {
				held[l], oldest = began, min(oldest, began)
				continue
			}
			ended := api.TableLock{Table: l.table, Held: time.Duration(at-began) * time.Millisecond, Exclusive: l.exclusive}
			if best := longest[l.exclusive]; cmp.Or(cmp.Compare(ended.Held, best.Held), cmp.Compare(best.Table, ended.Table)) > 0 {
				longest[l.exclusive] = ended
			}
		}
		since = held
		sampled(lockSample{len(held) > 0, time.Duration(at-oldest) * time.Millisecond, max(longest[true].Held, longest[false].Held)})
	}
	if longest[true].Held > 0 {
		locks = append(locks, longest[true])
	}
	if longest[false].Held > longest[true].Held {
		locks = append(locks, longest[false])
	}
	return locks, lines.Err()
}

// parseSample returns the time of a sample in milliseconds, and its locks on known tables with that time. held is nil for
// any other line.
func parseSample(line string, names map[string]string) (at int64, held map[heldLock]int64) {
	_, rest, _ := strings.Cut(line, "held ")
	clock, rest, _ := strings.Cut(rest, " ")
	at, err := strconv.ParseInt(clock, 10, 64)
	if err != nil {
		return 0, nil
	}
	held = map[heldLock]int64{}
	for lock := range strings.FieldsSeq(rest) {
		if f := strings.Split(lock, ","); len(f) == 3 && names[f[0]] != "" {
			held[heldLock{names[f[0]], f[1], f[2] == "t"}] = at
		}
	}
	return at, held
}
