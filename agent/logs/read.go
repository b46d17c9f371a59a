package logs

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"paas/agent/engine"
	"paas/cluster"
	"paas/wait"
)

// keptRate limits the output that is kept of one replica, so that a flood does not delay others.
func keptRate() lineRate { return lineRate{lines: 10_000, bytes: 4 << 20} }

// outputReader reads one container's output.
type outputReader struct {
	container string
	labels    []string
	born      int64         // of its app
	done      chan struct{} // closed when everything was read; another one if the container runs again
	quota     logQuota      // guarded by outputs.mu
	last      time.Time     // of the newest line; for its goroutine
}

// listen reads a container's output until it ended, or ctx does.
func (o *Collector) listen(ctx context.Context, r *outputReader) {
	for calm := false; ctx.Err() == nil; {
		any := false
		err := o.logs.Logs(ctx, r.container, engine.LogQuery{Tail: -1, Since: r.last, Follow: true}, func(e engine.LogEntry) error {
			any, r.last = true, e.At
			o.line(r, e)
			return o.room(ctx)
		})
		switch {
		case errors.Is(err, engine.ErrNoContainer), err == nil && !any && calm && ctx.Err() == nil:
			close(r.done)
			return
		case err != nil:
			_ = wait.Sleep(ctx, time.Second)
		}
		// The engine ends the stream when the container ends, and when it is stopped
		// itself. If nothing follows at once, it was the container.
		calm = err == nil && !any
	}
}

// line takes one line.
func (o *Collector) line(r *outputReader, e engine.LogEntry) {
	o.mu.Lock()
	defer o.mu.Unlock()
	s := o.gathered[r.container]
	if s == nil {
		s = &cluster.OutputStream{Labels: r.labels, Born: r.born}
		o.gathered[r.container] = s
	}
	if !r.quota.take(e.At, e.At, len(e.Text)) { // its own time: what waited for the agent may be read at once
		return
	}
	if left, at := r.quota.told(); left > 0 {
		s.Lines = append(s.Lines, leftOut(left, at, r.quota.most))
	}
	l := cluster.OutputLine{At: e.At.UnixNano(), Text: e.Text, Fields: []string{"level", levelOf(e.Text)}}
	if e.Stderr {
		l.Fields = append(l.Fields, "stream", "stderr")
	}
	s.Lines = append(s.Lines, l)
	if o.size += len(e.Text) + 64; o.size > gatherBytes {
		wait.Notify(o.full)
	}
}

// room waits while too much is gathered. It returns an error when ctx ends.
func (o *Collector) room(ctx context.Context) error {
	o.mu.Lock()
	full, taken := o.size > gatherLimit, o.taken
	o.mu.Unlock()
	if full {
		select {
		case <-taken:
		case <-ctx.Done():
		}
	}
	return ctx.Err()
}

// leftOut says that lines are missing.
func leftOut(n int, at time.Time, most lineRate) cluster.OutputLine {
	return cluster.OutputLine{At: at.UnixNano(), Fields: []string{"level", "warn", "left_out", strconv.Itoa(n)},
		Text: fmt.Sprintf("… %s lines left out: more than %s lines or %d MiB in a second", thousands(n), thousands(int(most.lines)), int(most.bytes)>>20)}
}
