package calls

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"paas/agent/engine"
	"paas/agent/logs"
	"paas/api/mesh"
	"paas/cluster"
	"paas/internal/wait"
)

const (
	// defaultLogLines is LogsRequest's default.
	defaultLogLines = 100
	// nextContainer is how often a follower looks whether a replica that ended was
	// started again.
	nextContainer = 250 * time.Millisecond
)

// Logs sends the asked allocations' last lines in time order, then, with Follow,
// what they print until ctx ends. A replica that restarts is followed into its
// next container; one that is gone for good is followed no more.
func (c *Handler) Logs(ctx context.Context, in mesh.LogsRequest, send func(mesh.LogLine) error) error {
	if c.config.Runtime.Logs == nil {
		return engine.ErrNoApps
	}
	l := &logReader{calls: c, lines: in.Lines, send: send, last: map[cluster.AllocationID]time.Time{}}
	l.lines = cmp.Or(l.lines, defaultLogLines)
	if err := l.backlog(ctx, in.Allocations); err != nil || !in.Follow {
		return err
	}
	g, ctx := errgroup.WithContext(ctx)
	for _, id := range in.Allocations {
		g.Go(func() error { return l.follow(ctx, id) })
	}
	return g.Wait()
}

// logReader is one Logs call.
type logReader struct {
	calls *Handler
	lines int

	mu   sync.Mutex // guards send: one line at a time
	send func(mesh.LogLine) error

	last map[cluster.AllocationID]time.Time // newest line sent; written by backlog only
}

// backlog sends the last lines of every allocation, merged by time.
func (l *logReader) backlog(ctx context.Context, ids []cluster.AllocationID) error {
	begun := time.Now()
	var all []mesh.LogLine
	for _, id := range ids {
		l.last[id] = begun
		entries, err := l.recent(ctx, id)
		if err != nil {
			all = append(all, notice(l.instance(id), begun, "cannot read this replica's logs: "+oneLine(err.Error())))
		}
		for _, e := range entries {
			all = append(all, l.line(id, e))
			l.last[id] = e.At
		}
	}
	slices.SortStableFunc(all, func(x, y mesh.LogLine) int { return x.At.Compare(y.At) })
	for _, line := range all {
		if err := l.send(line); err != nil {
			return err
		}
	}
	return nil
}

// recent is an allocation's last lines: of containers that are gone, then of the
// one it has.
func (l *logReader) recent(ctx context.Context, id cluster.AllocationID) ([]engine.Entry, error) {
	if l.lines < 0 {
		return nil, nil
	}
	out := l.calls.config.Archive.Get(id)
	var err error
	if c := l.container(id); c != "" && !l.calls.config.Archive.Holds(id, c) {
		err = l.calls.config.Runtime.Logs.Logs(ctx, c, engine.LogQuery{Tail: l.lines}, func(e engine.Entry) error {
			out = append(out, e)
			return nil
		})
		if errors.Is(err, engine.ErrNoContainer) {
			err = nil
		}
	}
	return out[max(0, len(out)-l.lines):], err
}

// follow sends what an allocation prints from now on, and says what of it is left
// out because it is more than the follower can take.
func (l *logReader) follow(ctx context.Context, id cluster.AllocationID) error {
	g, ctx := errgroup.WithContext(ctx)
	limit := logs.NewLimiter()
	g.Go(func() error {
		for p := range limit.Items() {
			if err := l.one(l.passage(id, p)); err != nil {
				return err
			}
		}
		return nil
	})
	g.Go(func() error {
		defer limit.Close()
		return l.listen(ctx, id, limit)
	})
	return g.Wait()
}

// listen reads what an allocation prints from now on, until it is gone or ctx ends.
func (l *logReader) listen(ctx context.Context, id cluster.AllocationID, limit *logs.Limiter) error {
	last := l.last[id]
	for {
		if c := l.container(id); c != "" {
			_ = l.calls.config.Runtime.Logs.Logs(ctx, c, engine.LogQuery{Tail: -1, Since: last, Follow: true}, func(e engine.Entry) error {
				last = e.At
				limit.Add(e)
				return ctx.Err()
			}) // an end is an end, whatever its reason: the loop looks for the next container
		}
		o, ok := l.calls.config.Observed(id)
		if !ok || o.Observation.State.Terminal() || wait.Sleep(ctx, nextContainer) != nil {
			return ctx.Err()
		}
	}
}

func (l *logReader) passage(id cluster.AllocationID, p logs.Item) mesh.LogLine {
	if gap := p.Gap(); gap != "" {
		return notice(l.instance(id), p.At, gap)
	}
	return l.line(id, p.Entry)
}

func (l *logReader) one(line mesh.LogLine) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.send(line)
}

// container is the one that an allocation has now, "" if none.
func (l *logReader) container(id cluster.AllocationID) string {
	o, _ := l.calls.config.Observed(id)
	return o.Observation.ContainerID
}

// instance is an allocation's name for people.
func (l *logReader) instance(id cluster.AllocationID) string {
	if a, ok := l.calls.config.Assignment(id); ok {
		return a.Instance()
	}
	return string(id)
}

func (l *logReader) line(id cluster.AllocationID, e engine.Entry) mesh.LogLine {
	return mesh.LogLine{At: e.At, Instance: l.instance(id), Source: "app", Stderr: e.Stderr, Text: e.Text}
}

// notice is a line of the platform's own.
func notice(instance string, at time.Time, text string) mesh.LogLine {
	return mesh.LogLine{At: at, Instance: instance, Source: "paas", Text: text}
}
